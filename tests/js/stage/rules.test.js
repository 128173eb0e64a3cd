import assert from "node:assert/strict";
import { test } from "node:test";
import * as rules from "../../../static/js/stage/rules.js";
import { Stage, url } from "./model.js";

const paths = (urls) => urls.map(({ pathname, search }) => pathname + search);

test("the last request wins, whichever answer comes first", () => {
  for (const first of [0, 1]) {
    const stage = new Stage();
    stage.go("/a?step=2");
    stage.go("/a?step=3");
    stage.answer(first);
    stage.answer();
    assert.deepEqual(paths(stage.did("replaceEntry")), ["/a?step=3"]);
  }
});

test("requests for the same URL share an answer, in any order of parameters", () => {
  const stage = new Stage();
  stage.go("/a?step=2&tab=log");
  stage.go("/a?tab=log&step=2");
  assert.equal(stage.did("send").length, 1);
  assert.equal(stage.did("resendIfStalled").length, 1);
});

test("presses wait for the stage, and then take their turns one request at a time", () => {
  const stage = new Stage();
  const presses = ["/a?step=2", null, "/a?step=3", "/a?step=4"].map((to) => stage.press(to));
  assert.deepEqual(stage.did("follow"), presses.slice(0, 1));
  stage.answer(0, { fails: true });
  assert.deepEqual(stage.did("follow"), presses.slice(0, 3));
  stage.answer();
  assert.deepEqual(stage.did("follow"), presses);
});

test("a waiting press doesn't restart the run that has just arrived, but a later press does", () => {
  const stage = new Stage();
  for (let count = 0; count < 3; count++) stage.press("/a?play=1");
  stage.answerAll();
  assert.equal(stage.did("send").length, 1);
  stage.press("/a?play=1");
  assert.equal(stage.did("send").length, 2);
});

test("a waiting press tries again if the same request has failed", () => {
  const stage = new Stage();
  stage.press("/a?step=2");
  stage.press("/a?step=2");
  stage.answer(0, { fails: true });
  assert.equal(stage.did("send").length, 2);
});

test("a double-click repeats its first press, unless that link was already selected", () => {
  for (const [isSelected, count] of [
    [false, 2],
    [true, 1],
  ]) {
    const stage = new Stage();
    stage.press(null, null, isSelected);
    stage.dispatch(rules.clickAgain);
    assert.equal(stage.did("follow").length, count);
  }
});

test("a second click must be on the first one's control, with no other input between them", () => {
  const stage = new Stage();
  stage.press("/a?step=2");
  const isSecond = (detail, clientX) => rules.isSecondClick(stage.state, { detail, clientX, clientY: 5 });
  assert.deepEqual([isSecond(2, 5), isSecond(1, 5), isSecond(2, 11)], [true, false, false]);
  stage.dispatch(rules.noteInput, null);
  assert.equal(isSecond(2, 5), false);
});

test("another scenario or action gets a history entry, but another step doesn't", () => {
  const stage = new Stage();
  for (const to of ["/a?step=2", "/b", "/b?step=2", "/b?ops=x", "/b?ops=x&tab=code", "/b?ops=xy"]) stage.show(to);
  assert.deepEqual(paths(stage.did("pushEntry")), ["/b", "/b?ops=x", "/b?ops=xy"]);
});

test("a frame adds no history entry, and the demo leaves the URL alone", () => {
  const [framed, demo] = [new Stage({ isFramed: true }), new Stage({ isDemo: true })];
  framed.show("/b");
  demo.show("/b");
  assert.deepEqual([framed.did("pushEntry"), paths(framed.did("replaceEntry"))], [[], ["/b"]]);
  assert.deepEqual([demo.did("pushEntry"), demo.did("replaceEntry")], [[], []]);
});

test("Back to another run loads it into the same entry, and drops what was waiting", () => {
  const stage = new Stage();
  stage.show("/b");
  stage.press("/b?step=2");
  stage.press("/b?step=3");
  stage.traverse("/a");
  stage.answerAll();
  assert.deepEqual(paths(stage.did("pushEntry")), ["/b"]);
  assert.deepEqual(paths(stage.did("replaceEntry")), ["/a"]);
});

test("outside a chapter, Back within one scenario leaves both the stage and the URL alone", () => {
  const stage = new Stage();
  stage.traverse("/a?round=1");
  assert.deepEqual(stage.effects, []);
});

test("a response that arrives after Back to a link is quiet and adds no entry, unless Forward came first", () => {
  for (const goesForward of [false, true]) {
    const stage = new Stage();
    stage.go("/b");
    stage.traverse("/a", { hasLink: true });
    if (goesForward) stage.traverse("/a");
    stage.answer();
    assert.deepEqual(stage.did("showStep"), [{ quiet: !goesForward, isNewEntry: goesForward }]);
  }
});

test("a run is in progress from Play until it ends or is replaced", () => {
  const inRun = { source: { staysInRun: true } };
  const after = (...changes) => {
    const stage = new Stage();
    for (const [to, options] of changes) stage.show(url(to), options);
    return stage.state.isInProgress;
  };
  assert.equal(after(["/a?step=2", inRun]), false);
  assert.equal(after(["/a?play=1", inRun], ["/a?step=2", inRun]), true);
  assert.equal(after(["/a?play=1", inRun], ["/a?step=last", inRun]), false);
  assert.equal(after(["/a?play=1", inRun], ["/b"]), false);
});

const SILENT = { isPlaying: true, isHidden: false };

test("a silent stream is reported, and is resumed if it had opened or else requested again", () => {
  const stage = new Stage();
  stage.dispatch(rules.requestStream, "stream");
  stage.dispatch(rules.noteSilence, SILENT);
  stage.dispatch(rules.hearStream, { connection: {}, isStep: false });
  stage.dispatch(rules.noteSilence, SILENT);
  const names = stage.effects.map(({ name }) => name).filter((name) => name !== "watchStream");
  assert.deepEqual(names, ["reportLostStream", "requestAgain", "reportLostStream", "reconnect"]);
});

test("the wait for a stream doubles with each silence up to a minute, until a step arrives", () => {
  const stage = new Stage();
  stage.dispatch(rules.requestStream, "stream");
  for (let count = 0; count < 5; count++) stage.dispatch(rules.noteSilence, SILENT);
  stage.dispatch(rules.requestStream, "stream");
  stage.dispatch(rules.hearStream, { connection: {}, isStep: false });
  stage.dispatch(rules.hearStream, { connection: {}, isStep: true });
  const waitsS = stage.did("watchStream").map((waitMs) => waitMs / 1_000);
  assert.deepEqual(waitsS, [5, 10, 20, 40, 60, 60, 60, 60, 5]);
});

test("silence means nothing in a hidden tab, or after Pause", () => {
  const stage = new Stage();
  stage.dispatch(rules.requestStream, "stream");
  stage.dispatch(rules.noteSilence, { ...SILENT, isHidden: true });
  stage.dispatch(rules.noteSilence, { ...SILENT, isPlaying: false });
  stage.dispatch(rules.showTab);
  assert.deepEqual([stage.did("watchStream"), stage.did("reportLostStream")], [[5_000, 5_000], []]);
});
