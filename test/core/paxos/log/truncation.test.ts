import t from "tap";
import { Log } from "../../../../src/core/paxos/log/log.ts";
import type { LogTailBounds } from "../../../../src/core/paxos/log/log-tail.ts";
import { Truncation } from "../../../../src/core/paxos/log/truncation.ts";
import { Outbox } from "../../../../src/core/paxos/outbox.ts";
import { FRESH_LOG, s } from "../../../framework/fixtures/paxos.ts";

const EVERYTHING = { slots: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };

/** A log of slots 1..4999, truncated as far as it goes. */
function truncated(bounds: LogTailBounds, prepare: (truncation: Truncation) => void): number {
  const log = new Log({ read: () => undefined }, { ...FRESH_LOG, learned: s(5000), end: s(5000) });
  const outbox = new Outbox();
  const truncation = new Truncation(log, outbox, bounds);
  prepare(truncation);
  for (let count = 0; count < 5000; count++) truncation.onTick();
  return log.firstKept;
}

t.test("the log is truncated in steps, never beyond any member's state or the watermark", async (t) => {
  const log = new Log({ read: () => undefined }, { ...FRESH_LOG, learned: s(5000), end: s(5000) });
  const outbox = new Outbox();
  const truncation = new Truncation(log, outbox, EVERYTHING);
  const run = (): number => {
    truncation.onTick();
    outbox.take();
    return log.firstKept;
  };
  t.equal(run(), 1);
  truncation.onStateDurable(s(1200));
  t.equal(run(), 1, "somebody else may need it");
  truncation.onEverywhere(s(4000));
  t.equal(run(), 501);
  t.equal(run(), 1001);
  t.equal(run(), 1001, "a step is not worth it");
  truncation.onStateDurable(s(9000));
  truncation.onEverywhere(s(9000));
  for (let count = 0; count < 20; count++) run();
  t.ok(log.firstKept > 4000 && log.firstKept <= 5000, "never above the learned watermark");
});

t.test("a few large slots are worth a truncation too", async (t) => {
  for (const [learnedBytes, firstKept] of [
    [49, 1],
    [50, 10],
  ]) {
    const log = new Log({ read: () => undefined }, { ...FRESH_LOG, learned: s(10), end: s(10) });
    const truncation = new Truncation(log, new Outbox(), { slots: 10_000, bytes: 1000 });
    Object.defineProperty(log, "learnedBytes", { value: learnedBytes });
    truncation.onStateDurable(s(10));
    truncation.onEverywhere(s(10));
    truncation.onTick();
    t.equal(log.firstKept, firstKept);
  }
});

t.test("a truncation by itself is not an urgent write", async (t) => {
  const log = new Log({ read: () => undefined }, { ...FRESH_LOG, learned: s(5000), end: s(5000) });
  const outbox = new Outbox();
  const truncation = new Truncation(log, outbox, EVERYTHING);
  truncation.onStateDurable(s(1200));
  truncation.onEverywhere(s(1200));
  truncation.onTick();
  const effects = outbox.take();
  t.same(effects.writes, [{ kind: "truncate", below: 501 }]);
  t.equal(effects.urgent, false);
});

t.test(
  "a tail is kept for lagging members, and nothing above the local durable state is truncated",
  async (t) => {
    const bounds = { slots: 1000, bytes: Number.POSITIVE_INFINITY };
    t.equal(
      truncated(bounds, (truncation) => truncation.onStateDurable(s(5000))),
      4000,
    );
    t.equal(
      truncated(bounds, (truncation) => truncation.onStateDurable(s(3000))),
      3000,
      "I17",
    );
    t.equal(
      truncated(bounds, (truncation) => {
        truncation.onStateDurable(s(5000));
        truncation.onEverywhere(s(4800));
      }),
      4800,
      "slots that all members have are dropped at once",
    );
  },
);

t.test("the log after a snapshot is kept, even if it could otherwise be truncated", async (t) => {
  const bounds = { slots: 1000, bytes: Number.POSITIVE_INFINITY };
  const prepare = (truncation: Truncation): void => {
    truncation.onStateDurable(s(5000));
    truncation.onEverywhere(s(5000));
    truncation.stopKeepingBelow(5000);
    truncation.keep({ from: s(1234), isCheap: false });
  };
  t.equal(truncated(bounds, prepare), 1234);
});

t.test("an operator can truncate to an exact slot, up to the local durable state", async (t) => {
  const durable = (at: number) => (truncation: Truncation) => {
    truncation.onStateDurable(s(at));
    truncation.stopKeepingBelow(4993);
  };
  t.equal(truncated(EVERYTHING, durable(5000)), 4993);
  t.equal(truncated(EVERYTHING, durable(2007)), 2007, "I17");
});

// Otherwise `kvadm compact --keep 1` times out at a node that has just restarted.
t.test("an operator's truncation is done even if every member is further ahead", async (t) => {
  const prepare = (truncation: Truncation): void => {
    truncation.onStateDurable(s(400));
    truncation.onEverywhere(s(400));
    truncation.stopKeepingBelow(300);
  };
  t.equal(truncated(EVERYTHING, prepare), 300, "all of it, and no more for less than a step");
});

t.test("while the log is cheap to keep, it is retained beyond its tail for an absent member", async (t) => {
  const log = new Log({ read: () => undefined }, { ...FRESH_LOG, learned: s(5000), end: s(5000) });
  const truncation = new Truncation(log, new Outbox(), { slots: 20, bytes: EVERYTHING.bytes });
  const run = (isCheap: boolean, stateDurable: number): number => {
    truncation.keep({ from: undefined, isCheap });
    truncation.onStateDurable(s(stateDurable));
    for (let count = 0; count < 20; count++) truncation.onTick();
    return log.firstKept;
  };
  t.equal(run(true, 1000), 1);
  truncation.onEverywhere(s(700));
  t.equal(run(true, 2000), 700);
  t.equal(run(false, 3000), 3000);
  t.equal(run(true, 5000), 4980, "the member needs a snapshot now");
});
