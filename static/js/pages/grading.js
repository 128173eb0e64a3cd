// @ts-check
// The grading page: choosing files, checking them, and the rows that result.

import { checkRow } from "../grading/checking.js";
import { listChosen, listDropped } from "../grading/chosen-files.js";
import { listRows, startClerk, writeCsv } from "../grading/clerk.js";
import { chooseExport, forgetColumn, forgetExport, isSpreadsheet, showGradebook } from "../grading/gradebook.js";
import { summarizeMarks } from "../grading/marks.js";
import { showFile } from "../grading/replay.js";
import { loadGrading, replaceGrading, saveGrades } from "../grading/saved-rows.js";
import { checkAll } from "../grading/schedule.js";
import { findButton, onOpen, showBeatenRows, showRow, showRows } from "../grading/table.js";
import { announce } from "../lib/announcer.js";
import { saveFile } from "../lib/save-file.js";

/** @import { Item } from "../grading/chosen-files.js" */
/** @import { Grading, Row } from "../grading/saved-rows.js" */

const SOURCES_LOST =
  "The files were too large to keep in this tab. Choose them again to check them. To change the rounds, press Clear first.";

const byId = (/** @type {string} */ id) => document.getElementById(id);
const page = byId("grading");
const progress = /** @type {HTMLProgressElement} */ (byId("progress"));
const lastRoundField = /** @type {HTMLSelectElement} */ (byId("last-round"));
const readLimitS = () => Number(page.dataset.timeLimitS);

/** @type {?Grading} */
let grading = null;
/** @type {?{ state: "reading" | "checking", controller: AbortController }} */
let work = null;
/** @type {?{ index: number, controller: AbortController }} */
let openFile = null;

const isUnchecked = (/** @type {Row} */ row) => row.grade.status === "unchecked";
const canBeChecked = (/** @type {Row} */ row) => isUnchecked(row) && row.source !== null;

// What the page shows

/** @param {Row[]} rows */
function summarize(rows) {
  if (work?.state === "reading") return "Starting Python and reading the files…";
  if (work) return `Checking… ${rows.length - rows.filter(isUnchecked).length} of ${rows.length} done`;
  return summarizeMarks(rows.map((row) => row.grade));
}

function showState() {
  const rows = grading?.rows ?? [];
  const focused = document.activeElement;
  page.dataset.state = work?.state ?? (grading ? "idle" : "empty");
  byId("summary").textContent = summarize(rows);
  showBeatenRows(rows);
  showGradebook(work ? null : grading);
  byId("stop").hidden = progress.hidden = !work;
  byId("resume").hidden = Boolean(work) || !rows.some(canBeChecked);
  byId("download").hidden = byId("clear").hidden = Boolean(work) || !grading;
  progress.max = rows.length || 1;
  if (work?.state === "checking") progress.value = rows.length - rows.filter(isUnchecked).length;
  else progress.removeAttribute("value");
  if (focused?.matches(".grading-bar [hidden]")) byId(work || grading ? "summary" : "choose-files").focus();
}

/** @param {?Grading} next */
function showGrading(next) {
  grading = next;
  showRows(next);
  if (next) lastRoundField.value = String(next.lastRound);
  byId("other-files").hidden = !next?.otherFiles.length;
  byId("other-files").lastElementChild.textContent = next?.otherFiles.join("\n");
  byId("chosen-folder").hidden = !next?.lacksEmptyFolders;
  byId("unsaved").hidden = true;
  showState();
}

/** @param {?Error} error */
function showProblem(error) {
  byId("problem").textContent = error?.message;
  byId("problem").hidden = !error;
}

function save() {
  byId("unsaved").hidden = saveGrades(grading);
}

// Grading

function stop() {
  work?.controller.abort();
  work = null;
  for (const index of grading?.rows.keys() ?? []) showRow(grading, index);
  showState();
}

/** @param {"reading" | "checking"} state */
function begin(state) {
  stop();
  work = { state, controller: new AbortController() };
  showProblem(null);
  showState();
  return work.controller.signal;
}

/** @type {(listing: Item[] | Promise<Item[]>, options?: { lacksEmptyFolders?: boolean }) => Promise<void>} */
async function grade(listing, options) {
  if (grading && !confirm("Replace the grades on this page with those of the new files?")) return;
  const signal = begin("reading");
  try {
    const next = { ...(await listRows(await listing)), ...options, lastRound: Number(lastRoundField.value) };
    if (signal.aborted) return;
    if (!next.rows.length) throw new Error("There are no files to grade there. Choose a zip, a folder or .py files.");
    replaceGrading(next);
    forgetColumn(); // These files may be for another assignment.
    showGrading(next);
    save();
  } catch (error) {
    if (signal.aborted) return;
    stop();
    return showProblem(/** @type {Error} */ (error));
  }
  await checkRest();
}

