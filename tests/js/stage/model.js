// A stage without a browser. It has the real state and rules, records their effects, and has a network that answers
// only when a test says so. Scenes and controls are strings.

import * as rules from "../../../static/js/stage/rules.js";
import * as sceneRules from "../../../static/js/stage/scene-rules.js";
import { createStore } from "../../../static/js/stage/state.js";

export const url = (path) => new URL(path, "http://lab.test");
export const BOX = { left: 0, right: 10, top: 0, bottom: 10 };

/** The effects that only change the page, and so need nothing from the model but a record. */
const RECORDED = `send resendIfStalled showBusy clearPressed pushEntry replaceEntry restoreUrl addEntryAfterLink goBack
  moveStage focusStage restorePlace scrollToScene scrollToRun continueTo recede markScene showBackButton
  returnToLink reportPlace openExplanation revealQuestion giveVerdict reportVerdict markGoals updateFeedback finishAttempt revealRun
  revealCode revealPuzzleVerdict pauseOnLastFrame repeatPuzzleVerdict reportPuzzleVerdict
  watchStream reportLostStream reconnect requestAgain`.split(/\s+/);

/** In a chapter, a URL's path names its scene, as in "/a?step=2". `play` makes a run play, and `ops` is its session. */
export class Stage {
  effects = [];
  /** The calls of `go` that have had no answer yet. */
  pending = [];

  constructor({ isChapter = false, isSideBySide = true, isFramed = false, isDemo = false } = {}) {
    const { getState, dispatch, perform } = createStore();
    Object.assign(this, { getState, dispatch, isChapter, isSideBySide, isFramed, isDemo, shown: url("/a") });
    const performers = {
      ...Object.fromEntries(RECORDED.map((name) => [name, () => {}])),
      load: (to) => this.go(to),
      loadScene: (scene) => this.go(`/${scene}`, { replace: true, quiet: true }),
      follow: ({ to, source }) => to && this.go(to, { source }),
      showStep: (detail) => this.#showStep(detail),
    };
    for (const [name, performer] of Object.entries(performers)) {
      perform({
        [name]: (...args) => {
          this.effects.push({ name, args, state: getState() });
          performer(...args);
        },
      });
    }
    dispatch(rules.open, { url: this.shown, isPlaying: false });
    if (isChapter)
      dispatch(sceneRules.open, { scene: "a", run: "/a", isPlaying: false, place: { scene: "a", isSideBySide } });
    this.effects = [];
  }

  get state() {
    return this.getState();
  }

  get isPlaying() {
    return this.shown.searchParams.has("play") && !this.state.loadingUrl;
  }

  /** Return the first argument of each effect with this name so far. */
  did(name) {
    return this.effects.filter((effect) => effect.name === name).map(({ args }) => args[0]);
  }

  go(to, options = {}) {
    const before = this.state.turn;
    this.dispatch(rules.request, url(to));
    if (this.state.turn !== before) this.pending.push({ to: url(to), turn: this.state.turn, ...options });
  }

  /** Press a link that leads `to` a URL, or with null, one that will be gone when its turn comes. */
  press(to, source = null, isSelected = false) {
    const press = { to, source };
    this.dispatch(rules.pressLink, { press, control: source?.control ?? to, box: BOX, isSelected });
    return press;
  }

  answer(index = 0, { fails = false } = {}) {
    const [{ to, turn, ...options }] = this.pending.splice(index, 1);
    const hasArrived = !fails && turn === this.state.turn;
    if (hasArrived) this.show(to, { ...options, isResponse: true });
    this.dispatch(rules.finish, { turn, hasArrived });
  }

  answerAll() {
    while (this.pending.length) this.answer();
  }

  /** Change the stage, as a response or a streamed step does. */
  show(to, { source = null, ...options } = {}) {
    const { isSideBySide, isFramed, isDemo } = this;
    this.dispatch(rules.beforeChange, { staysInRun: Boolean(source?.staysInRun) });
    if (this.isChapter) this.dispatch(sceneRules.beforeChange, { source, isSideBySide });
    this.shown = url(to);
    const query = this.shown.searchParams;
    this.dispatch(rules.afterChange, {
      url: this.shown,
      session: query.get("ops") ?? undefined,
      isPlaying: query.has("play"),
      canResume: query.get("step") !== "last",
      isFramed,
      isDemo,
      ...options,
    });
  }

  #showStep(detail) {
    if (!this.isChapter) return;
    this.dispatch(sceneRules.afterChange, {
      ...detail,
      scene: this.shown.pathname.slice(1),
      run: this.shown.pathname + (this.shown.searchParams.get("crash") ?? ""),
      isPlaying: this.shown.searchParams.has("play"),
      isSideBySide: this.isSideBySide,
    });
  }

  traverse(to, { hasLink = false } = {}) {
    this.dispatch(rules.traverse, { url: url(to), hasLink, isInteractive: this.shown.searchParams.has("ops") });
  }

  scrollTo(scene, { isWantedInView = true } = {}) {
    this.dispatch(sceneRules.notePlace, { scene, isSideBySide: this.isSideBySide });
    this.dispatch(sceneRules.readOn, ["a", "b", "c"]);
    this.dispatch(sceneRules.settle, { isWantedInView });
  }

  pressTextLink(scene, control = `link in ${scene}`) {
    this.dispatch(sceneRules.clickControl, scene);
    return this.press(`/${scene}?step=3`, { control, scene, isInText: true, isTextLink: true, leadsToRun: true });
  }

  playAnswer(scene, element = `answer in ${scene}`) {
    const { isPlaying, isSideBySide } = this;
    this.dispatch(sceneRules.playAnswer, { answer: { element, scene }, isLatestInput: true, isPlaying, isSideBySide });
  }
}
