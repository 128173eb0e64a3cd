// @ts-check
// The rules of a chapter: which scene has the stage, when the page may scroll, and when a result is given.
// They work like those in rules.js. "Side by side" is the layout of a wide screen, with the stage beside the text.

import { cancel, hasGoneBackToText } from "./rules.js";

/** @import { Answer, Effect, State, Tap, Update } from "./state.js" */

const SECOND_TAP_MS = 800;
const SECOND_TAP_PX = 48;

/** @type {(state: State, page: { scene: HTMLElement, run: string, isPlaying: boolean, place: State["place"], feedback?: string }) => Update} */
export function open(_state, { scene, run, isPlaying, place, feedback }) {
  return {
    scene,
    wantedScene: scene,
    run,
    wasPlaying: isPlaying,
    touched: { scene, isOnPicture: true },
    place,
    feedback,
    effects: [["markGoals"]],
  };
}

// Following the reader

/** @type {(state: State, scene: HTMLElement) => Update} */
function enter(state, scene) {
  const { effects = [], ...cancelled } = scene === state.wantedScene ? {} : cancel(state);
  return { ...cancelled, wantedScene: scene, effects: [...effects, ["loadScene", scene]] };
}

/**
 * A resize keeps the run, whichever scene it brings to the reading line. But the stage stays behind on a narrow screen,
 * so it has to catch up with `widenedAt`, the scene that was being read when the layout became side by side.
 * @type {(state: State, facts: { atLine: HTMLElement, widenedAt: ?HTMLElement }) => Update}
 */
export function afterResize(state, { atLine, widenedAt }) {
  if (widenedAt && widenedAt !== state.wantedScene) return { ...enter(state, widenedAt), lastAtLine: atLine };
  return { lastAtLine: atLine, effects: [["recede", true]] };
}

/** @type {(state: State, place: State["place"]) => Update} */
export const notePlace = (_state, place) => ({ place });

/**
 * The reader didn't scroll to the scene that is at the reading line, so the stage mustn't follow them there.
 * @type {(state: State, scene: HTMLElement) => Update}
 */
export const acceptLine = (_state, scene) => ({ lastAtLine: scene });

/**
 * Scrolling has stopped. A click can move the stage to a scene that isn't at the reading line. The stage stays there
 * until the reader scrolls to another scene, or that scene's text leaves the screen.
 * @type {(state: State, facts: { isWantedInView: boolean }) => Update}
 */
export function settle(state, { isWantedInView }) {
  const { scene: lastAtLine, isSideBySide } = state.place;
  if (!isSideBySide) return { lastAtLine };
  const hasMovedOn = lastAtLine !== state.lastAtLine || !isWantedInView;
  if (hasMovedOn && lastAtLine !== state.wantedScene) return { ...enter(state, lastAtLine), lastAtLine };
  const hasFailedToLoad = state.wantedScene !== state.scene && !state.loadingUrl;
  if (hasFailedToLoad) return { ...enter(state, state.wantedScene), lastAtLine };
  return { lastAtLine, effects: [["recede", true]] };
}

/**
 * Scrolling has stopped on a narrow screen, where the stage stays behind, so the saved place moves on without it.
 * It never moves back for a scroll, because that is also the way to the header.
 * @type {(state: State, scenes: HTMLElement[]) => Update}
 */
export function readOn({ place, scene, readAhead, lastAtLine, lastClick }, scenes) {
  const isLater = scenes.indexOf(place.scene) > scenes.indexOf(readAhead ?? scene);
  const isHoldingStill = lastClick && place.scene === lastAtLine; // The page scrolls by itself after a press.
  if (place.isSideBySide || !isLater || isHoldingStill) return {};
  return { readAhead: place.scene, effects: [["reportPlace"]] };
}

/**
 * A reload or Back has reopened the page, whose address is still that of the stage.
 * @type {(state: State, readAhead: HTMLElement | undefined) => Update}
 */
export const reopen = (_state, readAhead) => (readAhead ? { readAhead, effects: [["reportPlace"]] } : {});

/** @type {(state: State, click: { scene: HTMLElement, isSideBySide: boolean }) => Update} */
export function clickText(state, { scene, isSideBySide }) {
  return isSideBySide && scene !== state.scene ? enter(state, scene) : {};
}

/**
 * The control loads a run of its own.
 * @type {(state: State, scene: HTMLElement) => Update}
 */
export const clickControl = (_state, scene) => ({ wantedScene: scene });

/** @type {(state: State, next: { passage: HTMLElement, isScene: boolean }) => Update} */
export function clickContinue(state, { passage, isScene }) {
  const { effects = [], ...entered } = isScene && passage !== state.wantedScene ? enter(state, passage) : {};
  return { ...entered, effects: [["continueTo", passage], ...effects] };
}

/** @type {(state: State, touched: Partial<State["touched"]>) => Update} */
export const touch = (state, touched) => ({ touched: { ...state.touched, ...touched } });

