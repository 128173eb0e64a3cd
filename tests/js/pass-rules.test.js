import assert from "node:assert/strict";
import { test } from "node:test";
import {
  choosePasses,
  combinePasses,
  findBetterPass,
  findReplaced,
  namePass,
  planDownload,
} from "../../static/js/python/pass-rules.js";
import { parseCode } from "../../static/js/python/versions.js";

const OURS = "def worker():\n    pass\n";
const round = (number) => ({
  slug: `r${number}`,
  labels: [1, 2, 3, 4].map((each) => [`r${each}`, `round ${each}`]),
  ourTexts: [OURS],
});
const file = (number, learner, atMs, text) => ({ name: namePass(`r${number}`, learner, atMs), text, earlier: [] });
const asAda = (stored, saved = [], drafts = []) => combinePasses(stored, saved, "ada", (text) => drafts.includes(text));
const texts = (passes) => passes.map(({ text }) => text);
const offered = (passes, number) => texts(choosePasses(passes, round(number)));

test("a pass is a valid entry of a progress file, with or without a learner", () => {
  const files = [file(1, "9b2e0c11d4a7f350", Date.now(), "a"), file(1, null, 1, "b")];
  assert.deepEqual(parseCode(files), files);
});

test("a pass serves the earlier rounds that have none, and no later round or other exercise", () => {
  const exercise = { ...file(1, "ada", 3, "jitter"), name: namePass("full-jitter", "ada", 3) };
  const passes = asAda([file(1, "ada", 1, "one"), file(3, "ada", 2, "three"), exercise]);
  assert.deepEqual(
    [1, 2, 3, 4].map((number) => offered(passes, number)),
    [["one"], ["three"], ["three"], []],
  );
});

test("another learner's pass neither hides this learner's nor comes before it", () => {
  const passes = asAda([file(4, "ada", 1, "ada 4"), file(3, "bola", 2, "bola 3"), file(4, "bola", 3, "bola 4")]);
  assert.deepEqual(offered(passes, 3), ["ada 4", "bola 3"]);
});

test("the browser's, the server's and an import's passes are all offered, each text once", () => {
  const imported = { ...file(1, "home", 1, "imported"), earlier: [{ text: "same name", at: null }] };
  const stored = [file(1, "ada", 2, "browser"), imported, file(1, "bola", 9, "server")];
  const passes = choosePasses(asAda(stored, [file(1, "ada", 3, "server")]), round(1));
  assert.deepEqual(texts(passes), ["server", "browser", "imported", "same name"]);
  assert.deepEqual(
    passes.map(({ isOwn }) => isOwn),
    [true, true, false, false],
  );
});

test("the server's pass is left out only if this browser has replaced it", () => {
  const [stored, saved] = [[file(1, "ada", 2, "new")], [file(1, "ada", 1, "old")]];
  assert.deepEqual(offered(asAda(stored, saved, ["old"]), 1), ["new"]);
  assert.deepEqual(offered(asAda(stored, saved), 1), ["new", "old"]);
  assert.deepEqual(offered(asAda([], saved, ["old"]), 1), ["old"]);
});

test("a new pass replaces only its learner's passes of that round", () => {
  const passes = asAda([file(1, "ada", 1, "mine"), file(2, "ada", 2, "later"), file(1, "bola", 3, "theirs")]);
  assert.deepEqual(texts(findReplaced("new", passes, round(1))), ["mine"]);
});

test("a pass from before its learner existed is theirs only if the server has it", () => {
  const stored = [file(1, null, 1, "mine"), file(1, null, 2, "theirs")];
  assert.deepEqual(texts(findReplaced("new", asAda(stored, [file(1, "ada", 1, "mine")]), round(1))), ["mine", "mine"]);
  assert.deepEqual(findReplaced("new", combinePasses(stored, [], null, Boolean), round(1)), []);
});

test("our code never replaces the learner's, even as a copy with other white space", () => {
  const passes = asAda([file(3, "ada", 1, "mine")]);
  assert.equal(findReplaced(OURS, passes, round(3)), null);
  assert.equal(findReplaced("\ndef worker():\r\n\tpass", passes, round(2)), null);
  assert.deepEqual(findReplaced(OURS, passes, round(4)), []);
});

test("our code is a pass until the learner has their own, and is offered last", () => {
  const passes = asAda([file(1, "ada", 2, OURS), file(1, "home", 1, "imported")]);
  assert.deepEqual(offered(passes, 1), ["imported", OURS]);
  assert.deepEqual(texts(findReplaced("mine", passes, round(1))), [OURS]);
});

test("Download asks if other code has passed, and warns about a tick without code", () => {
  const [a, b] = asAda([file(1, "ada", 2, "a"), file(1, "bola", 1, "b")]);
  assert.equal(planDownload("a", [a], true), "nothing");
  assert.equal(planDownload("broken", [a], true), "ask");
  assert.equal(planDownload("a", [a, b], false), "ask");
  assert.equal(planDownload("a", [], true), "warn");
  assert.equal(planDownload("a", [], false), "nothing");
});

test("a round that isn't passed points to the learner's furthest pass", () => {
  const passes = asAda([file(1, "ada", 3, "one"), file(2, "ada", 1, "two"), file(3, "bola", 2, "theirs")]);
  assert.equal(findBetterPass("broken", passes, round(4)).text, "two");
  assert.equal(findBetterPass("two", passes, round(4)), undefined);
});

test("a name without a usable time is still a pass", () => {
  const names = ["passed/r1.py", "passed/r1/ada/99999999999999999999.py", "passed/r1/ada/1-2.py"];
  const passes = asAda(names.map((name) => ({ name, text: name, earlier: [] })));
  assert.deepEqual(offered(passes, 1).sort(), names.sort());
  assert.deepEqual(
    passes.map(({ atMs }) => atMs),
    [0, 0, 0],
  );
});
