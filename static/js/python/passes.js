// @ts-check
// Keeps the code that passed a task, in this browser and on the server. webapp/learners/passes.py is the other side.

import { currentLearner, save } from "../lib/saving.js";
import { listFiles, writeFile } from "./draft.js";
import {
  chooseDownloads,
  choosePasses,
  combinePasses,
  findNumber,
  findReplaced,
  makePassId,
  namePass,
  PASS_PREFIX,
  serves,
  worth,
} from "./pass-rules.js";

/** @typedef {import("./versions.js").CodeFile} CodeFile */

const learnerId = () => currentLearner()?.split(".")[1] ?? null;

export class Passes {
  #draft;
  #task;
  #maxBytes;
  #isServerRead;
  /** The learner's passes that the server has, or that this page has made. They outlast cleared storage. */
  #saved;
  /** @type {Set<string>} What has passed on this page, including any of our code that wasn't kept. */
  #passedTexts = new Set();

  /**
   * @param {import("./draft.js").Draft} draft
   * @param {{maxBytes: number, savedPasses?: CodeFile[]}} editor It has no passes if the database couldn't be read.
   * @param {import("./pass-rules.js").Task & {url: string}} task
   */
  constructor(draft, { maxBytes, savedPasses }, task) {
    this.#draft = draft;
    this.#task = task;
    this.#maxBytes = maxBytes;
    this.#isServerRead = Boolean(savedPasses);
    this.#saved = savedPasses ?? [];
  }

  get #all() {
    return combinePasses(listFiles(PASS_PREFIX), this.#saved, learnerId(), (text) => this.#draft.hasEarlier(text));
  }

  /** The passes that this task offers to restore. */
  get offered() {
    return choosePasses(this.#all, this.#task);
  }

  /** Return what to call a task, such as "round 3". */
  label(slug = this.#task.slug) {
    return new Map(this.#task.labels).get(slug);
  }

  /**
   * Return whether a text is known to pass this task.
   * @param {string} text
   */
  hasPassed(text) {
    return this.#passedTexts.has(text) || this.#all.some((pass) => pass.text === text && serves(pass, this.#task));
  }

  /**
   * Return what the editor's text is known to have passed, such as "round 3", and the `choices` that Download asks about.
   * `lost` is the last ticked round, if no known code has passed it. `hasFurther` says that the first choice is worth
   * less than one that may be someone else's.
   * @param {string} text
   * @param {number} lastTicked A round's number, or 0.
   */
  planDownload(text, lastTicked) {
    const all = this.#all;
    const { labels } = this.#task;
    const findBest = (/** @type {import("./pass-rules.js").Pass[]} */ passes) =>
      Math.max(0, ...passes.map((pass) => worth(pass, this.#task)));
    const checkedHere = this.#passedTexts.has(text) ? findNumber(this.#task) : 0;
    const textWorth = Math.max(checkedHere, findBest(all.filter((pass) => pass.text === text)));
    const choices = chooseDownloads(text, textWorth, all, this.#task);
    return {
      choices,
      passed: labels[textWorth - 1]?.[1],
      lost: lastTicked > Math.max(textWorth, findBest(all)) ? labels[lastTicked - 1][1] : undefined,
      hasFurther: choices.some((pass) => !pass.isOwn && worth(pass, this.#task) > worth(choices[0], this.#task)),
    };
  }

  /**
   * Keep a text that has just passed, and make the pass that it replaces an earlier draft.
   * @param {string} text
   * @param {boolean} isPublished Whether it's a copy of one of our starters or solutions.
   */
  keep(text, isPublished) {
    this.#passedTexts.add(text);
    const replaced = findReplaced(isPublished, this.#all, this.#task);
    if (!replaced) return;
    const atMs = Math.max(Date.now(), ...replaced.map((pass) => pass.atMs + 1)); // The clock may have been set back.
    const id = makePassId(atMs, isPublished);
    const name = namePass(this.#task.slug, learnerId(), id);
    const isStored = writeFile(name, text);
    for (const pass of replaced) {
      const isKept = pass.text === text || this.#draft.addEarlier(pass.text, this.label());
      if (isStored && isKept) writeFile(pass.name, null); // In full storage, this may be the only copy that lasts.
    }
    const isCurrent = (/** @type {CodeFile} */ file) => !replaced.some((pass) => pass.name === file.name);
    this.#saved = [...this.#saved.filter(isCurrent), { name, text, earlier: [] }];
    if (!this.#isServerRead && isPublished) return; // The server may have the learner's own pass.
    // The editor already says if its code is too large for the server.
    if (new Blob([text]).size <= this.#maxBytes) save(this.#task.url, { id, text });
  }

  /** Drop what this page knows, because the learner has deleted their progress. */
  forget() {
    this.#saved = [];
    this.#passedTexts.clear();
  }
}