// Changes of the stage

/**
 * The control that caused a change. A streamed step has none.
 * @typedef {object} Source
 * @property {HTMLElement} control
 * @property {?HTMLElement} scene
 * @property {boolean} isInText
 * @property {boolean} isTextLink
 * @property {boolean} leadsToRun Whether its only purpose is to show a run, which on a narrow screen is below it
 * @property {boolean} skipsQuestion
 * @property {boolean} picksRun Whether it chooses a run, even the one on the stage, as opposed to a step or a tab
 */

/** @type {(state: State, facts: { source: ?Source, focusedStillScene: ?HTMLElement, isSideBySide: boolean }) => Update} */
export function beforeChange(state, { source, focusedStillScene, isSideBySide }) {
  const { control, scene, isInText, isTextLink, leadsToRun, skipsQuestion, picksRun } = source ?? {};
  const needsWayBack = isTextLink && !isSideBySide;
  return {
    touched: scene && !hasGoneBackToText(state) ? { scene, isOnPicture: !isInText } : state.touched,
    shownEntry: needsWayBack ? null : state.shownEntry, // The link gets its own entry when the layout has settled.
    change: {
      isPress: Boolean(control),
      picksRun,
      sourceScene: scene,
      focusedStillScene,
      textLink: needsWayBack ? control : null,
      isBesideStage: isInText && isSideBySide,
      isOtherTextControl: isInText && control !== state.textLink,
      skipsQuestion,
      showsRun: leadsToRun && !isSideBySide && control === state.lastClick?.control,
    },
  };
}

/**
 * @typedef {object} Shown
 * @property {HTMLElement} scene The scene of the run that is now on the stage
 * @property {string} run
 * @property {string} [feedback] The feedback on that scene's goals
 * @property {boolean} quiet
 * @property {boolean} isNewEntry
 * @property {boolean} isPlaying
 * @property {boolean} isAtQuestion
 * @property {boolean} isSideBySide
 */

/**
 * The order of these effects matters: the layout changes, then the page scrolls, and then results are measured.
 * @type {(state: State, shown: Shown) => Update}
 */
export function afterChange(state, shown) {
  const { scene, run, feedback, quiet, isNewEntry, isPlaying, isAtQuestion, isSideBySide } = shown;
  const { change } = state;
  const isNewScene = scene !== state.scene;
  // The learner may have chosen this run from outside its scene, such as in "Other runs" or the browser's history.
  const isFromElsewhere = isNewScene && !quiet && scene !== change.sourceScene;
  const wantedScene = isFromElsewhere ? scene : state.wantedScene;

  // The way back ends when the reader moves on to another scene, a by-hand action, an answer or a crash point.
  const hasMovedOn = isNewScene || isNewEntry || change.isOtherTextControl;
  const keptLink = hasMovedOn ? null : state.textLink;
  const leavesText = change.textLink && (isFromElsewhere || change.showsRun);
  const offersWayBack = leavesText && change.textLink !== keptLink; // A second click needs no second entry.

  const isNewRun = isNewScene || run !== state.run;
  const readAhead = isNewRun || change.isPress ? null : state.readAhead;

  const { answers, effects: verdicts } = giveVerdicts({ ...state, scene, wantedScene }, isPlaying);
  return {
    scene,
    wantedScene,
    run,
    readAhead,
    ...notePress(state, shown),
    feedback,
    answers,
    wasPlaying: isPlaying,
    textLink: offersWayBack ? change.textLink : keptLink,
    backTap: offersWayBack ? null : state.backTap,
    effects: [
      isNewScene && state.wasPlaying && ["finishAttempt", state.scene],
      isNewScene && ["moveStage", scene],
      scene === change.focusedStillScene && ["focusStage"], // The stage has replaced that still frame.
      change.skipsQuestion && ["openExplanation"],
      hasMovedOn && ["showBackButton", false],
      ["markGoals"],
      ["restorePlace"],
      // The entry comes before the scrolling, so that the browser saves the link's place.
      offersWayBack && ["addEntryAfterLink", change.textLink],
      offersWayBack && ["showBackButton", true],
      isFromElsewhere && !change.isBesideStage && ["scrollToScene"],
      !isFromElsewhere && change.showsRun && ["scrollToRun"],
      ["recede", quiet],
      ["markScene"],
      (isNewRun || readAhead !== state.readAhead) && ["reportPlace"],
      ["updateFeedback", { quiet, isNew: !quiet && feedback !== state.feedback }],
      ...verdicts,
      state.wasPlaying && isSideBySide && isAtQuestion && ["revealQuestion"],
    ],
  };
}

// Back to the text

/** @type {(state: State, tap: Tap) => Update} */
export function clickBack(state, tap) {
  // Going back takes a moment, and a second press could leave the chapter.
  return state.textLink ? { textLink: null, backTap: tap, effects: [["goBack"]] } : {};
}

