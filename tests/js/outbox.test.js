import assert from "node:assert/strict";
import { test } from "node:test";
import { adopt, inOrder, judge, LEASE_MS, maySend, nextTime, retryDelayMs } from "../../static/js/lib/outbox.js";

test("only the server's own confirmation counts as saved", () => {
  assert.deepEqual(judge(200, { saved: true, owner: "a.b" }), { kind: "saved", owner: "a.b" });
  for (const data of [null, {}, { saved: false }]) assert.equal(judge(200, data).kind, "retry");
});

test("a save is dropped only if the same request would fail again", () => {
  for (const status of [0, 403, 404, 408, 429, 500, 502, 503]) assert.equal(judge(status, null).kind, "retry");
  for (const status of [400, 404, 410, 413]) {
    assert.deepEqual(judge(status, { error: "No", message: "Why" }), { kind: "refused", reason: "Why" });
  }
  assert.equal(judge(409, { other_database: true }).kind, "other-database");
});

test("a save gets an owner only where it had none", () => {
  const owners = [".", "db.", "other.", "db.ada", "db.bola"].map((owner) => adopt(owner, "db.ada"));
  assert.deepEqual(owners, ["db.ada", "db.ada", "other.", "db.ada", "db.bola"]);
});

test("a new save comes last, even if the clock was set back", () => {
  const first = { id: "z", madeAtMs: 5_000 };
  const second = { id: "a", madeAtMs: nextTime([first], 10) };
  assert.deepEqual(inOrder([second, first]), [first, second]);
});

test("another tab's lease blocks sending until it expires", () => {
  const lease = { tab: "a", untilMs: 10 * LEASE_MS };
  assert.equal(maySend(lease, "b", lease.untilMs - 1), false);
  assert.equal(maySend(lease, "a", lease.untilMs - 1), true);
  assert.equal(maySend(lease, "b", lease.untilMs), true);
  assert.equal(maySend(lease, "b", 0), true); // The clock was set back.
});

test("retries back off, up to a limit", () => {
  assert.deepEqual(
    [1, 2, 3, 2000].map((failures) => retryDelayMs(failures, 0)),
    [1_000, 2_000, 4_000, 15_000],
  );
});
