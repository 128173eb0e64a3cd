// @ts-check
// Editing the plan's text for its author. The server works out each edit: see library/editing/slide_edits.py.

import { announce } from "../lib/announcer.js";
import { showStatus, UNREACHABLE } from "../lib/status.js";
import { post } from "./requests.js";
import { findChange, shift } from "./text-changes.js";

/** @import { Change } from "./text-changes.js" */
/** @typedef {{message: string, label: string, change: Change, onAccept?: () => void}} Offer */
/** @typedef {{changes: Change[], placeholder: string, message: string, offer?: Offer}} Edit */
/** @typedef {{offset: () => number, isFresh: () => boolean}} Mark */

const TIMEOUT_MS = 20_000;
export const find = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
export const text = /** @type {HTMLTextAreaElement} */ (find("#plan"));
const offerNotice = find("#edit-offer");
const offerButton = find("#edit-offer button");
/** @type {Change[]} */
const history = [];
let knownText = text.value;
let composition = Promise.resolve(); // An edit would cut short a word that is being composed, as in Chinese.
/** @type {() => Change | null} */
let findOfferedChange = () => null;
/** @type {Offer["onAccept"]} */
let onOfferAccepted;

function noteChange() {
  if (text.value !== knownText) history.push(findChange(knownText, text.value, text.selectionEnd));
  knownText = text.value;
}

/**
 * Return a mark that keeps its place in the text. It's fresh until the text changes or the cursor moves.
 * @returns {Mark}
 */
export function mark(offset = text.selectionEnd) {
  noteChange();
  const age = history.length;
  const cursor = text.selectionEnd;
  return {
    offset: () => history.slice(age).reduce(shift, offset),
    isFresh: () => history.length === age && text.selectionEnd === cursor,
  };
}

/** @type {(start: number, end: number) => void} */
export function select(start, end) {
  // A browser scrolls a text area to its cursor on focus, but not to a selection.
  text.blur();
  text.setSelectionRange(end, end);
  text.focus();
  text.setSelectionRange(start, end);
}

/** @type {(start: number, end: number, replacement: string) => void} */
export function replace(start, end, replacement) {
  // In Chromium, Redo loses the first line of an edit that replaced the text's last line break, so leave that alone.
  if (replacement && start < end && end === text.value.length && text.value.endsWith("\n")) {
    replace(start, end - 1, replacement.replace(/\n$/, ""));
    const { length } = text.value;
    return replacement.endsWith("\n") ? select(length, length) : replace(length - 1, length, "");
  }
  select(start, end);
  // execCommand is deprecated, but unlike setRangeText, it makes an edit that the user can undo.
  if (document.execCommand("insertText", false, replacement)) return;
  text.setRangeText(replacement, start, end, "end");
  text.dispatchEvent(new Event("input"));
}

/** Show an offer for as long as the text that it would replace is intact. */
function showOffer(/** @type {Offer} */ { message, label, change, onAccept }) {
  onOfferAccepted = onAccept;
  const start = mark(change.start);
  const expected = text.value.slice(change.start, change.end);
  findOfferedChange = () => {
    const offset = start.offset();
    return text.value.startsWith(expected, offset) ? { ...change, start: offset, end: offset + expected.length } : null;
  };
  find("#edit-offer span").textContent = message;
  offerButton.textContent = label;
  offerNotice.hidden = false;
  showStatus(""); // On a phone, a message such as "Adding…" would cover the offer.
  announce(message);
}

/** @type {(edit: Edit, movesCursor: boolean) => void} */
function apply({ changes, placeholder, message, offer }, movesCursor) {
  const { selectionStart, selectionEnd, scrollTop } = text;
  const focused = /** @type {HTMLElement} */ (document.activeElement);
  for (const change of changes) replace(change.start, change.end, change.text);
  const last = changes.at(-1);
  if (!last) return;
  if (offer) showOffer(offer); // It takes room from the text, so it comes before the scroll to the cursor.
  if (!movesCursor) {
    text.setSelectionRange(changes.reduce(shift, selectionStart), changes.reduce(shift, selectionEnd));
    text.scrollTop = scrollTop;
    focused.focus({ preventScroll: true });
  } else if (placeholder) {
    const start = last.start + last.text.indexOf(placeholder);
    select(start, start + placeholder.length);
  } else {
    const end = last.start + last.text.slice(0, last.text.length - (last.rest ?? "").length).trimEnd().length;
    select(end, end);
  }
  if (message && movesCursor) showStatus(message);
  text.dispatchEvent(new Event("edited"));
}

/**
 * Make the edit that the server works out for `fields`, at a mark. Rejects with a message for the author.
 * An author who has gone on working keeps their cursor. Resolves to a mark at the end of any text that was inserted.
 * @param {Record<string, string>} fields
 * @param {Mark} place
 * @param {() => void} beforeEdit
 * @param {() => void} [onAccept] Called if the edit's offer is accepted, which then leaves the cursor alone.
 * @returns {Promise<Mark>}
 */
export async function requestEdit(fields, place, beforeEdit = () => {}, onAccept = undefined) {
  const plan = text.value;
  const body = { ...fields, plan, cursor: place.offset() };
  const options = { timeoutMs: TIMEOUT_MS, multipart: true };
  const response = await post(text.dataset.editUrl, body, options).catch(/** @returns {null} */ () => null);
  if (!response?.ok) throw new Error(response?.data.message ?? UNREACHABLE);
  await composition;
  if (text.value !== plan) {
    // The edit is for another text. A mark has followed the typing, but a slide's number may now be another slide's.
    const verb = fields.arrange ? "changed" : "added";
    if (fields.after) throw new Error(`Nothing was ${verb}, because the text changed meanwhile. Try again.`);
    return requestEdit(fields, place, beforeEdit, onAccept);
  }
  const edit = /** @type {Edit} */ (response.data);
  const isFresh = place.isFresh();
  beforeEdit();
  apply({ ...edit, offer: edit.offer && { ...edit.offer, onAccept } }, isFresh);
  const [change] = edit.changes;
  const next = mark(edit.placeholder ? change.start + change.text.trimEnd().length : place.offset());
  return isFresh ? next : { ...next, isFresh: () => false };
}

text.addEventListener("input", () => {
  noteChange();
  if (!findOfferedChange()) offerNotice.hidden = true;
});
text.addEventListener("compositionstart", () => {
  composition = new Promise((resolve) =>
    text.addEventListener("compositionend", () => setTimeout(resolve), { once: true }),
  );
});
offerButton.addEventListener("click", () => {
  const change = findOfferedChange();
  offerNotice.hidden = true;
  onOfferAccepted?.();
  if (change) apply({ changes: [change], placeholder: "", message: "" }, !onOfferAccepted);
});
