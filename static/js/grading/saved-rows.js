// @ts-check
// Keeps a grading in this tab's storage, so that it outlasts a reload. Reopening a closed tab restores it too.

import { session } from "../lib/storage.js";

/**
 * @typedef {object} Grade The columns of the CSV. See webapp/homework/grades.py.
 * @property {string} path
 * @property {"unchecked" | "passed" | "failed" | "error" | "skipped"} status
 * @property {number} rounds_passed
 * @property {string} headline
 * @property {string} published
 * @property {string} feedback
 * @property {string} student
 * @property {string} id
 *
 * @typedef {{ grade: Grade, source: ?string, wasInterrupted?: boolean, hasUnreadableZip?: boolean }} Row
 * @typedef {object} Grading
 * @property {Row[]} rows
 * @property {string[]} otherFiles
 * @property {number} lastRound The rounds from 1 to this one were set.
 * @property {boolean} [lacksEmptyFolders]
 * @property {boolean} [lacksSources] Whether a reload has lost the students' code.
 */

const GRADES_KEY = `grading:${location.pathname}:grades`;
const SOURCES_KEY = `grading:${location.pathname}:sources`;

/**
 * Return what is stored. An earlier release checked all `roundCount` rounds, and didn't name the students.
 * @type {(roundCount: number) => ?Grading}
 */
export function loadGrading(roundCount) {
  /** @type {?Grading} */
  const grading = session.readJson(GRADES_KEY);
  if (!grading) return null;
  const sources = session.readJson(SOURCES_KEY);
  const rows = grading.rows.map((row, index) => ({
    ...row,
    grade: { student: row.grade.path, id: row.grade.path, ...row.grade },
    source: sources?.[index] ?? null,
  }));
  return { lastRound: roundCount, ...grading, rows, lacksSources: !sources };
}

/**
 * Replace what is stored, or only delete it. If the students' code doesn't fit, the grades are kept without it.
 * @param {?Grading} grading
 */
export function replaceGrading(grading) {
  session.write(GRADES_KEY, null);
  session.write(SOURCES_KEY, null);
  if (grading) session.write(SOURCES_KEY, JSON.stringify(grading.rows.map((row) => row.source)));
}

/**
 * Store the grades, and return whether that worked.
 * @param {Grading} grading
 */
export function saveGrades(grading) {
  const text = JSON.stringify(grading, (key, value) => (key === "source" ? undefined : value));
  if (session.write(GRADES_KEY, text)) return true;
  session.write(SOURCES_KEY, null); // This makes room.
  return session.write(GRADES_KEY, text);
}
