import assert from "node:assert/strict";
import { test } from "node:test";
import * as rules from "../../../static/js/stage/scene-rules.js";
import { Stage } from "./model.js";

const laptop = () => new Stage({ isChapter: true });
const phone = () => new Stage({ isChapter: true, isSideBySide: false });

test("the stage follows the reader on a wide screen, once the scene's run has arrived", () => {
  const stage = laptop();
  stage.scrollTo("b");
  assert.deepEqual([stage.state.scene, stage.state.wantedScene], ["a", "b"]);
  stage.answer();
  assert.deepEqual([stage.did("moveStage"), stage.did("scrollToScene"), stage.did("pushEntry")], [["b"], [], []]);
});

test("scrolling on a narrow screen loads nothing", () => {
  const stage = phone();
  stage.scrollTo("b");
  assert.deepEqual(stage.pending, []);
});

test("on a narrow screen, the place stays ahead while a run plays, and returns to the stage for a press", () => {
  const stage = phone();
  for (const scene of ["c", "b"]) stage.scrollTo(scene);
  stage.show("/a?play=1&step=2");
  assert.equal(stage.state.readAhead, "c");
  stage.scrollTo("b");
  stage.press("/a?step=3", { control: "next" });
  stage.answer();
  stage.scrollTo("b"); // The page holds the pressed control still.
  assert.deepEqual([stage.state.readAhead, stage.did("reportPlace").length], [null, 2]);
});

const [NEXT, TAB, PICK] = [{ control: "next" }, { control: "tab" }, { control: "crash point", picksRun: true }];

/** Show each `[url, source]`, and return whether the goal is earned by then. The last step of any crash reaches it. */
function earns(...changes) {
  const stage = laptop();
  return changes.map(([to, source]) => {
    stage.show(to, { source });
    const reached = /crash.*last/.test(to) ? ["goal"] : [];
    const ticks = { scene: stage.state.scene, run: stage.state.run, reached, reachedByRun: reached };
    stage.dispatch(rules.noteTicks, ticks);
    return rules.listEarned(stage.state, ticks).length > 0;
  });
}

test("a goal that the browser's history checks off is earned by picking its run, but not by stepping", () => {
  const end = "/b?crash=1&step=last";
  assert.deepEqual(earns([end], [end, NEXT], ["/a"], [end, NEXT], [end, PICK]), [false, false, false, false, true]);
});

test("a run that plays by itself earns nothing for a click on a tab, but does for Play", () => {
  const [paused, playing, end] = ["/a?crash=1", "/a?crash=1&play=1", "/a?crash=1&step=last"];
  assert.deepEqual(earns([playing], [playing, TAB], [end]), [false, false, false]);
  assert.deepEqual(earns([paused], [playing, { control: "play" }], [playing, TAB], [end]), [false, false, false, true]);
});

test("a clicked scene keeps the stage until its text leaves the screen", () => {
  const stage = laptop();
  stage.scrollTo("a");
  stage.dispatch(rules.clickText, { scene: "b", isSideBySide: true });
  stage.answer();
  stage.scrollTo("a");
  assert.equal(stage.state.wantedScene, "b");
  stage.scrollTo("a", { isWantedInView: false });
  assert.equal(stage.state.wantedScene, "a");
});

test("a scene that failed to load is tried again, but not while it's loading", () => {
  const stage = laptop();
  stage.scrollTo("b");
  stage.scrollTo("b");
  assert.deepEqual(stage.did("loadScene"), ["b"]);
  stage.answer(0, { fails: true });
  stage.scrollTo("b");
  assert.deepEqual(stage.did("loadScene"), ["b", "b"]);
});

test("a resize keeps the run, even after a little more scrolling with another scene at the reading line", () => {
  const stage = laptop();
  stage.dispatch(rules.afterResize, { atLine: "b", widenedAt: null });
  stage.scrollTo("b");
  assert.deepEqual(stage.did("loadScene"), []);
});

test("widening loads the scene being read, unless it has the stage", () => {
  const stage = phone();
  for (const widenedAt of ["a", "b"]) stage.dispatch(rules.afterResize, { atLine: "c", widenedAt });
  assert.deepEqual(stage.did("loadScene"), ["b"]);
});

test("on a narrow screen, a link in the text gets one entry, before the page scrolls", () => {
  const stage = phone();
  for (let count = 0; count < 2; count++) {
    stage.pressTextLink("b");
    stage.answer();
  }
  const names = stage.effects.map(({ name }) => name).filter((name) => /^(add|push)Entry|ToRun/.test(name));
  assert.deepEqual(names, ["addEntryAfterLink", "scrollToRun", "scrollToRun"]);
});

test("two presses of the back button go back once, and a second tap near it is ignored for a moment", () => {
  const stage = phone();
  stage.pressTextLink("a");
  stage.answer();
  stage.dispatch(rules.clickBack, { x: 0, y: 0, atMs: 0 });
  stage.dispatch(rules.clickBack, { x: 0, y: 0, atMs: 10 });
  assert.equal(stage.did("goBack").length, 1);
  const isSecond = (x, atMs) => rules.isSecondTap(stage.state, { x, y: 0, atMs });
  assert.deepEqual([isSecond(40, 700), isSecond(60, 700), isSecond(40, 900)], [true, false, false]);
});

test("Back to a link keeps the run, and puts its URL in the address bar", () => {
  const stage = phone();
  stage.pressTextLink("b");
  stage.answer();
  stage.traverse("/a", { hasLink: true });
  assert.deepEqual([stage.did("load"), stage.did("restoreUrl")], [[], [stage.shown]]);
  assert.equal(stage.did("showBackButton").at(-1), false);
});

test("a verdict waits until its run stops", () => {
  const stage = laptop();
  stage.show("/a?play=1");
  stage.playAnswer("a");
  stage.show("/a?play=1&step=2");
  assert.deepEqual(stage.did("giveVerdict"), []);
  stage.show("/a?step=last");
  assert.deepEqual(stage.did("giveVerdict"), ["answer in a"]);
});

test("leaving a run that is playing reports its verdict, and finishes its attempt", () => {
  const stage = laptop();
  stage.show("/a?play=1");
  stage.playAnswer("a");
  stage.scrollTo("b");
  stage.answer();
  assert.deepEqual([stage.did("reportVerdict"), stage.did("finishAttempt")], [["answer in a"], ["a"]]);
});

test("a narrow screen returns to a puzzle after its run only if the learner is still watching", () => {
  for (const isWatching of [true, false]) {
    const stage = phone();
    stage.dispatch(rules.playPuzzle, { isCheck: true, isLatestInput: true, isPlaying: true, isSideBySide: false });
    stage.dispatch(rules.afterPuzzleChange, { scene: "a", verdict: "fails", isPlaying: true });
    stage.dispatch(rules.afterPuzzleChange, { scene: "a", verdict: "fails", isPlaying: false });
    for (let count = 0; count < 2; count++) stage.dispatch(rules.endPuzzlePause, { verdict: "fails", isWatching });
    const names = stage.effects.map(({ name }) => name);
    assert.deepEqual(names, ["revealRun", "pauseOnLastFrame", isWatching ? "revealCode" : "repeatPuzzleVerdict"]);
  }
});

test("a puzzle's verdict is reported to a learner who moved on before it loaded", () => {
  const stage = phone();
  stage.dispatch(rules.playPuzzle, { isLatestInput: false, isSideBySide: false });
  stage.show("/b");
  stage.dispatch(rules.afterPuzzleChange, { scene: "a", verdict: "fails", isPlaying: false });
  assert.deepEqual(stage.did("reportPuzzleVerdict"), ["fails"]);
});
