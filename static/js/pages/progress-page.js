// @ts-check
// The progress page. An import sends the file's progress to the server, and puts its code in this browser's drafts.

import { flush } from "../lib/saving.js";
import { UNREACHABLE } from "../lib/status.js";
import { importDrafts } from "../python/draft.js";
import { parseCode } from "../python/versions.js";
import { FLUSH_MS, fetchSaved, request } from "./export-progress.js";

const MAX_FILE_BYTES = 20_000_000; // More than the server and a browser's storage hold together.

const form = /** @type {HTMLFormElement | null} */ (document.getElementById("import"));
const input = /** @type {HTMLInputElement} */ (document.getElementById("file"));

/**
 * Return a file's JSON, or null if it has none. Unlike `file.text()`, a FileReader honors a UTF-16 byte order mark.
 * @param {File} file
 */
async function readJson(file) {
  const reader = new FileReader();
  await new Promise((resolve) => {
    reader.onloadend = resolve;
    reader.readAsText(file);
  });
  try {
    return JSON.parse(String(reader.result));
  } catch {
    return null;
  }
}

async function importFile() {
  const [file] = input.files;
  if (file.size > MAX_FILE_BYTES) throw new Error(`file must be at most ${MAX_FILE_BYTES.toLocaleString("en")} bytes`);
  const { code = [], ...progress } = (await readJson(file)) ?? {};
  const files = parseCode(code);
  // The file's answers would otherwise count instead of this browser's.
  if (!(await flush(FLUSH_MS)))
    throw new Error("some progress is still waiting to be saved. Try again when it has been");
  const saved = await fetchSaved(document.getElementById("export").dataset.url);
  const body = new FormData();
  body.set("file", new Blob([JSON.stringify(progress)]), file.name);
  const response = await request(form.action, { method: "POST", body });
  const result = new URL(response.url);
  // The import may have created the learner, so only the page that it leads to can name them.
  const page = new DOMParser().parseFromString(await response.text().catch(() => ""), "text/html");
  if (!page.querySelector(".progress-page")) throw new Error(UNREACHABLE); // A Wi-Fi sign-in page has answered.
  const learner = page.getElementById("import")?.dataset.learner ?? null;
  const { added, aside, passes, isStored } = importDrafts(files, saved.code ?? [], learner);
  if (!isStored)
    throw new Error(
      "this browser's storage is blocked or full, so only the progress was imported, without all of the code",
    );
  if (added) result.searchParams.set("added", String(added));
  if (aside) result.searchParams.set("aside", String(aside));
  if (passes) result.searchParams.set("passes", String(passes));
  location.assign(result);
}

/** Remove the report of an earlier import, and the query that would bring it back on a reload. */
function clearLastImport() {
  document.getElementById("imported")?.remove();
  history.replaceState(null, "", location.pathname);
}

/** @param {Error} error */
function showImportProblem({ message }) {
  const problem = document.getElementById("e-file");
  problem.textContent = `Import failed: ${message.replace(/\.$/, "")}.`;
  problem.hidden = false;
  input.closest(".field").classList.add("wrong");
  input.ariaInvalid = "true";
  input.blur(); // Focusing the field anew makes a screen reader speak the problem.
  input.focus();
}

/** @param {boolean} isBusy */
const showBusy = (isBusy) => form?.querySelector("button").toggleAttribute("disabled", isBusy);

form?.addEventListener("submit", (event) => {
  event.preventDefault();
  showBusy(true); // Each import from a browser without a cookie would make a learner of its own.
  importFile().catch((error) => {
    showBusy(false);
    clearLastImport();
    showImportProblem(error);
  });
});
addEventListener("pageshow", () => showBusy(false)); // Back can restore the page as it was left.
