import t from "tap";
import {
  BURST_DATAGRAMS,
  DRAIN_MS,
  IterationSchedule,
  PASSES_MAX,
} from "../../../../src/node/runtime/loop/loop.ts";

/**
 * Runs passes of the loop with these numbers of requests, each of 1 ms. Packets wait during the first `behind` passes.
 * Returns the passes, from 1, at whose end an iteration ended.
 */
function iterationsOf(requests: readonly number[], behind = 0, leavesWork = false): number[] {
  const waiting: (() => void)[] = [];
  const ended: number[] = [];
  let pass = 0;
  const system = {
    timers: { soon: (action: () => void) => void waiting.push(action) },
    clock: { nowMs: () => pass },
  };
  const datagrams = { isBehind: false };
  const iterations = new IterationSchedule(system, datagrams, () => {
    ended.push(pass);
    if (!leavesWork) iterations.onEnded();
  });
  iterations.onEnded();
  for (const count of requests) {
    pass++;
    datagrams.isBehind = pass <= behind;
    for (let left = count; left > 0; left--) {
      iterations.onRequests();
      iterations.schedule();
    }
    for (const action of waiting.splice(0)) action();
    t.equal(iterations.isScheduled, waiting.length === 1);
  }
  return ended;
}

t.test("a few requests end their iteration in the same pass", async (t) => {
  t.same(iterationsOf([1, BURST_DATAGRAMS - 1, 0, BURST_DATAGRAMS - 1]), [1, 2, 4]);
});

t.test("a burst shares one iteration, which ends even if nothing more comes", async (t) => {
  t.same(iterationsOf([32, 32, 3, BURST_DATAGRAMS, 0]), [3, 5]);
});

t.test("an endless burst cannot keep an iteration from ending", async (t) => {
  t.same(iterationsOf(new Array(2 * PASSES_MAX).fill(32)), [PASSES_MAX, 2 * PASSES_MAX]);
});

t.test(
  "while packets wait, receiving goes first, but only for a bounded time in each iteration",
  async (t) => {
    t.same(iterationsOf(new Array(22).fill(1), 20), [21, 22]);
    const passes = DRAIN_MS;
    t.same(iterationsOf(new Array(2 * passes).fill(1), Number.POSITIVE_INFINITY), [passes, 2 * passes]);
  },
);

t.test("after an iteration that has left its work undone, receiving does not go first again", async (t) => {
  const ended = iterationsOf(new Array(DRAIN_MS + 2).fill(1), Number.POSITIVE_INFINITY, true);
  t.same(ended, [DRAIN_MS, DRAIN_MS + 1, DRAIN_MS + 2]);
});
