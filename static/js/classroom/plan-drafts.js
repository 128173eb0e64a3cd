// @ts-check
// Plans' unsaved text, in the browser's storage. Each draft has a key of its own, so that two tabs can each keep one.

import { local } from "../lib/storage.js";

/**
 * @typedef {object} Draft
 * @property {string} id
 * @property {string} page The URL of the editor that the text was typed in.
 * @property {string} text
 * @property {number} version The version of the plan that the text was edited from, or 0 for a new plan.
 * @property {number} editedAt Unix time in milliseconds.
 */

// Learners' keys start with "queue-lab:", so deleting or exporting progress never matches these.
const PREFIX = `queue-lab-plan-draft:${document.documentElement.dataset.root}:`;

/** Return a plan's title, which is its first heading. @param {string} text */
export function readTitle(text) {
  const frontMatter = /^\s*--- *\n(?:#.*\n)*[a-z][\w-]*:[\s\S]*?\n--- *\n/;
  const isDeck = frontMatter.test(text) || /^(\?\?\?|<!-- Only --- starts a slide -->) *$/m.test(text);
  const heading = text.replace(frontMatter, "").match(isDeck ? /^#+ +(.*)/m : /^\s*# +(.*)/)?.[1] ?? "";
  return heading.replace(/\\([!-/:-@[-`{-~])/g, "$1"); // Markdown escapes punctuation with a backslash.
}

/** Return an ID for a new draft. `crypto.randomUUID` doesn't exist on a site that is served over plain HTTP. */
export const createDraftId = () => crypto.getRandomValues(new Uint32Array(2)).join("-");

/**
 * Return a draft, or null if there is none with this ID.
 * @param {string} id
 * @returns {Draft | null}
 */
export const findDraft = (id) => local.readJson(PREFIX + id);

/** Return every draft, most recently edited first. */
export function listDrafts() {
  const drafts = local.listKeys(PREFIX).map(local.readJson);
  return drafts.filter(Boolean).sort((a, b) => b.editedAt - a.editedAt);
}

/** Store a draft. Returns false if storage is blocked or full. @param {Draft} draft */
export const storeDraft = (draft) => local.write(PREFIX + draft.id, JSON.stringify(draft));

/** Delete a draft, if it exists. @param {string} id */
export function deleteDraft(id) {
  local.write(PREFIX + id, null);
}
