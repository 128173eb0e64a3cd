// Saves the learner's place in a chapter and their answers, and marks the chapter as read when they reach its end.

import { saveAnswers } from "../lib/answers.js";
import { save } from "../lib/saving.js";

const MAX_QUERY_LENGTH = 4_000;

const form = document.querySelector("form[data-place]");
let hasInteracted = false; // Opening a page that fits on one screen doesn't count as reading it.
let isEndVisible = false;
let isFinished = false;
let isDeleted = false; // Progress was deleted in another tab, and this page's place would bring some of it back.
let lastRequest = null;

function saveProgress() {
  if (!isDeleted) savePlace(location);
}

function savePlace({ pathname, search }) {
  if (!form?.isConnected) return; // An error page has replaced the chapter.
  const query = search.length > MAX_QUERY_LENGTH ? "" : search;
  const place = pathname + query;
  const url = isFinished && !isDeleted ? form.action : form.dataset.place;
  const request = `${url} ${place}`;
  if (request === lastRequest) return;
  lastRequest = request;
  save(url, { place });
}

function update() {
  if (hasInteracted && isEndVisible) isFinished = true;
  saveProgress();
}

function onInteraction({ target }) {
  if (hasInteracted || target.closest?.("header.site")) return;
  hasInteracted = true;
  update();
}

saveAnswers();
if (form) {
  new IntersectionObserver((entries) => {
    isEndVisible = entries.at(-1).isIntersecting;
    update();
  }).observe(document.querySelector("#onward"));
  for (const type of ["scroll", "pointerdown", "keydown", "submit"]) {
    addEventListener(type, onInteraction, { passive: true, capture: true });
  }
  addEventListener("visibilitychange", () => {
    if (document.hidden) saveProgress();
  });
  // The server works out which goals a place reaches.
  document.addEventListener("goal:reached", ({ detail }) => savePlace(detail.url));
  document.addEventListener("progress:deleted", () => {
    isDeleted = true;
  });
  addEventListener("pagehide", saveProgress);
}
