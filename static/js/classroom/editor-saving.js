// Saving in the plan editor. Every save ends by loading a page, so the text is read-only from the moment it's sent.

import { discardDraft, storeDraft, storeDraftSoon } from "./editor-draft.js";
import { storePlace } from "./editor-place.js";
import { postForm, showFailure } from "./requests.js";

const form = document.querySelector("#plan-form");
const text = document.querySelector("#plan");
const label = document.querySelector("#save-state");
const planUrl = form.getAttribute("action");
let latestRequest = null;
let hasUsedPage = false;
let skipLeaveWarning = false;

/** Return whether the text has changes that the server hasn't stored. */
export const isUnsaved = () => "unsaved" in form.dataset;

function describeState() {
  if (text.readOnly) return "Saving…";
  if (isUnsaved()) return "Unsaved changes";
  return "planExists" in form.dataset ? "Saved" : "Not saved yet";
}

function updateLabel() {
  const state = describeState();
  // A screen reader speaks the label every time it's set, so set it only when it changes.
  if (label.textContent !== state) label.textContent = state;
  label.classList.toggle("good", state === "Saved");
}

function setLocked(isLocked) {
  text.readOnly = isLocked;
  updateLabel();
}

/** Record that the text has changed. */
export function markUnsaved() {
  form.dataset.unsaved = "";
  updateLabel();
  storeDraftSoon();
}

function markSaved() {
  delete form.dataset.unsaved;
  form.dataset.planExists = "";
  discardDraft(planUrl); // A new plan has had no URL of its own until now.
}

// The server stores a plan before it looks for mistakes, and it reports each mistake under a field such as "line 3".
const wasSavedWithMistakes = (problems) => problems[0].field.startsWith("line ");

/**
 * Save the text, and run the `submitter` button's action. On success, resolves to the response's JSON, and the
 * caller must load the next page. Otherwise resolves to null, and the caller has nothing left to do.
 */
export async function save(submitter) {
  if (text.readOnly) {
    // Cancel an earlier press's page load. If this save fails and unlocks the text, that page would discard anything
    // typed since.
    window.stop();
  } else {
    storePlace();
  }
  setLocked(true);
  const request = postForm(form, submitter);
  latestRequest = request;
  const response = await request;
  if (request !== latestRequest) return null;

  if (response?.ok) {
    markSaved();
    return response.data;
  }
  const problems = response?.data.problems;
  if (!problems) {
    setLocked(false);
    showFailure(response);
  } else if (wasSavedWithMistakes(problems)) {
    markSaved();
    location.assign(planUrl); // The class didn't start, and the preview shows why.
  } else {
    skipLeaveWarning = true;
    form.submit(); // The server's own page shows the text, and why it wasn't saved.
  }
  return null;
}

// A browser may leave without asking first, unless the user has clicked or typed on the page.
for (const type of ["click", "input"]) {
  addEventListener(type, () => {
    hasUsedPage = true;
  });
}

addEventListener("beforeunload", (event) => {
  if (!isUnsaved()) return;
  storeDraft({ wasAsked: hasUsedPage });
  if (!skipLeaveWarning) event.preventDefault();
  skipLeaveWarning = false;
});

// Back can bring this page out of the browser's cache just as it was left, although the plan may have changed since.
addEventListener("pageshow", ({ persisted }) => {
  if (!persisted) return;
  latestRequest = null;
  if (isUnsaved()) {
    setLocked(false);
  } else {
    text.readOnly = true;
    label.textContent = "Loading…";
    location.reload();
  }
});
