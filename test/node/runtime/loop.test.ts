import t from "tap";
import { CATCH_UP_MS, CROWD_DATAGRAMS, PASSES_MAX, TurnSchedule } from "../../../src/node/runtime/loop.ts";

/**
 * Runs passes of the loop with these numbers of requests, each of 1 ms. Packets wait during the first `behind` passes.
 * Returns the passes, from 1, at whose end a turn ended.
 */
function turnsOf(requests: readonly number[], behind = 0, leavesWork = false): number[] {
  const waiting: (() => void)[] = [];
  const ended: number[] = [];
  let pass = 0;
  const system = {
    timers: { soon: (action: () => void) => void waiting.push(action) },
    clock: { nowMs: () => pass },
  };
  const datagrams = { isBehind: false };
  const turns = new TurnSchedule(system, datagrams, () => {
    ended.push(pass);
    if (!leavesWork) turns.onEnded();
  });
  turns.onEnded();
  for (const count of requests) {
    pass++;
    datagrams.isBehind = pass <= behind;
    for (let left = count; left > 0; left--) {
      turns.onRequests();
      turns.schedule();
    }
    for (const action of waiting.splice(0)) action();
    t.equal(turns.isScheduled, waiting.length === 1);
  }
  return ended;
}

t.test("a few requests end their turn in the same pass", async (t) => {
  t.same(turnsOf([1, CROWD_DATAGRAMS - 1, 0, CROWD_DATAGRAMS - 1]), [1, 2, 4]);
});

t.test("a crowd shares one turn, which ends even if nothing more comes", async (t) => {
  t.same(turnsOf([32, 32, 3, CROWD_DATAGRAMS, 0]), [3, 5]);
});

t.test("an endless crowd cannot keep a turn from ending", async (t) => {
  t.same(turnsOf(new Array(2 * PASSES_MAX).fill(32)), [PASSES_MAX, 2 * PASSES_MAX]);
});

t.test("while packets wait, receiving goes first, but only for a bounded time in each turn", async (t) => {
  t.same(turnsOf(new Array(22).fill(1), 20), [21, 22]);
  const passes = CATCH_UP_MS;
  t.same(turnsOf(new Array(2 * passes).fill(1), Number.POSITIVE_INFINITY), [passes, 2 * passes]);
});

t.test("after a turn that has left its work undone, receiving does not go first again", async (t) => {
  const ended = turnsOf(new Array(CATCH_UP_MS + 2).fill(1), Number.POSITIVE_INFINITY, true);
  t.same(ended, [CATCH_UP_MS, CATCH_UP_MS + 1, CATCH_UP_MS + 2]);
});
