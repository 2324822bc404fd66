import t from "tap";
import * as limits from "../../../src/core/base/limits.ts";

t.test("every limit is a positive safe integer", async (t) => {
  for (const [name, value] of Object.entries(limits)) {
    t.ok(Number.isSafeInteger(value) && value > 0, `${name} is ${value}`);
  }
});

t.test("the largest request fits the limits of the layers below", async (t) => {
  t.ok(limits.KEY_BYTES_MAX + limits.VALUE_BYTES_MAX <= limits.TXN_BYTES_MAX, "one put fits a txn");
  t.ok(limits.TXN_BYTES_MAX < limits.MESSAGE_BYTES_MAX, "a txn and its envelope fit a message");
  t.ok(limits.TXN_BYTES_MAX <= limits.IN_FLIGHT_BYTES_MAX, "the largest batch fits the window");
  t.ok(limits.PAGE_BYTES_MAX < limits.MESSAGE_BYTES_MAX, "a page of the log fits a message");
  t.ok(
    limits.FLUSH_BYTES_MAX + limits.MESSAGE_BYTES_MAX < limits.OVERLAY_BYTES_MAX,
    "a flush fits the overlay",
  );
});

t.test("three heartbeats fit in the shortest election timeout", async (t) => {
  t.ok(limits.HEARTBEAT_MS * 3 <= limits.ELECTION_TIMEOUT_MS_MIN);
  t.equal(limits.HEARTBEAT_MS % limits.TICK_MS, 0, "waits are whole ticks");
  t.equal(limits.ELECTION_TIMEOUT_MS_MIN % limits.TICK_MS, 0);
});

t.test("the round jump limit allows a million jumps before ballots overflow", async (t) => {
  t.ok(2 ** 43 / limits.ROUND_JUMP_MAX >= 2 ** 20);
});
