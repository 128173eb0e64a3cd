// @ts-check
// The rules for the code that passed a task, which is a round of Build it or an exercise. passes.js applies them.
//
// Each pass is a file of its own, named "passed/TASK/LEARNER/TIME.py". Passes therefore never overwrite each other,
// whether they come from the server, from an import or from another learner on this browser. "TIME-0" marks a copy of
// our own code, because only a check can recognize one, and a pass has nothing but its name and its text.

/** @typedef {import("./versions.js").CodeFile} CodeFile */
/**
 * @typedef {object} Pass
 * @property {string} name
 * @property {string} task
 * @property {string} learner
 * @property {number} atMs When it passed, or 0 if that isn't known.
 * @property {string} text
 * @property {boolean} isOwn Whether it's known to be this page's learner's.
 * @property {boolean} isPublished Whether it's a copy of one of our starters or solutions.
 */
/**
 * @typedef {object} Task
 * @property {string} slug
 * @property {[slug: string, label: string][]} labels All tasks of its editor, in order.
 */

export const PASS_PREFIX = "passed/";
const UNKNOWN_LEARNER = "unknown"; // The server hadn't created the learner yet.
const PUBLISHED_SUFFIX = "-0"; // The server's IDs have only digits and hyphens.

/** @param {string} name */
export const isPassName = (name) => name.startsWith(PASS_PREFIX);

/** @type {(atMs: number, isPublished: boolean) => string} */
export const makePassId = (atMs, isPublished) => `${atMs}${isPublished ? PUBLISHED_SUFFIX : ""}`;

/** @type {(task: string, learner: ?string, id: string) => string} */
export const namePass = (task, learner, id) => `${PASS_PREFIX}${task}/${learner ?? UNKNOWN_LEARNER}/${id}.py`;

/**
 * Return the passes in a file. It has more than one if an import had different text under the same name.
 * @param {CodeFile} file
 * @returns {Pass[]}
 */
function readPasses({ name, text, earlier }) {
  const [, task, learner, id = ""] = name.replace(/\.py$/, "").split("/");
  const isPublished = id.endsWith(PUBLISHED_SUFFIX);
  const atMs = new Date(Number(id.replace(PUBLISHED_SUFFIX, ""))).getTime() || 0;
  const texts = [text, ...earlier.map((version) => version.text)].filter((each) => each !== null);
  return texts.map((each) => ({ name, task, learner, atMs, text: each, isOwn: false, isPublished }));
}

/**
 * Combine this browser's passes with those that the server has for `learner`, newest first.
 * @param {CodeFile[]} stored
 * @param {CodeFile[]} saved
 * @param {?string} learner
 * @param {(text: string) => boolean} isEarlierDraft
 * @returns {Pass[]}
 */
export function combinePasses(stored, saved, learner, isEarlierDraft) {
  const onServer = saved.flatMap(readPasses).map((pass) => ({ ...pass, isOwn: true }));
  const here = stored.flatMap(readPasses).map((pass) => {
    // A pass that was made before its learner existed has another name on the server.
    const isSaved = onServer.some(({ task, atMs }) => task === pass.task && atMs === pass.atMs);
    return { ...pass, isOwn: isSaved || pass.learner === learner };
  });
  // The server may not yet have received the pass that replaced its own.
  const isReplaced = (/** @type {Pass} */ { task, atMs, text }) =>
    here.some((pass) => pass.isOwn && pass.task === task && pass.atMs > atMs) && isEarlierDraft(text);
  return [...here, ...onServer.filter((pass) => !isReplaced(pass))].sort((a, b) => b.atMs - a.atMs);
}

/**
 * Return how many of its editor's tasks a pass is worth. That is its round's number, or 0 if it's another editor's.
 * @param {Pass} pass
 * @param {Task} task
 */
export const worth = (pass, { labels }) => labels.findIndex(([slug]) => slug === pass.task) + 1;

/**
 * Return a task's place among its editor's tasks, from 1.
 * @param {Task} task
 */
export const findNumber = ({ slug, labels }) => labels.findIndex(([each]) => each === slug) + 1;

/**
 * Return whether a pass counts for a task. A later round has all of the faults of an earlier one.
 * @param {Pass} pass
 * @param {Task} task
 */
export const serves = (pass, task) => worth(pass, task) >= findNumber(task);

/**
 * Return each text's best pass, best first. The first of the `scores` that differs decides, and then the given order.
 * @param {Pass[]} passes
 * @param {(pass: Pass) => (number | boolean)[]} scores
 */
function rank(passes, scores) {
  /** @type {(a: Pass, b: Pass) => number} */
  const compare = (a, b) =>
    scores(b)
      .map((score, index) => Number(score) - Number(scores(a)[index]))
      .find(Boolean) ?? 0;
  return [...passes]
    .sort(compare)
    .filter((pass, index, all) => all.findIndex(({ text }) => text === pass.text) === index);
}

/**
 * Return the passes that a task offers to restore: this learner's first, and each learner's code before copies of ours.
 * A learner who has none for this task gets those of their next task that has any.
 * @param {Pass[]} passes
 * @param {Task} task
 */
export function choosePasses(passes, task) {
  /** @type {(a: Pass, b: Pass) => boolean} */
  const haveOneLearner = (a, b) => (a.isOwn || b.isOwn ? a.isOwn === b.isOwn : a.learner === b.learner);
  /** @type {(a: Pass, b: Pass) => boolean} */
  const hides = (a, b) => haveOneLearner(a, b) && worth(a, task) < worth(b, task) && (b.isPublished || !a.isPublished);
  const serving = passes.filter((pass) => serves(pass, task));
  const nearest = serving.filter((pass) => !serving.some((other) => hides(other, pass)));
  return rank(nearest, (pass) => [pass.isOwn, !pass.isPublished]);
}

/**
 * Return the passes that a new one replaces, which are only its learner's. Returns null if it must not be kept,
 * because it's our code and the task already offers the learner's.
 * @param {boolean} isPublished
 * @param {Pass[]} passes
 * @param {Task} task
 */
export function findReplaced(isPublished, passes, task) {
  const own = passes.filter(({ isOwn }) => isOwn);
  if (isPublished && own.some((pass) => serves(pass, task) && !pass.isPublished)) return null;
  return own.filter((pass) => pass.task === task.slug);
}

/**
 * Return the passes that Download asks about, best first. There are none if the editor has the best, and no other is
 * worth more. The best is the learner's own, of their furthest round. But a copy of our code gets no mark without the
 * instructor, so it comes after code of theirs that has passed the open round, or as many rounds as the copy has.
 * @param {string} text The editor's.
 * @param {number} textWorth How many rounds it's known to pass.
 * @param {Pass[]} passes
 * @param {Task} task
 */
export function chooseDownloads(text, textWorth, passes, task) {
  const ranked = rank(
    passes.filter((pass) => worth(pass, task) > 0),
    (pass) => [pass.isOwn, Math.min(worth(pass, task), findNumber(task)), !pass.isPublished, worth(pass, task)],
  );
  const isBest = ranked[0]?.text === text;
  return isBest && ranked.every((pass) => worth(pass, task) <= textWorth) ? [] : ranked;
}
