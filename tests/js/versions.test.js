import assert from "node:assert/strict";
import { test } from "node:test";
import { addVersion, mergeHistories, mergeSaved, parseCode } from "../../static/js/python/versions.js";

const NOW = "2026-01-01T00:00:00.000Z";
const history = (text, ...earlier) => ({ text, earlier: earlier.map((text) => ({ text, at: NOW })) });

test("a version that is set aside again moves to the front", () => {
  assert.deepEqual(
    addVersion(history(null, "a", "b").earlier, { text: "b", at: NOW }),
    history(null, "b", "a").earlier,
  );
});

test("imported code fills an untouched editor", () => {
  assert.deepEqual(mergeHistories(history(null, "a"), history("b", "c"), NOW), history("b", "a", "c"));
});

test("imported code never replaces different code, and a repeat changes nothing", () => {
  const merged = mergeHistories(history("mine", "a"), history("theirs", "a", "b"), NOW);
  assert.deepEqual(merged, history("mine", "theirs", "a", "b"));
  assert.deepEqual(mergeHistories(merged, history("theirs", "a", "b"), NOW), merged);
});

test("an imported draft that passed keeps its highest round, even if this browser has the same text", () => {
  const draft = (passed) => ({ text: null, earlier: [{ text: "a", at: NOW, passed }] });
  for (const mine of [history(null, "a"), draft("round 1")]) {
    assert.deepEqual(mergeHistories(mine, draft("round 2"), NOW), draft("round 2"));
  }
  for (const imported of [history(null, "a"), draft("round 1")]) {
    assert.deepEqual(mergeHistories(draft("round 2"), imported, NOW), draft("round 2"));
  }
});

test("the server's code opens only without a draft or a Reset, and is otherwise set aside", () => {
  const saved = history("saved", "a");
  assert.deepEqual(mergeSaved(history(null), saved, true, NOW), saved);
  assert.deepEqual(mergeSaved(history(null), saved, false, NOW), history(null, "saved", "a"));
  assert.deepEqual(mergeSaved(history("mine"), saved, false, NOW), history("mine", "saved", "a"));
  assert.deepEqual(mergeSaved(history("saved"), saved, false, NOW), saved);
});

test("invalid code is refused with the name of its field", () => {
  const file = { name: "quiz/2026-01-01T00:00:00Z/leases/exercise.py", ...history("x", "y") };
  assert.deepEqual(parseCode([file]), [file]);
  const cases = [
    [null, "code"],
    [[null], "code[0].name"],
    [[{ ...file, name: "a.py:earlier" }], "code[0].name"],
    [[file, { ...file, text: 1 }], "code[1].text"],
    [[{ ...file, earlier: [{ text: "y", at: "soon" }] }], "code[0].earlier[0].at"],
  ];
  for (const [code, field] of cases) {
    assert.throws(
      () => parseCode(code),
      ({ message }) => message.startsWith(`${field} must be`),
    );
  }
});
