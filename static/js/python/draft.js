// Keeps a learner's edits in browser storage.

const PREFIX = "queue-lab:draft:";

// What couldn't be stored, because storage is blocked or full. It lasts until the document is closed.
const unstored = new Map();

/** Delete every draft from this browser's storage. */
export function deleteDrafts() {
  for (const area of ["localStorage", "sessionStorage"]) {
    try {
      const keys = Object.keys(window[area]).filter((key) => key.startsWith(PREFIX));
      for (const key of keys) window[area].removeItem(key);
    } catch {
      // The browser blocks storage, so nothing was saved there.
    }
  }
}

/** The current text of a file, saved on every change. */
export class Draft {
  #key;
  #area;

  /** `original` is the file's starting text. `area` is "localStorage" or "sessionStorage". */
  constructor(original, key, area = "localStorage") {
    this.original = original;
    this.#key = PREFIX + key;
    this.#area = area;
    this.text = this.stored;
  }

  /** The stored text, which another tab may have changed. */
  get stored() {
    return this.#read(this.#key) ?? this.original;
  }

  /** The draft that was last set aside, or null if there is none or it is the current text. */
  get previous() {
    const previous = this.#read(`${this.#key}:previous`);
    return previous === this.text ? null : previous;
  }

  get isModified() {
    return this.text !== this.original;
  }

  /** Whether the text would be lost on a reload, because storage is blocked or full. */
  get isUnsaved() {
    return this.isModified && unstored.has(this.#key);
  }

  /** Return whether a `storage` event is about this file or its previous draft. */
  isChangedBy(event) {
    return [this.#key, `${this.#key}:previous`].includes(event.key);
  }

  save(text) {
    this.text = text;
    this.#write(this.#key, this.isModified ? text : null);
  }

  /** Keep a text that is about to be replaced, unless it has none of the learner's work in it. */
  setAside(text) {
    if (text !== this.original) this.#write(`${this.#key}:previous`, text);
  }

  #read(key) {
    if (unstored.has(key)) return unstored.get(key);
    try {
      return window[this.#area].getItem(key);
    } catch {
      return null; // The browser blocks storage.
    }
  }

  #write(key, value) {
    try {
      if (value === null) window[this.#area].removeItem(key);
      else window[this.#area].setItem(key, value);
      unstored.delete(key);
    } catch {
      unstored.set(key, value);
    }
  }
}
