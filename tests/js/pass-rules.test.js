import assert from "node:assert/strict";
import { test } from "node:test";
import {
  chooseDownloads,
  choosePasses,
  combinePasses,
  findReplaced,
  makePassId,
  namePass,
} from "../../static/js/python/pass-rules.js";
import { parseCode } from "../../static/js/python/versions.js";

const OURS = "def worker():\n    pass\n";
const round = (number) => ({
  slug: `r${number}`,
  labels: [1, 2, 3, 4].map((each) => [`r${each}`, `round ${each}`]),
});
const file = (number, learner, atMs, text) => ({
  name: namePass(`r${number}`, learner, makePassId(atMs, text === OURS)),
  text,
  earlier: [],
});
const asAda = (stored, saved = [], drafts = []) => combinePasses(stored, saved, "ada", (text) => drafts.includes(text));
const texts = (passes) => passes.map(({ text }) => text);
const offered = (passes, number) => texts(choosePasses(passes, round(number)));

test("a pass is a valid entry of a progress file, with or without a learner", () => {
  const files = [file(1, "9b2e0c11d4a7f350", Date.now(), "a"), file(1, null, 1, OURS)];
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
  assert.deepEqual(texts(findReplaced(false, passes, round(1))), ["mine"]);
});

test("a pass from before its learner existed is theirs only if the server has it", () => {
  const stored = [file(1, null, 1, "mine"), file(1, null, 2, "theirs")];
  assert.deepEqual(texts(findReplaced(false, asAda(stored, [file(1, "ada", 1, "mine")]), round(1))), ["mine", "mine"]);
  assert.deepEqual(findReplaced(false, combinePasses(stored, [], null, Boolean), round(1)), []);
});

test("our code never replaces the learner's", () => {
  const passes = asAda([file(3, "ada", 1, "mine")]);
  assert.equal(findReplaced(true, passes, round(3)), null);
  assert.equal(findReplaced(true, passes, round(2)), null);
  assert.deepEqual(findReplaced(true, passes, round(4)), []);
});

test("our code is a pass until the learner has their own, and comes after theirs but before anyone else's", () => {
  const passes = asAda([file(1, "ada", 2, OURS), file(1, "bola", 3, "theirs")]);
  assert.deepEqual(offered(passes, 1), [OURS, "theirs"]);
  assert.deepEqual(texts(findReplaced(false, passes, round(1))), [OURS]);
  assert.deepEqual(offered(asAda([file(3, "ada", 2, OURS), file(4, "ada", 1, "mine")]), 3), ["mine", OURS]);
});

const downloads = (text, textWorth, files, number) =>
  texts(chooseDownloads(text, textWorth, asAda(files), round(number)));

test("in every round, Download offers the furthest pass first, unless the editor has it", () => {
  const files = [file(1, "ada", 3, "one"), file(2, "ada", 1, "two")];
  for (const number of [1, 2, 3, 4]) {
    assert.deepEqual(downloads("broken", 0, files, number), ["two", "one"]);
    assert.deepEqual(downloads("one", 1, files, number), ["two", "one"]);
    assert.deepEqual(downloads("two", 2, files, number), []);
    assert.deepEqual(downloads("broken", 0, [], number), []);
  }
});

test("Download asks about a pass that may be someone else's, but never puts it before the learner's", () => {
  const [mine, theirs] = [file(2, "ada", 1, "mine"), file(3, "bola", 2, "theirs")];
  assert.deepEqual(downloads("broken", 0, [theirs], 4), ["theirs"]);
  assert.deepEqual(downloads("mine", 2, [mine, theirs], 3), ["mine", "theirs"]);
  assert.deepEqual(downloads("theirs", 3, [mine, theirs], 3), ["mine", "theirs"]);
  assert.deepEqual(downloads("mine", 2, [mine, file(2, "bola", 2, "theirs")], 3), []);
});

test("Download puts our code first only if the learner's doesn't reach the open round", () => {
  const files = [file(3, "ada", 1, "mine"), file(4, "ada", 2, OURS)];
  assert.deepEqual(downloads(OURS, 4, files, 3), ["mine", OURS]);
  assert.deepEqual(downloads("broken", 0, files, 4), [OURS, "mine"]);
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
