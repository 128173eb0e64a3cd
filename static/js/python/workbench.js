// A code editor with Run, Stop and Reset buttons. The markup is in templates/exercises/_workbench.html.

import { loadPython, runPython, stopPython } from "./client.js";
import { Drafts, readStorage, writeStorage } from "./drafts.js";

const PYTHON_CACHED_KEY = "python-cached";
const INTERRUPTIONS = new Map([
  ["timeout", "Your code was stopped after 10 seconds. Check for an infinite loop."],
  ["output-limit", "Your code was stopped after printing 200,000 characters. Check for an infinite loop."],
  ["stopped", "Stopped."],
]);

/**
 * The root element exposes two attributes for styles and tests:
 * `data-python` is "off", "loading", "ready", "running", "failed" or "unsupported", and
 * `data-outcome` is the status of the last finished run.
 */
export class Workbench {
  #root;
  #options;
  #drafts;
  #file;
  #editor = null; // Until CodeMirror has loaded, the plain textarea is used.
  #editorLoaded;
  #undo = null; // { file, text } from before the last reset
  #conflictingFile = null;
  #busy = false;

  /**
   * @param {HTMLElement} root An element that contains the workbench markup.
   * @param {object} options
   * @param {Record<string, string>} options.files The original text of each file.
   * @param {string} options.storageKey Where edits are saved.
   * @param {string} [options.storageArea] "localStorage" (the default) or "sessionStorage".
   * @param {string} [options.resetMessage] What to say after restoring a file's original text.
   * @param {Function} options.createJob Takes the current texts and returns a job for `runPython`. May be async.
   * @param {Function} options.showResult Takes the result and the job, and returns a status message. May be async.
   * @param {Function} [options.onProgress] Takes whatever progress the running job reports.
   */
  constructor(root, options) {
    this.#root = root;
    this.#options = options;
    this.#drafts = new Drafts(options.files, options.storageKey, options.storageArea);
    this.#part("area").readOnly = false;
    this.#openFile(this.#part("file")?.value ?? Object.keys(options.files)[0]);
    this.#addListeners();
    this.#editorLoaded = this.#loadEditor();

    if (typeof WebAssembly === "object") {
      this.#setState("off");
      if (readStorage(PYTHON_CACHED_KEY)) this.#preloadPython();
    } else {
      this.#setState("unsupported", "This browser can't run Python because WebAssembly is unavailable.");
    }
  }

