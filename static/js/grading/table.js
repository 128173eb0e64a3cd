// @ts-check
// The table of grades. Students choose the names and much of the text, so none of it is parsed as HTML.

import { setText } from "../build-it/panels.js";
import { findBest } from "./marks.js";

/** @import { Grading, Row } from "./saved-rows.js" */

const UNREADABLE = "The file can't be read"; // as in webapp/homework/grades.py
const STATUSES = {
  unchecked: { label: "Not checked", tone: "" },
  passed: { label: "Passed", tone: "good" },
  failed: { label: "Failed", tone: "bad" },
  error: { label: "Error", tone: "warning" },
  skipped: { label: "Skipped", tone: "" },
};

const table = /** @type {HTMLTableElement} */ (document.getElementById("grades"));
const template = /** @type {HTMLTemplateElement} */ (document.getElementById("grade-row"));
const [body] = table.tBodies;

/** @param {?Grading} grading */
export function showRows(grading) {
  const rows = grading?.rows ?? [];
  body.replaceChildren(...rows.map(() => template.content.firstElementChild.cloneNode(true)));
  for (const index of rows.keys()) showRow(grading, index);
  table.hidden = rows.length === 0;
}

/**
 * Update a row. `activity` stands in for its status while it is being checked.
 * @type {(grading: Grading, index: number, activity?: string) => void}
 */
export function showRow({ rows, lastRound }, index, activity) {
  const { grade, source } = rows[index];
  const element = body.rows[index];
  const field = (/** @type {string} */ name) => element.querySelector(`[data-field=${name}]`);
  const { label, tone } = STATUSES[grade.status];
  const isUnreadable = grade.status === "error" && grade.headline.startsWith(UNREADABLE);
  const hasVerdict = !["unchecked", "skipped"].includes(grade.status) && !isUnreadable;
  element.dataset.status = grade.status;
  field("student").textContent = grade.student;
  field("path").textContent = grade.path === grade.student ? "" : grade.path;
  element.cells[0].id = `path-${index}`;
  Object.assign(field("status"), { textContent: activity ?? label, className: `pill ${tone}` });
  field("rounds").textContent = hasVerdict ? `${grade.rounds_passed} of ${lastRound}` : "";
  setText(field("headline"), grade.headline);
  field("published").textContent = grade.published && `This is our ${grade.published}.`;
  const button = findButton(index);
  button.hidden = !hasVerdict || source === null;
  button.textContent = grade.status === "failed" ? "Replay" : "Read";
  button.setAttribute("aria-describedby", `path-${index}`);
}

/**
 * Point out the rows that don't count, because their student has a file that passed more rounds.
 * @param {Row[]} rows
 */
export function showBeatenRows(rows) {
  const best = findBest(rows.map((row) => row.grade));
  for (const [index, { grade }] of rows.entries()) {
    const isBeaten = grade.status !== "unchecked" && best[index].rounds_passed > grade.rounds_passed;
    body.rows[index].querySelector("[data-field=beaten]").toggleAttribute("hidden", !isBeaten);
  }
}

/** @param {number} index */
export const findButton = (index) => body.rows[index]?.querySelector("button");

/** @param {(index: number) => void} listener */
export function onOpen(listener) {
  body.addEventListener("click", ({ target }) => {
    const row = /** @type {Element} */ (target).closest("button")?.closest("tr");
    if (row) listener(row.sectionRowIndex);
  });
}
