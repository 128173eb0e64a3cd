// @ts-check
// A workbench's notice about the code that passed, and the questions that Restore and Download ask about it.
// The markup is in templates/exercises/_passes.html.

import { saveFile } from "../lib/save-file.js";
import { planDownload } from "./pass-rules.js";
import { listVersions } from "./version-picker.js";

/**
 * @typedef {object} Host What the workbench provides.
 * @property {() => string} getText
 * @property {() => boolean} isTicked
 * @property {() => void} onAsk Closes its own question.
 * @property {(text: string) => void} restore
 * @property {(message: string) => void} announce Shows a message and moves the focus there.
 */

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
  }

  /** Say whether code other than the editor's has passed. An open question needs the notice's room. */
  updateNotice(hasOtherQuestion = false) {
    const text = this.#host.getText();
    const isAsking = hasOtherQuestion || !this.#part("pass-question").hidden;
    const notice = this.#part("pass-notice");
    notice.hidden = isAsking || this.#listOtherPasses().length === 0;
    if (notice.hidden) return;
    const label = this.#passes.label();
    const message = this.#passes.hasPassed(text)
      ? `Other code has also passed ${label}.`
      : `This isn't the code that passed ${label}.`;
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
    const { offered } = this.#passes;
    const label = this.#passes.label();
    const plan = planDownload(text, offered, this.#host.isTicked());
    if (plan === "ask") {
      const state = this.#passes.hasPassed(text)
        ? `The editor's code has passed ${label}, and so has other code.`
        : `The editor's code isn't the code that passed ${label}.`;
      this.#ask(`${state} Which do you want?`, ["pass", "editor", "cancel"], offered);
    } else if (plan === "warn") {
      const warning = `You passed ${label}, but that code isn't stored, and the editor's code may not pass.`;
      this.#ask(`${warning} Check it before you hand it in.`, ["editor", "cancel"], []);
    } else {
      // A learner who has moved on to the next round may think that this file is what earned their ticks.
      const better = offered.length ? undefined : this.#passes.findBetter(text);
      const passed = better && this.#passes.label(better.task);
      this.#download(
        text,
        passed && `Downloaded the editor's code. For the code that passed ${passed}, go to ${passed}.`,
      );
    }
  }

  /**
   * @param {string} question
   * @param {string[]} answers The buttons to show.
   * @param {import("./pass-rules.js").Pass[]} passes The code to choose from.
   */
  #ask(question, answers, passes) {
    this.#part("pass-text").textContent =
      passes.length > 1 ? `${question} The list has ${passes.length} different passes.` : question;
    for (const button of this.#part("pass-question").querySelectorAll("button")) {
      button.hidden = !answers.includes(button.dataset.answer);
    }
    this.#part("pass-list").hidden = passes.length === 0;
    this.#part("pass-question").hidden = false;
    this.#host.onAsk();
    if (!passes.length) return this.#part("answer=cancel").focus();
    const versions = passes.map(({ task, text, atMs, isOwn }) => ({
      text,
      at: atMs ? new Date(atMs).toISOString() : null,
      label: `${isOwn ? "Your pass" : "A pass"} of ${this.#passes.label(task)}`,
    }));
    listVersions(this.#part("pass-list"), versions, (text) => {
      this.#chosenText = text;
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
