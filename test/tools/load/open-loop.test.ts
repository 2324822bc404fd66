import { setImmediate as nextPass } from "node:timers/promises";
import t from "tap";
import { runOpenLoop } from "../../../src/tools/load/open-loop.ts";

/** Offers 1,000 requests in one simulated second to a server that answers at the times that `answers` allows. */
function offer(answers: (nowMs: number) => boolean) {
  let nowMs = 0;
  const waiting: (() => void)[] = [];
  return runOpenLoop({
    rate: 1000,
    outstanding: 4,
    warmUpMs: 100,
    windowMs: 1000,
    clock: { nowMs: () => nowMs, wallMs: () => 0 },
    request: () => new Promise<void>((resolve) => waiting.push(resolve)),
    tick: () => {
      if (answers(++nowMs)) for (const answer of waiting.splice(0)) answer();
      return nextPass();
    },
    onStart: () => undefined,
    onEnd: () => undefined,
  });
}

t.test("a server that keeps up gets the offered rate", async (t) => {
  t.has(await offer(() => true), { ops: 1000, secs: 1, errors: 0, max: 2 });
});

t.test("a stall counts for every request that was due during it, sent or not", async (t) => {
  const { p50, p99, errors } = await offer((nowMs) => nowMs < 200 || nowMs >= 800);
  t.ok(p50 > 200 && p99 > 580, `p50 is ${p50}, p99 is ${p99}`);
  t.equal(errors, 0);
});

t.test("requests that were never sent are errors, and their wait counts", async (t) => {
  const { ops, errors, p50 } = await offer((nowMs) => nowMs > 3500);
  t.strictSame({ ops, errors }, { ops: 0, errors: 1000 });
  t.ok(p50 > 2400);
});
