// @ts-check
// Saves a quiz attempt's answers through the outbox.

import { markWaiting } from "../lib/answers.js";
import { findWaiting, flush, save } from "../lib/saving.js";

const form = /** @type {HTMLFormElement | null} */ (document.getElementById("quiz-answer"));
/** Only an attempt that is kept in its URL has this form. */
const attemptForm = /** @type {HTMLFormElement | null} */ (document.getElementById("save-attempt"));

/** @param {boolean} isWaiting */
function showWaiting(isWaiting) {
  const note = document.getElementById("answer-waiting");
  note.hidden = true;
  if (isWaiting) flush().then(() => note.toggleAttribute("hidden", !findWaiting(form.action)));
  for (const control of form.elements) control.toggleAttribute("disabled", isWaiting);
}

/** Keep the answer on the page until the server has graded it. */
function awaitFeedback() {
  showWaiting(true);
  const listening = new AbortController();
  /** @param {Event} event */
  function onSettled(event) {
    if (findWaiting(form.action)) return;
    listening.abort();
    if (/** @type {CustomEvent} */ (event).detail.isRefused) return showWaiting(false);
    // The server has the answer, so this request only leads to the feedback.
    showWaiting(false);
    markWaiting(form, "1");
    form.submit();
  }
  document.addEventListener("progress:settled", onSettled, { signal: listening.signal });
}

/** @param {HTMLFormElement} form */
const readFields = (form) => /** @type {Record<string, string>} */ (Object.fromEntries(new FormData(form)));

form?.addEventListener("submit", (event) => {
  const { waiting: _, ...answer } = readFields(form);
  if (attemptForm) {
    const number = form.action.split("/").at(-1);
    save(`${attemptForm.action}/${number}`, { ...answer, ...readFields(attemptForm) });
    markWaiting(form, "1"); // The server grades it without the database.
  } else {
    event.preventDefault();
    save(form.action, answer);
    awaitFeedback();
  }
});

const waiting = form && !attemptForm && findWaiting(form.action);
if (waiting) {
  /** @type {RadioNodeList | HTMLTextAreaElement} */ (form.elements.namedItem("answer")).value = waiting.get("answer");
  awaitFeedback();
}
if (attemptForm) save(attemptForm.action, readFields(attemptForm));