  /** Run the current code, loading Python first if necessary. */
  async run() {
    if (this.#busy || this.#root.dataset.python === "unsupported") return;
    this.#busy = true;
    delete this.#root.dataset.outcome;
    let job;
    try {
      await this.#loadPython();
      job = await this.#options.createJob(this.#drafts.texts);
    } catch (error) {
      this.#busy = false;
      this.#showLoadError(error);
      return;
    }

    this.#setState("running", "Running…");
    this.#editor?.mark(0);
    const result = await runPython(job, this.#options.onProgress);
    const message = await this.#showResult(result, job);
    this.#busy = false;
    this.#setState("ready", message);
    this.#root.dataset.outcome = result.status;
  }

  /** Replace the open file with its original text, and offer to undo that. */
  async reset() {
    await this.#editorLoaded.catch(() => {});
    this.#replaceWithUndo(this.#options.files[this.#file]);
    this.#announce(this.#options.resetMessage ?? "Restored the starting code.");
  }

  /** Label lines until the next edit or run. See `annotate` in webapp/npm/editor.js. */
  annotate(marks) {
    this.#editor?.annotate(marks);
  }

  /** If `file` is open, scroll to the first line that starts with `prefix`. */
  async reveal(file, prefix) {
    await this.#editorLoaded;
    const index = this.#drafts.texts[file].split("\n").findIndex((line) => line.startsWith(prefix));
    if (file === this.#file && index >= 0) this.#editor.reveal(index + 1);
  }

  #part(name) {
    return this.#root.querySelector(`[data-${name}]`);
  }

  #addListeners() {
    const textarea = this.#part("area");
    textarea.addEventListener("input", () => this.#onEdit(textarea.value));
    textarea.addEventListener("keydown", (event) => {
      if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
        event.preventDefault();
        this.run();
      }
    });
    this.#root.addEventListener("focusin", ({ target }) => {
      if (target.matches("[data-area], .code-editor")) this.#preloadPython();
    });
    this.#part("file")?.addEventListener("change", ({ target }) => this.#openFile(target.value));
    this.#part("run").addEventListener("click", () => this.run());
    this.#part("stop").addEventListener("click", stopPython);
    this.#part("reset").addEventListener("click", () => this.reset());
    this.#part("undo").addEventListener("click", () => {
      this.#setText(this.#undo.text);
      this.#announce("Restored your code.");
    });
    this.#part("use-theirs").addEventListener("click", () => this.#resolveConflict(true));
    this.#part("keep-mine").addEventListener("click", () => this.#resolveConflict(false));
    addEventListener("storage", (event) => {
      const file = this.#drafts.fileForEvent(event);
      if (!file) return;
      this.#conflictingFile = this.#drafts.stored(file) === this.#drafts.texts[file] ? null : file;
      this.#updateControls();
    });
  }

  // Editing

  async #loadEditor() {
    const { upgrade } = await import("../../vendor/editor/editor.js");
    this.#editor = upgrade(this.#part("area"), { onRun: () => this.run(), onChange: (text) => this.#onEdit(text) });
    this.#editor.show(this.#file, this.#drafts.texts[this.#file]);
  }

  #openFile(file) {
    this.#file = file;
    if (this.#editor) this.#editor.show(file, this.#drafts.texts[file]);
    else this.#part("area").value = this.#drafts.texts[file];
    if (this.#part("file")) this.#part("file").value = file;
    this.#updateControls();
  }

  #onEdit(text) {
    this.#undo = null;
    if (this.#conflictingFile === this.#file) this.#conflictingFile = null;
    this.#drafts.save(this.#file, text);
    this.#updateControls();
  }

  #setText(text) {
    if (this.#editor) this.#editor.text = text;
    else this.#part("area").value = text;
    this.#onEdit(text);
  }

  #replaceWithUndo(text) {
    const previous = { file: this.#file, text: this.#drafts.texts[this.#file] };
    this.#setText(text);
    this.#undo = previous;
    this.#updateControls();
  }

  #resolveConflict(useTheirs) {
    this.#openFile(this.#conflictingFile);
    if (useTheirs) this.#replaceWithUndo(this.#drafts.stored(this.#file));
    else this.#onEdit(this.#drafts.texts[this.#file]);
    this.#announce(useTheirs ? "Loaded the code from the other tab." : "Kept the code in this tab.");
  }

  #updateControls() {
    this.#part("reset").hidden = !this.#drafts.isModified(this.#file);
    this.#part("undo").hidden = this.#undo?.file !== this.#file;
    this.#part("conflict").hidden = !this.#conflictingFile;
    this.#part("conflict-file").textContent = this.#conflictingFile ?? "";
    for (const option of this.#part("file")?.options ?? []) {
      option.textContent = this.#drafts.isModified(option.value) ? `${option.value} (modified)` : option.value;
    }
  }

  /** Show a message and focus it, because the button that the user pressed is about to be hidden. */
  #announce(message) {
    this.#part("status").textContent = message;
    this.#part("status").focus();
  }

  // Running

  #setState(state, message) {
    if (document.activeElement === this.#part("stop")) this.#part("status").focus();
    this.#root.dataset.python = state;
    this.#part("run").setAttribute("aria-disabled", String(this.#busy));
    if (message !== undefined) this.#part("status").textContent = message;
  }

  async #loadPython() {
    if (this.#root.dataset.python === "ready") return;
    this.#setState("loading", "Loading Python…");
    await loadPython((bytes) => {
      this.#part("progress").value += bytes;
    });
    writeStorage(PYTHON_CACHED_KEY, "yes");
  }

  /** Start loading Python before the first run, unless the user has asked to save data. */
  async #preloadPython() {
    if (this.#root.dataset.python !== "off" || navigator.connection?.saveData) return;
    try {
      await this.#loadPython();
      if (!this.#busy) this.#setState("ready", "Python is ready.");
    } catch (error) {
      if (!this.#busy) this.#showLoadError(error);
    }
  }

  #showLoadError(error) {
    this.#part("progress").value = 0;
    this.#setState("failed", `Couldn't load Python (${error.message}). Check your connection and run again.`);
  }

  /** Let the page display a result, highlight the line with the error, and return the status message. */
  async #showResult(result, job) {
    try {
      const message = await this.#options.showResult(result, job);
      const file = result.file?.replace(/^lessons\//, "");
      if (Object.hasOwn(this.#options.files, file)) {
        if (file !== this.#file) this.#openFile(file);
        this.#editor?.mark(result.line);
      }
      if (result.status === "failed") return `Python crashed: ${result.error}`;
      return INTERRUPTIONS.get(result.status) ?? message;
    } catch (error) {
      // Learner code can post a result of any shape.
      return `Couldn't show the result: ${error.message}`;
    }
  }
}