async function checkRest() {
  const signal = begin("checking");
  const { rows, lastRound } = grading;

  /** @type {(index: number, isLastTry: boolean) => Promise<boolean>} */
  async function check(index, isLastTry) {
    showRow(grading, index, isLastTry ? "Checking again…" : "Checking…");
    const options = { lastRound, limitS: readLimitS(), isLastTry, signal };
    const checked = await checkRow(rows[index], options).catch((error) => {
      if (signal.aborted) return;
      stop();
      showProblem(error);
    });
    if (signal.aborted) return false;
    if (checked) rows[index] = checked;
    showRow(grading, index, checked ? undefined : "Will check again");
    save();
    showState();
    return Boolean(checked);
  }

  const indexes = [...rows.keys()].filter((index) => canBeChecked(rows[index]));
  await checkAll(indexes, check, { cores: navigator.hardwareConcurrency || 2, signal });
  if (signal.aborted) return;
  stop();
  announce(`Grading has finished: ${summarize(rows)}.`);
}

function changeRounds() {
  if (!grading) return;
  if (grading.lacksSources) {
    lastRoundField.value = String(grading.lastRound);
    return showProblem(new Error(SOURCES_LOST));
  }
  grading.lastRound = Number(lastRoundField.value);
  for (const row of grading.rows.filter((row) => row.source !== null)) {
    row.grade = { ...row.grade, status: "unchecked", rounds_passed: 0, headline: "", feedback: "" };
  }
  showGrading(grading);
  save();
  if (work?.state !== "reading") checkRest(); // Otherwise, new files are about to replace these.
}

async function download() {
  const csv = await writeCsv(grading.rows.map((row) => row.grade));
  saveFile("grades.csv", new Blob([csv], { type: "text/csv" }));
}

lastRoundField.addEventListener("change", changeRounds);
byId("stop").addEventListener("click", stop);
byId("resume").addEventListener("click", checkRest);
byId("download").addEventListener("click", () => download().catch(showProblem));
byId("clear").addEventListener("click", () => {
  if (!confirm("Remove these grades from this page?")) return;
  replaceGrading(null);
  forgetExport();
  showProblem(null);
  showGrading(null);
});

// Choosing files

/**
 * If the files are only a spreadsheet, take it as the gradebook's export, and return true.
 * @param {FileList} files
 */
function takeExport(files) {
  if (files.length !== 1 || !isSpreadsheet(files[0])) return false;
  if (grading && !work) {
    showProblem(null);
    chooseExport(files[0]);
  } else {
    showProblem(
      new Error(`${files[0].name} looks like a gradebook. Drop it here once the students' files are graded.`),
    );
  }
  return true;
}

for (const id of ["files", "folder"]) {
  const input = /** @type {HTMLInputElement} */ (byId(id));
  byId(`choose-${id}`).addEventListener("click", () => input.click());
  input.addEventListener("change", () => {
    const items = listChosen(input.files);
    const isExport = id === "files" && takeExport(input.files);
    input.value = ""; // Otherwise, choosing the same files again would fire no event.
    if (isExport) return;
    const hasSubfolders = items.some(({ path }) => path.split("/").length > 2);
    grade(items, { lacksEmptyFolders: hasSubfolders });
  });
}

// The whole window takes a drop, because the browser would otherwise leave the page to open the file.
for (const type of /** @type {const} */ (["dragover", "dragleave", "drop"])) {
  addEventListener(type, (event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    page.toggleAttribute("data-dragging", type === "dragover");
    if (type === "drop" && !openFile && !takeExport(event.dataTransfer.files)) grade(listDropped(event.dataTransfer));
  });
}

// One student's file. It has an entry in the history, so that Back returns to the table.

/** @param {number} [index] */
function showFileOrTable(index) {
  const previous = openFile;
  previous?.controller.abort();
  openFile = findButton(index)?.hidden === false ? { index, controller: new AbortController() } : null;
  page.hidden = Boolean(openFile);
  byId("file").hidden = !openFile;
  if (openFile) {
    showFile(grading.rows[index], { limitS: readLimitS(), signal: openFile.controller.signal });
    scrollTo(0, 0);
    byId("file-path").focus();
  } else if (previous) {
    findButton(previous.index).focus();
  }
}

onOpen((index) => {
  history.pushState({ gradedFile: index }, "");
  showFileOrTable(index);
});
byId("close-file").addEventListener("click", () => history.back());
addEventListener("popstate", () => showFileOrTable(history.state?.gradedFile));
document.querySelector(".skip-link").addEventListener("click", (event) => {
  if (!openFile) return;
  event.preventDefault(); // Following the link would add an entry without the file, and so close it.
  byId("file-path").focus();
});

showGrading(loadGrading(lastRoundField.length));
showFileOrTable(history.state?.gradedFile);
if (grading?.lacksSources && grading.rows.some(isUnchecked)) showProblem(new Error(SOURCES_LOST));
startClerk().catch(showProblem);
