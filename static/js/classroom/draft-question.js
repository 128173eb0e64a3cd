// @ts-check
// On Teach, a saved plan that has a draft says so, and asks before it's presented, started or exported.

import { listDrafts } from "./plan-drafts.js";

/** @type {(selector: string, parent?: ParentNode) => HTMLElement} */
const find = (selector, parent = document) => /** @type {HTMLElement} */ (parent.querySelector(selector));
const dialog = /** @type {HTMLDialogElement} */ (find("#draft-dialog"));
const rows = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("li[data-editor-url]"));
/** @type {HTMLElement | null} The control that the dialog asks about. */
let pressed = null;
let isAnswered = false;

function markRows() {
  const pages = new Set(listDrafts().map((draft) => draft.page));
  for (const row of rows) find(".has-draft", row).hidden = !pages.has(row.dataset.editorUrl ?? "");
}

/** Return a plan's version on the server, or 0 if there is no answer. @param {string} url */
async function fetchVersion(url) {
  const html = await fetch(url).then(
    (response) => response.text(),
    () => "",
  );
  return Number(find(".saved-plan", new DOMParser().parseFromString(html, "text/html"))?.dataset.version ?? 0);
}

/** @type {(event: MouseEvent, row: HTMLElement) => Promise<void>} */
async function ask(event, row) {
  const control = /** @type {HTMLElement | null} */ (/** @type {Element} */ (event.target).closest("[data-uses-plan]"));
  if (!control || isAnswered || event.button > 1) return;
  markRows();
  const draft = listDrafts().find(({ page }) => page === row.dataset.editorUrl);
  if (!draft) return;
  event.preventDefault();
  pressed = control;
  const { version, url = "" } = find(".saved-plan", row).dataset;
  find("#draft-plan-title").textContent = `“${find(".saved-plan b", row).textContent}”`;
  const olderNote = find("#draft-is-older");
  olderNote.hidden = draft.version >= Number(version);
  find("#open-draft").setAttribute("href", `${draft.page}?draft=${draft.id}`);
  dialog.showModal();
  // The plan may have been saved since this page was loaded.
  if (draft.version < (await fetchVersion(url)) && pressed === control) olderNote.hidden = false;
}

find("#use-saved-plan").addEventListener("click", () => {
  dialog.close();
  isAnswered = true;
  pressed?.click();
  isAnswered = false;
});

for (const row of rows) {
  row.addEventListener("click", (event) => ask(event, row));
  row.addEventListener("auxclick", (event) => ask(event, row)); // The middle button opens a link in a new tab.
}
markRows();
for (const type of ["storage", "pageshow", "draft-discarded"]) addEventListener(type, markRows);
