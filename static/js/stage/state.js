// @ts-check
// Everything that the stage remembers. Only a rule (rules.js, scene-rules.js) can change it.
// Rules never look inside an element. They only store and compare them, so a test can use strings instead.

const INITIAL = {
  // Loading
  /** Counts the calls of `go`, and cancellations. Only the latest turn may change the stage. */
  turn: 0,
  /** @type {?URL} */
  loadingUrl: null,
  /** @type {Press[]} The presses that are waiting for the stage to load, oldest first. */
  presses: [],
  /** @type {?URL} The URL that has just arrived, while the presses that waited for it take their turns. */
  arrivedUrl: null,

  // History
  /** @type {?URL} The run on the stage, as the address bar should show it. */
  shownUrl: null,
  /** @type {?string} The key of the current history entry. If it's null, the next change replaces that entry. */
  shownEntry: null,
  /** @type {?number} The last turn that began before the reader went back to a link in the text. */
  turnBeforeBack: null,

  // Input
  /** @type {?Click} The learner's last control, unless they have since scrolled, typed, gone back or clicked elsewhere. */
  lastClick: null,
  /** Whether the focus is where a click or a tap left it, as opposed to Tab. */
  isFocusFromPointer: false,
  /** Whether the run is playing or paused, as opposed to not started, finished or stopped at a question. */
  isInProgress: false,

  /** @type {?Stream} The stream that was opened last. */
  stream: null,

  // A chapter's scenes. On other pages, `scene` stays null.
  /** @type {?HTMLElement} The scene that has the stage. It changes only when the new scene's run has arrived. */
  scene: null,
  /** @type {?HTMLElement} The scene that the reader last asked for. Its run may be loading, or have failed to. */
  wantedScene: null,
  /** @type {?{ scene: HTMLElement, isSideBySide: boolean }} The scene being read, and the layout it was measured in. */
  place: null,
  /** @type {?HTMLElement} The scene that was at the reading line when scrolling last stopped. */
  lastAtLine: null,
  /** @type {?HTMLElement} On a narrow screen, the furthest scene that the reader has scrolled to past the stage. */
  readAhead: null,
  /** @type {string | undefined} The scenario and settings of the run on the stage. */
  run: undefined,
  /** @type {?{ scene: HTMLElement, isOnPicture: boolean }} Where the learner last acted: on a picture or in text. */
  touched: null,
  /** @type {?Change} What caused the change in progress. It's read beforehand, because the change may remove it. */
  change: null,
  /** Whether a run was playing after the previous change. */
  wasPlaying: false,
  /** @type {?HTMLElement} The link that "Back to the text" returns to. */
  textLink: null,
  /** @type {?Tap} Where and when "Back to the text" was last pressed. */
  backTap: null,

  // A chapter's results
  /** @type {Answer[]} The answers whose verdicts are waiting for their runs to stop. */
  answers: [],
  /** @type {string | undefined} The feedback on the current scene's goals. */
  feedback: undefined,
  /** @type {Set<string>} The runs that the learner has played, stepped through or picked on this page. */
  pressedRuns: new Set(),
  /** @type {Set<string>} The runs that they have picked. */
  pickedRuns: new Set(),
  /** @type {Set<string>} The goals that any other run has checked off, which may be someone else's work. */
  givenGoals: new Set(),
  /** Whether a narrow screen has yet to show the verdict on a puzzle. */
  owesVerdict: false,
};

/**
 * @typedef {Readonly<typeof INITIAL>} State
 * @typedef {object} Press Only input.js looks inside one.
 * @typedef {{ left: number, right: number, top: number, bottom: number }} Box
 * @typedef {{ control: HTMLElement, box: Box, repeat?: Press }} Click `repeat` is what a double-click does.
 * @typedef {{ x: number, y: number, atMs: number }} Tap
 * @typedef {{ element: HTMLElement, scene: HTMLElement }} Answer
 *
 * @typedef {object} Stream
 * @property {HTMLElement} element
 * @property {?object} connection htmx's connection, once the server has answered
 * @property {number} silences How many times it has gone silent since its last step
 *
 * @typedef {object} Change
 * @property {boolean} isPress Whether a control caused it, as opposed to scrolling, a stream or the browser's history
 * @property {boolean} picksRun
 * @property {?HTMLElement} sourceScene The scene of the control that caused it
 * @property {?HTMLElement} focusedStillScene The scene whose still frame had the focus
 * @property {?HTMLElement} textLink The control, if it's a link in the text that needs a way back
 * @property {boolean} isBesideStage
 * @property {boolean} isOtherTextControl
 * @property {boolean} skipsQuestion
 * @property {boolean} showsRun
 */

/**
 * The effects that rules can ask for, by the module that performs them. Each module declares its functions as
 * `Performers` of its own effects, so that a missing one is a type error.
 * @typedef {"send" | "resendIfStalled" | "showBusy" | "load" | "clearPressed" | "showStep"} NavigationEffect
 * @typedef {"pushEntry" | "replaceEntry" | "restoreUrl" | "addEntryAfterLink" | "goBack"} HistoryEffect
 * @typedef {"follow"} InputEffect
 * @typedef {"watchStream" | "reportLostStream" | "reconnect" | "requestAgain"} StreamEffect
 * @typedef {"loadScene" | "moveStage" | "focusStage" | "restorePlace" | "scrollToScene" | "scrollToRun"
 *   | "continueTo" | "recede" | "markScene" | "showBackButton" | "returnToLink"
 *   | "reportPlace"} ScenesEffect
 * @typedef {"openExplanation" | "revealQuestion" | "giveVerdict" | "reportVerdict"} QuestionsEffect
 * @typedef {"markGoals" | "updateFeedback" | "finishAttempt"} GoalsEffect
 * @typedef {"revealRun" | "revealCode" | "revealPuzzleVerdict" | "pauseOnLastFrame" | "repeatPuzzleVerdict"
 *   | "reportPuzzleVerdict"} FixItEffect
 * @typedef {"dispatch" | NavigationEffect | HistoryEffect | InputEffect | StreamEffect | ScenesEffect
 *   | QuestionsEffect | GoalsEffect | FixItEffect} EffectName
 *
 * @typedef {[name: EffectName, ...args: unknown[]] | false} Effect A falsy effect is skipped.
 * @typedef {Partial<State> & { effects?: Effect[] }} Update The fields that change, and what to do then, in order.
 */

/**
 * @template {EffectName} Name
 * @typedef {Record<Name, Function>} Performers
 */

/** Return a new state, with the functions that read and change it. */
export function createStore() {
  /** @type {State} */
  let state = Object.freeze(INITIAL);
  /** @type {Partial<Performers<EffectName>>} */
  const performers = { dispatch };

  /**
   * Apply a rule to the facts of an event, and then perform its effects. An effect may dispatch another rule.
   * @template Facts
   * @param {(state: State, facts: Facts) => Update} rule
   * @param {NoInfer<Facts>} [facts]
   */
  function dispatch(rule, facts) {
    const { effects = [], ...changes } = rule(state, facts);
    state = Object.freeze({ ...state, ...changes });
    for (const effect of effects) {
      if (effect) performers[effect[0]](...effect.slice(1));
    }
  }

  /** @param {typeof performers} effects The functions that perform some effects, by name. */
  function perform(effects) {
    Object.assign(performers, effects);
  }

  return { getState: () => state, dispatch, perform };
}

export const { getState, dispatch, perform } = createStore();
