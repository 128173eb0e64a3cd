// @ts-check
// "Fill your gradebook": choosing an export and its column, and showing what the clerk did with each student.
// The export has the whole class's marks, so it's never stored. Nothing in it is parsed as HTML.

import { announce } from "../lib/announcer.js";
import { saveFile } from "../lib/save-file.js";
import { fillExport, readExport } from "./clerk.js";

/** @import { Export, Outcome } from "./clerk.js" */
/** @import { Grading } from "./saved-rows.js" */

const byId = (/** @type {string} */ id) => document.getElementById(id);
const count = (/** @type {number} */ n, /** @type {string} */ noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;
const input = /** @type {HTMLInputElement} */ (byId("export"));
const columnField = /** @type {HTMLSelectElement} */ (byId("gradebook-column"));

/** @type {?Grading} */
let grading = null;
/** @type {?Export} */
let chosen = null;
/** @type {?Blob} The file that the lists on the page describe. */
let filled = null;
// Each counts its requests to the clerk, so that a reply is dropped if something has changed since.
let readings = 0;
let fillings = 0;

/** Blackboard's tab-separated export ends in ".xls". A workbook can't be filled, but the clerk says so. */
export const isSpreadsheet = (/** @type {File} */ file) => /\.(csv|tsv|xlsx?|ods|numbers)$/i.test(file.name);

/**
 * Fill the export from these grades. Pass null while there are none, or while they are changing.
 * @param {?Grading} next
 */
export function showGradebook(next) {
  if (next === grading) return;
  grading = next;
  byId("gradebook").hidden = !next;
  fill();
}

export function forgetColumn() {
  columnField.value = "";
  fill();
}

export function forgetExport() {
  readings += 1;
  byId("gradebook-reading").hidden = true;
  showExport(null);
}

/** @param {File} file */
export async function chooseExport(file) {
  forgetExport();
  const reading = readings;
  byId("gradebook-reading").hidden = false; // Python may have to start first.
  announce(byId("gradebook-reading").textContent);
  try {
    const next = await readExport(file);
    if (reading !== readings) return;
    showExport(next);
    columnField.focus();
  } catch (error) {
    if (reading === readings) showProblem(/** @type {Error} */ (error));
  } finally {
    if (reading === readings) byId("gradebook-reading").hidden = true;
  }
}

/** @param {?Export} next */
function showExport(next) {
  chosen = next;
  byId("gradebook-choice").hidden = !next;
  byId("export-name").textContent = next ? `${next.name} (${next.system})` : "";
  const options = next?.columns.map((title, index) => new Option(title, String(index))) ?? [];
  columnField.replaceChildren(new Option("Choose the assignment's column", ""), ...options);
  forgetColumn();
}

async function fill() {
  fillings += 1;
  const filling = fillings;
  filled = null;
  showOutcomes([], 0);
  byId("gradebook-problem").hidden = true;
  if (!grading || !chosen || !columnField.value) return;
  try {
    const { file, outcomes, withoutFile } = await fillExport(chosen, Number(columnField.value), grading);
    if (filling !== fillings) return;
    filled = file;
    showOutcomes(outcomes, withoutFile);
    byId("gradebook").scrollIntoView({ block: "nearest" });
    announce(byId("gradebook-summary").textContent);
  } catch (error) {
    if (filling === fillings) showProblem(/** @type {Error} */ (error));
  }
}

/** @param {Error} error */
function showProblem(error) {
  Object.assign(byId("gradebook-problem"), { textContent: error.message, hidden: false });
  byId("gradebook-problem").scrollIntoView({ block: "nearest" });
}

/** @type {(outcomes: Outcome[], withoutFile: number) => void} */
function showOutcomes(outcomes, withoutFile) {
  const left = outcomes.filter((outcome) => outcome.reason);
  const marked = outcomes.filter((outcome) => !outcome.reason);
  showList("gradebook-left", left);
  showList("gradebook-marks", marked);
  byId("gradebook-result").hidden = outcomes.length === 0;
  byId("download-gradebook").hidden = marked.length === 0;
  byId("gradebook-groups").hidden = chosen?.system !== "Canvas";
  const marks = marked.length ? `The filled gradebook has ${count(marked.length, "mark")}` : "Nobody gets a mark";
  const rest = `${count(left.length, "student")} for you. Open cells that no file matched: ${withoutFile}`;
  byId("gradebook-summary").textContent = `${marks}. That leaves ${rest}.`;
}

/** @type {(id: string, outcomes: Outcome[]) => void} */
function showList(id, outcomes) {
  const list = byId(id);
  list.hidden = outcomes.length === 0;
  list.querySelector("tbody").replaceChildren(...outcomes.map(makeRow));
}

/** @param {Outcome} outcome */
function makeRow({ student, id, gradebook_name, rounds, reason }) {
  const row = document.createElement("tr");
  const heading = Object.assign(document.createElement("th"), { scope: "row" });
  heading.append(Object.assign(document.createElement("bdi"), { textContent: student }));
  if (id !== student) heading.append(` (${id})`);
  row.append(heading);
  row.insertCell().textContent = gradebook_name;
  row.insertCell().textContent = rounds === null ? "–" : String(rounds);
  if (reason) row.insertCell().textContent = reason;
  return row;
}

byId("choose-export").addEventListener("click", () => input.click());
input.addEventListener("change", () => {
  const [file] = Array.from(input.files);
  input.value = ""; // Otherwise, choosing the same file again would fire no event.
  if (file) chooseExport(file);
});
columnField.addEventListener("change", fill);
byId("download-gradebook").addEventListener("click", () => {
  saveFile(chosen.name.replace(/(\.\w+)?$/, "-filled$1"), filled);
});
