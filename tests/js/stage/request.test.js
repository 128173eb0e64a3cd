import assert from "node:assert/strict";
import { test } from "node:test";
import { startRequest } from "../../../static/js/stage/request.js";

/** Start a request whose copies are held until the test settles them, on a clock that the test moves. */
function start(context) {
  const network = { nowMs: 0, copies: [], errors: [] };
  context.mock.method(performance, "now", () => network.nowMs);
  const load = (_url, options) => new Promise((answer, fail) => network.copies.push({ answer, fail, options }));
  return [network, startRequest("/a", load, (error) => network.errors.push(error))];
}

test("pressing every second for half a minute resends a request only three times", (context) => {
  const [network, request] = start(context);
  for (; network.nowMs < 30_000; network.nowMs += 1_000) request.resendIfStalled();
  // The browser's cache would hold back each copy until the first request was answered.
  const caches = network.copies.map(({ options }) => options?.cache);
  assert.deepEqual(caches, [undefined, "no-store", "no-store", "no-store"]);
});

test("a request fails only when every copy has", async (context) => {
  const [network, request] = start(context);
  network.nowMs = 4_000;
  request.resendIfStalled();
  network.copies[0].fail("first");
  network.copies[1].fail("second");
  await assert.rejects(request.response, (error) => error === "second");
  assert.deepEqual(network.errors, ["first"]);
});
