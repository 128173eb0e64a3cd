// @ts-check
// The one draft that an editor's tab writes to. The tab's history entry names it, so a reload returns to the same one.
//
// Two tabs can start from the same draft. A tab that finds the other's text there moves to a new draft, so both are kept.

import { createDraftId, deleteDraft, findDraft, listDrafts, storeDraft } from "./plan-drafts.js";

/** @typedef {import("./plan-drafts.js").Draft} Draft */

export class TabDraft {
  id = createDraftId();
  #page;
  /** @type {Draft | null} The draft as this tab last read or stored it. */
  #stored = null;
  /** @type {Draft | null} The unsaved text that was typed in this tab. */
  #typed = null;

  /** @param {string} page The editor's URL. */
  constructor(page) {
    this.#page = page;
  }

  /** Whether this tab has unsaved text that was typed here, and not just opened. */
  get isEdited() {
    return this.#typed !== null;
  }

  /**
   * Continue the draft that this page should show, and return it. Returns null if there is none.
   * @param {number} savedVersion The plan's version on the server, or 0 for a new plan.
   * @param {boolean} hasOtherText Whether the editor already has unsaved text, which no draft may replace.
   * @returns {{text: string, version: number} | null}
   */
  open(savedVersion, hasOtherText) {
    const inHistory = history.state?.planDraft; // See `keep`.
    if (inHistory) this.store(inHistory.text, Number(inHistory.version));
    if (hasOtherText) {
      this.id = createDraftId();
      return null;
    }
    if (inHistory) return this.#typed;
    const namedId = new URLSearchParams(location.search).get("draft") ?? history.state?.draftId;
    const named = findDraft(namedId);
    // A draft opens as a new plan if its own plan has been deleted.
    const mayOpenNamed = named && (named.page === this.#page || savedVersion === 0);
    // If the named draft is gone, its text was saved or discarded, and an outdated draft mustn't take its place.
    const isCandidate = (/** @type {Draft} */ draft) =>
      draft.page === this.#page && (!namedId || draft.version === savedVersion);
    this.#stored = mayOpenNamed ? named : (listDrafts().find(isCandidate) ?? null);
    if (!this.#stored) return null;
    this.id = this.#stored.id;
    return { text: this.#stored.text, version: savedVersion === 0 ? 0 : this.#stored.version };
  }

  /** Make this tab's history entry lead to the editor at `page`, and to this draft. */
  showInHistory(page = this.#page) {
    this.#page = page;
    history.replaceState({ draftId: this.id }, "", page);
  }

  /**
   * @param {string} text
   * @param {number} version The version that the text was edited from.
   */
  store(text, version) {
    if (this.#isTaken()) {
      this.id = createDraftId();
      this.showInHistory();
    }
    this.#typed = { id: this.id, page: this.#page, text, version, editedAt: Date.now() };
    if (storeDraft(this.#typed)) this.#stored = this.#typed;
  }

  /** Make sure that the typed text outlasts this page. If storage is blocked or full, it goes in the history entry. */
  keep() {
    if (!this.#typed) return;
    const { text, version } = this.#typed;
    this.store(text, version);
    const planDraft = this.#stored === this.#typed ? null : { text, version };
    history.replaceState({ draftId: this.id, planDraft }, "");
  }

  discard() {
    if (!this.#isTaken()) deleteDraft(this.id);
    this.#typed = null;
    if (history.state?.planDraft) this.showInHistory();
  }

  #isTaken() {
    const current = findDraft(this.id);
    return current !== null && current.text !== this.#stored?.text;
  }
}
