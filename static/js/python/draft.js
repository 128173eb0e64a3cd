// Keeps a learner's edits, and the versions that they have replaced, in browser storage.
//
// A file NAME has the keys "NAME" for its text and "NAME:earlier" for its versions. Older releases kept one version in
// "NAME:previous", and the quiz's drafts in sessionStorage. Both are still read.

import { addVersion, mergeHistories } from "./versions.js";

const PREFIX = "queue-lab:draft:";
const AREAS = ["localStorage", "sessionStorage"];
const VERSION_SUFFIX = /:(earlier|previous)$/;

// What couldn't be stored, because storage is blocked or full. It lasts until the document is closed.
const unstored = new Map();

function listKeys(area) {
  try {
    return Object.keys(window[area]).filter((key) => key.startsWith(PREFIX));
  } catch {
    return []; // The browser blocks storage, so nothing was saved there.
  }
}

function read(key) {
  if (unstored.has(key)) return unstored.get(key);
  try {
    return localStorage.getItem(key) ?? sessionStorage.getItem(key);
  } catch {
    return null; // The browser blocks storage.
  }
}

/** Store a value, or remove it if it is null. Returns whether that worked. */
function write(key, value) {
  try {
    if (value === null) localStorage.removeItem(key);
    else localStorage.setItem(key, value);
    sessionStorage.removeItem(key);
    unstored.delete(key);
    return true;
  } catch {
    unstored.set(key, value);
    return false;
  }
}

function readEarlier(key) {
  const earlier = JSON.parse(read(`${key}:earlier`) ?? "[]");
  const previous = read(`${key}:previous`);
  const isListed = previous === null || earlier.some(({ text }) => text === previous);
  return isListed ? earlier : [...earlier, { text: previous, at: null }];
}

const writeEarlier = (key, earlier) => write(`${key}:earlier`, earlier.length ? JSON.stringify(earlier) : null);

/** Delete the drafts that only this tab has. */
export function deleteTabDrafts() {
  unstored.clear();
  for (const key of listKeys("sessionStorage")) sessionStorage.removeItem(key);
}

/** Delete every draft from this browser's storage. */
export function deleteDrafts() {
  deleteTabDrafts();
  for (const key of listKeys("localStorage")) localStorage.removeItem(key);
}

/** Return all of the learner's code, for a progress file. */
export function exportDrafts() {
  const keys = new Set(AREAS.flatMap(listKeys).map((key) => key.replace(VERSION_SUFFIX, "")));
  return [...keys]
    .sort()
    .map((key) => ({ name: key.slice(PREFIX.length), text: read(key), earlier: readEarlier(key) }));
}

/**
 * Store the code from a progress file. Returns how many files were `added`, how many were set `aside` because this
 * browser has different code, and whether everything `isStored`.
 */
export function importDrafts(files) {
  const result = { added: 0, aside: 0, isStored: true };
  unstored.clear(); // Forget an earlier import that didn't fit.
  for (const file of files) {
    const key = PREFIX + file.name;
    const mine = { text: read(key), earlier: readEarlier(key) };
    const merged = mergeHistories(mine, file, new Date().toISOString());
    if (merged.text !== mine.text) result.added += 1;
    else if (file.text !== null && file.text !== mine.text) result.aside += 1;
    if (!write(key, merged.text) || !writeEarlier(key, merged.earlier)) result.isStored = false;
  }
  return result;
}

/** The current text of a file, saved on every change. */
export class Draft {
  #key;

  /** `original` is the file's starting text. */
  constructor(original, key) {
    this.original = original;
    this.#key = PREFIX + key;
    this.text = this.stored;
  }

  /** The stored text, which another tab may have changed. */
  get stored() {
    return read(this.#key) ?? this.original;
  }

  /** The versions that were set aside and differ from the current text, newest first. */
  get earlier() {
    return readEarlier(this.#key).filter(({ text }) => text !== this.text);
  }

  get isModified() {
    return this.text !== this.original;
  }

  /** Whether a reload would lose some code, because storage is blocked or full. */
  get isUnsaved() {
    return (this.isModified && unstored.has(this.#key)) || unstored.has(`${this.#key}:earlier`);
  }

  /** Return whether a `storage` event is about this file or its versions. */
  isChangedBy(event) {
    return event.key?.replace(VERSION_SUFFIX, "") === this.#key;
  }

  save(text) {
    this.text = text;
    const value = this.isModified ? text : null;
    // While a version doesn't fit, the stored text may be its only copy, so it must stay.
    const earlierKey = `${this.#key}:earlier`;
    if (unstored.has(earlierKey) && !write(earlierKey, unstored.get(earlierKey))) unstored.set(this.#key, value);
    else write(this.#key, value);
  }

  /** Keep a text that is about to be replaced, unless it has none of the learner's work in it. */
  setAside(text) {
    if (text === this.original) return;
    writeEarlier(this.#key, addVersion(readEarlier(this.#key), { text, at: new Date().toISOString() }));
  }
}
