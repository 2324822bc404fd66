import t from "tap";
import { BALLOT_ZERO } from "../../../src/core/base/ids.ts";
import type { Batch } from "../../../src/core/kv/command.ts";
import { EarlyExpiryOracle } from "../../../src/lab/oracles/early-expiry.ts";
import { batch } from "../../framework/fixtures/test-state.ts";

/** Slots as [cluster time, true time of the proposal]. */
function pass(pace: EarlyExpiryOracle, ...slots: readonly (readonly [timeMs: number, atMs: number])[]): void {
  for (const [slot, [timeMs, atMs]] of slots.entries()) {
    const batch: Batch = { stampMs: timeMs, wallMs: atMs, stampBallot: BALLOT_ZERO, commands: [] };
    pace.onProposed(batch, atMs);
    pace.onApplied(slot, batch, timeMs);
  }
}

t.test("cluster time may lag, and go on from where it is", async (t) => {
  t.doesNotThrow(() => pass(new EarlyExpiryOracle(1), [1000, 0], [2000, 1000], [2000, 9000], [3000, 10_000]));
});

t.test("lost time is never made up, because a lease would end early", async (t) => {
  t.throws(
    () => pass(new EarlyExpiryOracle(1), [1000, 0], [1000, 5000], [6000, 10_000], [6500, 10_100]),
    /^I25 nothing/,
  );
});

t.test("a fast clock is within its bounds, but cluster time may not outrun it", async (t) => {
  t.doesNotThrow(() => pass(new EarlyExpiryOracle(1.05), [0, 0], [10_500, 10_000]));
  t.throws(() => pass(new EarlyExpiryOracle(1.05), [0, 0], [10_600, 10_000]), /^I25/);
});

t.test("a batch that is chosen late was stamped when it was proposed first", async (t) => {
  const pace = new EarlyExpiryOracle(1);
  const batch: Batch = { stampMs: 1000, wallMs: 0, stampBallot: BALLOT_ZERO, commands: [] };
  pace.onProposed(batch, 0);
  pace.onProposed(batch, 700);
  pace.onApplied(1, batch, 1000);
  t.doesNotThrow(() => pass(pace, [1700, 700]));
  t.throws(() => pass(pace, [2800, 1000]), /^I25/);
});

t.test("a batch that a later leader brings back behind its predecessor's takes place when did", async (t) => {
  const pace = new EarlyExpiryOracle(1);
  const late: Batch = { stampMs: 1200, wallMs: 0, stampBallot: BALLOT_ZERO, commands: [] };
  pace.onProposed(late, 200);
  pass(pace, [1000, 0], [1250, 800]);
  t.doesNotThrow(() => pace.onApplied(3, late, 1250));
  t.throws(() => pass(pace, [1600, 900]), /^I25/);
});

// Found by seed 9339287.
t.test("a stamp that lags counts only from the time at which its TTLs start", async (t) => {
  const afterLag = (startMs: number) => () => {
    const pace = new EarlyExpiryOracle(1);
    for (const [stampMs, atMs, ttlStartMs] of [
      [1000, 3000, startMs],
      [4000, 4000, 4000],
    ] as const) {
      const stamped = batch(stampMs);
      pace.onProposed(stamped, atMs);
      pace.onApplied(1, stamped, stampMs, ttlStartMs);
    }
  };
  t.doesNotThrow(afterLag(3000));
  t.throws(afterLag(1000), /^I25/);
});
