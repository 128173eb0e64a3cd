// @ts-check
// The rules for the code that passed a task, which is a round of Build it or an exercise. passes.js applies them.
//
// Each pass is a file of its own, named "passed/TASK/LEARNER/TIME.py". Passes therefore never overwrite each other,
// whether they come from the server, from an import or from another learner on this browser.

/** @typedef {import("./versions.js").CodeFile} CodeFile */
/**
 * @typedef {object} Pass
 * @property {string} name
 * @property {string} task
 * @property {string} learner
 * @property {number} atMs When it passed, or 0 if that isn't known.
 * @property {string} text
 * @property {boolean} isOwn Whether it's known to be this page's learner's.
 */
/**
 * @typedef {object} Task
 * @property {string} slug
 * @property {[slug: string, label: string][]} labels All tasks of its editor, in order.
 * @property {string[]} ourTexts Our starters and solutions.
 */

export const PASS_PREFIX = "passed/";
const UNKNOWN_LEARNER = "unknown"; // The server hadn't created the learner yet.

/** @param {string} name */
export const isPassName = (name) => name.startsWith(PASS_PREFIX);

/** @type {(task: string, learner: ?string, atMs: number) => string} */
export const namePass = (task, learner, atMs) => `${PASS_PREFIX}${task}/${learner ?? UNKNOWN_LEARNER}/${atMs}.py`;

/**
 * Return the passes in a file. It has more than one if an import had different text under the same name.
 * @param {CodeFile} file
 * @returns {Pass[]}
 */
function readPasses({ name, text, earlier }) {
  const [, task, learner, time] = name.replace(/\.py$/, "").split("/");
  const atMs = new Date(Number(time)).getTime() || 0;
  const texts = [text, ...earlier.map((version) => version.text)].filter((each) => each !== null);
  return texts.map((each) => ({ name, task, learner, atMs, text: each, isOwn: false }));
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
 * Return whether a text is one of our starters or solutions. Copying it from a page can change its white space.
 * @param {string} text
 * @param {Task} task
 */
export function isOurs(text, { ourTexts }) {
  const squeeze = (/** @type {string} */ code) => code.replace(/\s/g, "");
  return ourTexts.map(squeeze).includes(squeeze(text));
}

/**
 * Return how many tasks after this one a pass was made. It's negative if the pass doesn't count for this task.
 * @param {Pass} pass
 * @param {Task} task
 */
export function distance(pass, { slug, labels }) {
  const slugs = labels.map(([each]) => each);
  return slugs.indexOf(pass.task) - slugs.indexOf(slug);
}

/**
 * Return the passes that a task offers, each text once: this learner's first, and copies of our code last.
 * A learner who has none for this task gets those of their next task that has any, since that has all of its faults.
 * @param {Pass[]} passes
 * @param {Task} task
 */
export function choosePasses(passes, task) {
  /** @type {(a: Pass, b: Pass) => boolean} */
  const haveOneLearner = (a, b) => (a.isOwn || b.isOwn ? a.isOwn === b.isOwn : a.learner === b.learner);
  const serving = passes.filter((pass) => distance(pass, task) >= 0);
  const isNearest = (/** @type {Pass} */ pass) =>
    !serving.some((other) => haveOneLearner(pass, other) && distance(other, task) < distance(pass, task));
  const offered = serving
    .filter(isNearest)
    .sort((a, b) => Number(b.isOwn) - Number(a.isOwn))
    .filter((pass, index, all) => all.findIndex(({ text }) => text === pass.text) === index);
  const ours = offered.filter(({ text }) => isOurs(text, task));
  return [...offered.filter((pass) => !ours.includes(pass)), ...ours];
}

/**
 * Return the passes that a new one replaces, which are only its learner's. Returns null if it must not be kept,
 * because it's our code and the task already offers the learner's.
 * @param {string} text
 * @param {Pass[]} passes
 * @param {Task} task
 */
export function findReplaced(text, passes, task) {
  const own = passes.filter(({ isOwn }) => isOwn);
  if (isOurs(text, task) && choosePasses(own, task).some((pass) => !isOurs(pass.text, task))) return null;
  return own.filter((pass) => pass.task === task.slug);
}

/**
 * Return what Download does first: "ask" which code to download, "warn" that the tick isn't for the editor's text, or
 * "nothing".
 * @param {string} text The editor's.
 * @param {Pass[]} offered What `choosePasses` returns.
 * @param {boolean} isTicked
 */
export function planDownload(text, offered, isTicked) {
  if (offered.some((pass) => pass.text !== text)) return "ask";
  return isTicked && offered.length === 0 ? "warn" : "nothing";
}

/**
 * Return the learner's pass of their furthest task, unless it's this text.
 * @param {string} text
 * @param {Pass[]} passes
 * @param {Task} task
 */
export function findBetterPass(text, passes, { labels }) {
  const best = labels.map(([slug]) => passes.find((pass) => pass.isOwn && pass.task === slug)).findLast(Boolean);
  return best?.text === text ? undefined : best;
}
