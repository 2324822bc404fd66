import t from "tap";
import { CROWD_DATAGRAMS, PASSES_MAX, TurnSchedule } from "../../src/node/loop.ts";

/** Runs passes of the loop with these numbers of requests. Returns the passes, from 1, at whose end a turn ended. */
function turnsOf(requests: readonly number[]): number[] {
  const waiting: (() => void)[] = [];
  const ended: number[] = [];
  let pass = 0;
  const turns = new TurnSchedule({ soon: (action) => void waiting.push(action) }, () => ended.push(pass));
  for (const count of requests) {
    pass++;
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
