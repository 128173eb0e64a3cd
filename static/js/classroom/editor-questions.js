// @ts-check
// Choosing where a question goes, in the plan editor: on a page of a PDF, or on a slide after it.

import { find, mark, requestEdit } from "./editor-text.js";

const dialog = /** @type {HTMLDialogElement} */ (find("#question-dialog"));
const problem = find("#question-problem");
let slide = "";
let isAdding = false;

/**
 * @param {string} after The page's index among the preview's slides.
 * @param {string} page Its number in the PDF.
 */
export function chooseQuestion(after, page) {
  slide = after;
  find("#question-page").textContent = page;
  problem.hidden = true;
  dialog.showModal();
}

find("#question-places").addEventListener("click", async ({ target, detail }) => {
  const add = /** @type {Element} */ (target).closest("button")?.value;
  // The second click of a double-click on Question may land on a choice.
  if (!add || isAdding || detail > 1) return;
  isAdding = true;
  await requestEdit({ add, after: slide }, mark(), () => dialog.close()).catch(({ message }) => {
    problem.textContent = message;
    problem.hidden = false;
  });
  isAdding = false;
});