/**
 * Return whether a tap was meant for "Back to the text", although the header's link may be there by then.
 * A finger is often slower and less exact than what the browser counts as a double-click.
 * @type {(state: State, tap: Tap) => boolean}
 */
export function isSecondTap({ backTap }, { x, y, atMs }) {
  if (!backTap || atMs - backTap.atMs > SECOND_TAP_MS) return false;
  return Math.hypot(x - backTap.x, y - backTap.y) <= SECOND_TAP_PX;
}

// Goals

/**
 * A press that leaves a run playing, such as on a tab, has no part in where that run gets to.
 * @type {(state: State, shown: Shown) => Update}
 */
function notePress(state, { scene, run, isPlaying }) {
  const { change, pressedRuns, pickedRuns } = state;
  const isSameRun = run === state.run;
  const isPicked = change.picksRun || (!isSameRun && scene === state.scene);
  if (!change.isPress || (!isPicked && isSameRun && state.wasPlaying && isPlaying)) return {};
  return {
    pressedRuns: new Set(pressedRuns).add(run),
    pickedRuns: isPicked ? new Set(pickedRuns).add(run) : pickedRuns,
  };
}

/**
 * @typedef {object} Ticks
 * @property {string} run
 * @property {string[]} reached The goals that are checked off, by the run or by a crash point that was tried before
 * @property {string[]} reachedByRun
 */

/**
 * A link, its own playback and the browser's history all check off goals without a press.
 * @type {(state: State, ticks: Ticks) => Update}
 */
export function noteTicks({ pressedRuns, givenGoals }, { run, reached }) {
  return pressedRuns.has(run) ? {} : { givenGoals: new Set([...givenGoals, ...reached]) };
}

/**
 * Return the goals that are the learner's own work: those that a press has checked off, and those that a run of their
 * own choosing reaches.
 * @type {(state: State, ticks: Ticks) => string[]}
 */
export function listEarned({ givenGoals, pickedRuns }, { run, reached, reachedByRun }) {
  return reached.filter((id) => !givenGoals.has(id) || (pickedRuns.has(run) && reachedByRun.includes(id)));
}

// Questions

/**
 * Give each verdict that is waiting, unless its own run is still playing.
 * @type {(state: State, isPlaying: boolean) => Update}
 */
function giveVerdicts(state, isPlaying) {
  const answers = state.answers.filter(({ scene }) => isPlaying && scene === state.scene);
  const due = state.answers.filter((answer) => !answers.includes(answer));
  /** @type {(answer: Answer) => Effect} */
  const give = ({ element, scene }) => [scene === state.wantedScene ? "giveVerdict" : "reportVerdict", element];
  return { answers, effects: due.map(give) };
}

/**
 * An answer's run has arrived, or has failed to, or wasn't loaded because the reader had moved on.
 * @type {(state: State, facts: { answer: Answer, isLatestInput: boolean, isPlaying: boolean, isSideBySide: boolean }) => Update}
 */
export function playAnswer(state, { answer, isLatestInput, isPlaying, isSideBySide }) {
  const { answers, effects } = giveVerdicts({ ...state, answers: [...state.answers, answer] }, isPlaying);
  const showsRun = !isSideBySide && isLatestInput && answer.scene === state.scene;
  return { answers, effects: [showsRun && ["scrollToRun"], ...effects] };
}

// Puzzles. A narrow screen has no room for both the code and its run. It shows the run, and then returns to the code,
// unless the learner has done something else in the meantime. In that case, a message gives the verdict.

/** @type {(state: State, facts: { isCheck: boolean, isLatestInput: boolean, isPlaying: boolean, isSideBySide: boolean }) => Update} */
export function playPuzzle(_state, { isCheck, isLatestInput, isPlaying, isSideBySide }) {
  if (!isLatestInput) return { owesVerdict: !isSideBySide };
  if (isPlaying && !isSideBySide) return { owesVerdict: true, effects: [["revealRun"]] };
  return { owesVerdict: false, effects: [[isCheck ? "revealCode" : "revealPuzzleVerdict"]] };
}

/** @type {(state: State, facts: { scene: HTMLElement, verdict: ?HTMLElement, isPlaying: boolean }) => Update} */
export function afterPuzzleChange(state, { scene, verdict, isPlaying }) {
  // Without a verdict, the learner is already editing the code.
  if (!state.owesVerdict || !verdict) return { owesVerdict: false };
  if (scene !== state.scene) return { owesVerdict: false, effects: [["reportPuzzleVerdict", verdict]] };
  return { effects: [!isPlaying && ["pauseOnLastFrame", verdict]] };
}

/** @type {(state: State, facts: { verdict: HTMLElement, isWatching: boolean, isPlaying: boolean }) => Update} */
export function endPuzzlePause(state, { verdict, isWatching, isPlaying }) {
  if (!state.owesVerdict || isPlaying) return {};
  return { owesVerdict: false, effects: [isWatching ? ["revealCode"] : ["repeatPuzzleVerdict", verdict]] };
}
