// @ts-check
// Where the outbox waits: in localStorage, or in this page's memory if storage is blocked or full.
// Each save has a key of its own, so that two tabs can't overwrite each other's.

import { inOrder } from "./outbox.js";

/** @typedef {import("./outbox.js").Save} Save */

// Sites under different path prefixes share one storage.
const PREFIX = `queue-lab:outbox:${document.documentElement.dataset.root}:`;
const SAVE_PREFIX = `${PREFIX}save:`;
const LEASE_KEY = `${PREFIX}lease`;
const DELETION_KEY = `${PREFIX}deleted`;

/** @type {Map<string, Save>} */
const unstored = new Map();

/** @param {string} key */
function read(key) {
  try {
    return JSON.parse(localStorage.getItem(key));
  } catch {
    return null;
  }
}

/**
 * Store a value, or remove it if it is null. Returns whether that worked.
 * @param {string} key
 * @param {unknown} value
 */
function write(key, value) {
  try {
    if (value === null) localStorage.removeItem(key);
    else localStorage.setItem(key, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}

function storedKeys() {
  try {
    return Object.keys(localStorage).filter((key) => key.startsWith(SAVE_PREFIX));
  } catch {
    return [];
  }
}

/** Return the waiting saves, oldest first. */
export function list() {
  const stored = storedKeys().map(read);
  return inOrder([...stored.filter((save) => save?.id && !unstored.has(save.id)), ...unstored.values()]);
}

/** @param {Save} save */
export function put(save) {
  if (write(SAVE_PREFIX + save.id, save)) unstored.delete(save.id);
  else unstored.set(save.id, save);
}

/** @param {Save} save */
export function remove(save) {
  unstored.delete(save.id);
  write(SAVE_PREFIX + save.id, null);
}

/** Return whether leaving this page would lose a save. */
export const hasUnstored = () => unstored.size > 0;

/** @returns {import("./outbox.js").Lease | null} */
export const readLease = () => read(LEASE_KEY);

/** @param {import("./outbox.js").Lease | null} lease */
export const writeLease = (lease) => write(LEASE_KEY, lease);

/** Tell the other tabs that progress is being deleted. The signal leaves nothing behind. */
export function signalDeletion() {
  write(DELETION_KEY, true);
  write(DELETION_KEY, null);
}

/**
 * Listen for what other tabs do.
 * @param {{onChange: () => void, onDeletion: () => void}} listeners
 */
export function watch({ onChange, onDeletion }) {
  addEventListener("storage", ({ key, newValue }) => {
    if (key === DELETION_KEY && newValue) onDeletion();
    else if (key?.startsWith(PREFIX)) onChange();
  });
}
