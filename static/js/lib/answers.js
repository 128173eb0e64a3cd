// @ts-check
// Answers to predictions and code reviews. The outbox saves the answer, and the form's own request only fetches the
// feedback, so a failure of either doesn't affect the other.

import { findWaiting, save } from "./saving.js";

/**
 * Tell the server that a form's answer is in the outbox, so that the form's request saves nothing.
 * @param {HTMLFormElement} form
 * @param {string} value
 */
export function markWaiting(form, value) {
  form.querySelector("[name=waiting]")?.remove();
  form.append(Object.assign(document.createElement("input"), { type: "hidden", name: "waiting", value }));
}

/**
 * Resolve once a form's answer has left the outbox.
 * @param {HTMLFormElement} form
 */
export async function waitUntilSent(form) {
  while (findWaiting(form.action)) {
    await new Promise((resolve) => document.addEventListener("progress:settled", resolve, { once: true }));
  }
}

/** Save the answer of every form with `data-saves-answer` when it is submitted. */
export function saveAnswers() {
  /** @param {SubmitEvent} event */
  function onSubmit({ target: form, submitter }) {
    if (!(form instanceof HTMLFormElement) || !form.matches("[data-saves-answer]")) return;
    // The first answer counts, even if it is still waiting from an earlier visit.
    let answer = findWaiting(form.action)?.get("answer");
    if (!answer) {
      answer = submitter?.getAttribute("value") ?? String(new FormData(form).get("answer"));
      save(form.action, { answer });
    }
    markWaiting(form, answer);
  }
  addEventListener("submit", onSubmit, { capture: true });
}
