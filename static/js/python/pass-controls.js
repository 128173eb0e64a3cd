// @ts-check
// A workbench's notice about the code that passed, and the questions that Restore and Download ask about it.
// The markup is in templates/exercises/_passes.html.

import { saveFile } from "../lib/save-file.js";
import { listVersions } from "./version-picker.js";

/**
 * @typedef {object} Host What the workbench provides.
 * @property {() => string} getText
 * @property {() => number} findLastTicked
 * @property {() => void} onAsk Closes its own question.
 * @property {(text: string) => void} restore
 * @property {(message: string) => void} announce Shows a message and moves the focus there.
 */

const NOT_OWN = "The code below may be someone else's, because it was imported or passed under another cookie.";

export class PassControls {
  #root;
  #passes;
  #host;
  #chosenText = "";

  /**
   * @param {HTMLElement} root
   * @param {import("./passes.js").Passes} passes
   * @param {Host} host
   */
  constructor(root, passes, host) {
    this.#root = root;
    this.#passes = passes;
    this.#host = host;
    this.#part("restore-pass").addEventListener("click", () => this.#offerRestore());
    this.#part("save-file")?.addEventListener("click", () => this.#offerDownload());
    const answers = {
      restore: () => host.restore(this.#chosenText),
      keep: () => host.announce("Kept your code."),
      pass: () => this.#download(this.#chosenText, "Downloaded the code that passed."),
      editor: () => this.#download(host.getText(), "Downloaded the editor's code."),
      cancel: () => this.#part("save-file").focus(),
    };
    for (const [name, answer] of Object.entries(answers)) {
      this.#part(`answer=${name}`).addEventListener("click", () => {
        this.close();
        this.updateNotice();
        answer();
      });
    }
    this.#part("pass-question").addEventListener("keydown", ({ key }) => {
      if (key === "Escape") this.#part(this.#part("answer=cancel").hidden ? "answer=keep" : "answer=cancel").click();
    });
  }

  /** Say whether code other than the editor's has passed. An open question needs the notice's room. */
  updateNotice(hasOtherQuestion = false) {
    const text = this.#host.getText();
    const isAsking = hasOtherQuestion || !this.#part("pass-question").hidden;
    const notice = this.#part("pass-notice");
    const others = this.#listOtherPasses();
    notice.hidden = isAsking || others.length === 0;
    if (notice.hidden) return;
    const label = this.#passes.label();
    let message = `This isn't the code that passed ${label}.`;
    if (this.#passes.hasPassed(text)) message = `Other code has also passed ${label}.`;
    else if (!others.some(({ isOwn }) => isOwn)) message = `Code that may be someone else's has passed ${label}.`;
    // A screen reader would repeat it for every key.
    if (notice.firstElementChild.textContent !== message) notice.firstElementChild.textContent = message;
  }

  close() {
    this.#part("pass-question").hidden = true;
  }

  /**
   * @param {string} name
   * @returns {HTMLElement}
   */
  #part(name) {
    return this.#root.querySelector(`[data-${name}]`);
  }

  #listOtherPasses() {
    return this.#passes.offered.filter(({ text }) => text !== this.#host.getText());
  }

  #offerRestore() {
    const passes = this.#listOtherPasses();
    if (!passes.length) return this.updateNotice(); // The browser's storage has been cleared since.
    this.#ask(
      "Replace your code with the code that passed? You can restore it afterward.",
      ["restore", "keep"],
      passes,
    );
  }

  #offerDownload() {
    const text = this.#host.getText();
    const { choices, passed, lost, hasFurther } = this.#passes.planDownload(text, this.#host.findLastTicked());
    if (!choices.length && !lost) return this.#download(text);
    const sentences = [
      lost && `You passed ${lost}, but that code isn't stored. Check your code there before you hand it in.`,
      passed ? `The editor's code has passed ${passed}.` : "The editor's code isn't known to pass any round.",
      hasFurther && "The list has a pass of a later round, which may be someone else's. Take it if it's yours.",
      choices.length > 0 && "Choose what to download.",
    ];
    this.#part("answer=editor").textContent = `Download the editor's code${passed ? ` (passed ${passed})` : ""}`;
    const answers = choices.length ? ["pass", "editor", "cancel"] : ["editor", "cancel"];
    this.#ask(sentences.filter(Boolean).join(" "), answers, choices);
  }

  /**
   * @param {string} question
   * @param {string[]} answers The buttons to show.
   * @param {import("./pass-rules.js").Pass[]} passes The code to choose from.
   */
  #ask(question, answers, passes) {
    const isForeign = passes.length > 0 && !passes.some(({ isOwn }) => isOwn);
    const count = passes.length > 1 && `The list has ${passes.length} different passes.`;
    this.#part("pass-text").textContent = [question, count, isForeign && NOT_OWN].filter(Boolean).join(" ");
    for (const button of this.#part("pass-question").querySelectorAll("button")) {
      button.hidden = !answers.includes(button.dataset.answer);
    }
    this.#part("pass-list").hidden = passes.length === 0;
    this.#part("pass-question").hidden = false;
    this.#host.onAsk();
    if (!passes.length) return this.#part("answer=cancel").focus();
    const versions = passes.map(({ task, text, atMs, isOwn, isPublished }) => ({
      text,
      at: atMs ? new Date(atMs).toISOString() : null,
      passed: this.#passes.label(task),
      label: `${isOwn ? "Your pass" : "Someone's pass"} of ${this.#passes.label(task)}${isPublished ? " (same as our code)" : ""}`,
    }));
    listVersions(this.#part("pass-list"), versions, ({ text, passed }) => {
      this.#chosenText = text;
      this.#part("answer=pass").textContent = `Download the code that passed ${passed}`;
    });
  }

  /**
   * @param {string} text
   * @param {string} [message]
   */
  #download(text, message) {
    saveFile(this.#part("save-file").dataset.saveFile, new Blob([text], { type: "text/x-python" }));
    if (message) this.#host.announce(message);
  }
}
