import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

const FOLDER = new URL("../../../static/js/stage/", import.meta.url);

/** Return the names of the stage's modules whose code, without its comments, matches a pattern. */
function modulesWith(pattern) {
  const codeOf = (name) => readFileSync(new URL(name, FOLDER), "utf8").replace(/\/\*.*?\*\/|\/\/[^\n]*/gs, "");
  return readdirSync(FOLDER).filter((name) => name.endsWith(".js") && pattern.test(codeOf(name)));
}

test("only history.js uses the browser's history", () => {
  assert.deepEqual(modulesWith(/\bhistory\.(?!js)|popstate/), ["history.js"]);
});

test("only viewport.js scrolls or moves the focus", () => {
  assert.deepEqual(modulesWith(/\b(scroll(To|By|IntoView)?|focus|blur)\(|\bscroll(Top|Left) *[-+]?=/), ["viewport.js"]);
});
