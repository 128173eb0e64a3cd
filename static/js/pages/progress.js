// Saves the learner's place in a chapter, and marks the chapter as read when they reach its end.
// The page works the same if saving fails.

import { postProgress } from "../lib/saving.js";

const MAX_QUERY_LENGTH = 4_000;

const form = document.querySelector("form[data-place]");
let hasInteracted = false; // Opening a page that fits on one screen doesn't count as reading it.
let isEndVisible = false;
let isFinished = false;
let lastRequest = null;
let pending = Promise.resolve();

/** Save the current place. The promise always resolves; a failed save is retried by the next call. */
export function saveProgress() {
  return savePlace(location);
}

function savePlace({ pathname, search }) {
  if (!form?.isConnected) return pending; // An error page has replaced the chapter.
  const query = search.length > MAX_QUERY_LENGTH ? "" : search;
  const place = pathname + query;
  const url = isFinished ? form.action : form.dataset.place;
  const body = new URLSearchParams({ place });
  const request = `${url} ${body}`;
  if (request === lastRequest) return pending;
  lastRequest = request;
  // Requests go out one at a time, because a new learner gets their cookie from the first response.
  pending = pending
    .then(() => postProgress(url, body))
    .catch(() => {
      if (lastRequest === request) lastRequest = null;
    });
  return pending;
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
  addEventListener("pagehide", saveProgress);
}
