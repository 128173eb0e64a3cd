// @ts-check
// Fills in _drafts.html: the plans' drafts in this browser, each with a way to open or discard it.

import { announce } from "../lib/announcer.js";
import { deleteDraft, listDrafts, readTitle } from "./plan-drafts.js";

/** @typedef {import("./plan-drafts.js").Draft} Draft */

export const DISCARD_QUESTION = "Discard this unsaved text? You can't get it back.";
const section = /** @type {HTMLElement} */ (document.querySelector("#drafts"));
const template = /** @type {HTMLTemplateElement} */ (section.querySelector("template"));
const list = /** @type {HTMLElement} */ (section.querySelector("ul"));
const timeFormat = new Intl.DateTimeFormat("en-US", { dateStyle: "medium", timeStyle: "short", hourCycle: "h23" });
/** @type {(draft: Draft) => boolean} */
let isListed = (draft) => !section.dataset.page || draft.page === section.dataset.page;

/** @param {Draft} draft */
function renderRow(draft) {
  const row = /** @type {DocumentFragment} */ (template.content.cloneNode(true));
  const [title, time, link, button] = row.querySelectorAll("b, time, a, button");
  title.id = `draft-${draft.id}`;
  title.textContent = readTitle(draft.text) || "Untitled class";
  time.textContent = `Edited ${timeFormat.format(draft.editedAt)}`;
  const hasPlan = draft.version > 0 && !("isDeleted" in section.dataset);
  link.setAttribute("href", `${hasPlan ? draft.page : section.dataset.newUrl}?draft=${draft.id}`);
  for (const control of [link, button]) control.setAttribute("aria-describedby", title.id);
  button.addEventListener("click", () => {
    if (!confirm(DISCARD_QUESTION)) return;
    deleteDraft(draft.id);
    render();
    dispatchEvent(new Event("draft-discarded")); // Only other tabs get a storage event.
    announce("Discarded");
    (list.querySelector("a") ?? document.querySelector("main"))?.focus({ preventScroll: true });
  });
  return row;
}

function render() {
  const drafts = listDrafts().filter(isListed);
  list.replaceChildren(...drafts.map(renderRow));
  section.hidden = drafts.length === 0;
}

/** List only some of the drafts. @param {(draft: Draft) => boolean} filter */
export function filterDrafts(filter) {
  isListed = filter;
  render();
}

render();
addEventListener("storage", render);
addEventListener("pageshow", render);
