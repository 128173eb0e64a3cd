// Seeded random sequences of events, on a network that answers late, out of order or not at all.

import assert from "node:assert/strict";
import { test } from "node:test";
import { hasGoneBackToText } from "../../../static/js/stage/rules.js";
import * as sceneRules from "../../../static/js/stage/scene-rules.js";
import { Stage } from "./model.js";

const SEEDS = 300;
const EVENTS = 60;
const SCENES = ["a", "b", "c"];
const QUERIES = ["step=2", "step=last", "play=1", "ops=x", "ops=xy"];
const MOVES_THE_READER = ["scrollToScene", "scrollToRun", "pushEntry", "addEntryAfterLink"];

/** Return a function that picks from a list, with the Park-Miller generator. */
function createPicker(seed) {
  let value = seed * 7_919;
  return (items) => {
    value = (value * 48_271) % 2_147_483_647;
    return items[Math.floor((value / 2_147_483_647) * items.length)];
  };
}

/** Play one sequence, check every promise, and add the cases that it met to `reached`. */
function play(seed, reached) {
  const pick = createPicker(seed);
  const stage = new Stage({ isChapter: true, isSideBySide: pick([true, false]) });
  const anyUrl = () => `/${pick(SCENES)}?${pick(QUERIES)}`;
  const presses = [];
  const answers = [];

  function respond() {
    if (!stage.pending.length) return;
    const index = pick([...stage.pending.keys()]);
    const isStale = stage.pending[index].turn !== stage.state.turn;
    const isLate = hasGoneBackToText(stage.state);
    const start = stage.effects.length;
    stage.answer(index, { fails: pick([true, false, false, false]) });
    const names = stage.effects.slice(start).map(({ name }) => name);
    if (isStale) {
      reached.add("a stale response");
      assert.deepEqual(names, [], "a stale response does nothing");
    } else if (isLate) {
      reached.add("a response after Back");
      assert.ok(!names.some((name) => MOVES_THE_READER.includes(name)), "a response after Back moves nothing");
    }
  }

  function goBack() {
    stage.traverse(anyUrl(), { hasLink: pick([true, false]) });
    assert.equal(stage.state.textLink, null, "Back ends the way back");
  }

  function answerQuestion() {
    answers.push(`${answers.length} ${stage.state.scene}`);
    stage.playAnswer(stage.state.scene, answers.at(-1));
  }

  // After Back to a link, a press that waits for the late response does move the reader, so those aren't mixed here.
  const unlessLate = (event) => () => (hasGoneBackToText(stage.state) && stage.state.loadingUrl) || event();
  const events = [
    respond,
    respond,
    respond,
    goBack,
    answerQuestion,
    unlessLate(() => presses.push(stage.press(pick([anyUrl(), anyUrl(), null])))),
    unlessLate(() => presses.push(stage.pressTextLink(pick(SCENES)))),
    () => stage.go(anyUrl()),
    () => stage.isPlaying && stage.show(`${stage.shown.pathname}?${pick(["play=1", "step=last"])}`),
    () => stage.scrollTo(pick(SCENES), { isWantedInView: pick([true, false]) }),
    () => stage.dispatch(sceneRules.clickContinue, { passage: pick(SCENES), isScene: true }),
    () => stage.dispatch(sceneRules.clickBack, { x: 0, y: 0, atMs: 0 }),
  ];

  for (let count = 0; count < EVENTS; count++) {
    pick(events)();
    const { loadingUrl, presses: waiting, turn, arrivedUrl, scene } = stage.state;
    if (waiting.length > 1) reached.add("several waiting presses");
    assert.ok(loadingUrl || !waiting.length, "a press waits only for a request");
    const isAwaited = stage.pending.some((call) => call.turn === turn);
    assert.equal(Boolean(loadingUrl), isAwaited, "the stage is loading exactly when its latest turn has no answer");
    assert.equal(stage.did("showBusy").at(-1) ?? false, isAwaited, "the page shows whether it's loading");
    assert.equal(arrivedUrl, null, "a URL can be loaded again");
    assert.equal(`/${scene}`, stage.shown.pathname, "the current scene is the one whose run is showing");
  }

  // The network recovers, the reader stops at a scene, and its run ends.
  stage.answerAll();
  const last = pick(SCENES);
  stage.scrollTo(last, { isWantedInView: false });
  stage.answerAll();
  if (stage.isSideBySide) assert.equal(stage.state.scene, last, "the stage catches up with the reader");
  stage.show(`${stage.shown.pathname}?step=last`);

  const followed = stage.did("follow");
  const inOrder = presses.filter((press) => followed.includes(press));
  assert.deepEqual(followed, inOrder, "presses are followed once each, in order");
  if (followed.length < presses.length) reached.add("a dropped press");

  const verdicts = [...stage.did("giveVerdict"), ...stage.did("reportVerdict")];
  assert.deepEqual(verdicts.sort(), answers.sort(), "every answer gets one verdict");

  for (const { name, args, state } of stage.effects) {
    reached.add(name);
    if (name === "follow") assert.equal(state.loadingUrl, null, "no press follows a stale link");
    if (name === "addEntryAfterLink") assert.ok(!stage.isSideBySide, "a wide screen needs no way back");
    if (name === "giveVerdict") assert.ok(args[0].endsWith(state.wantedScene), "only the wanted scene takes the focus");
  }
}

test("the stage keeps its promises in any order of events", () => {
  const reached = new Set();
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      play(seed, reached);
    } catch (cause) {
      throw new Error(`Seed ${seed} failed`, { cause });
    }
  }
  const cases = ["a stale response", "a response after Back", "several waiting presses", "a dropped press"];
  const effects = [...MOVES_THE_READER, "giveVerdict", "reportVerdict", "finishAttempt", "goBack"];
  for (const name of [...cases, ...effects]) assert.ok(reached.has(name), `no sequence reached ${name}`);
});
