import t from "tap";
import { Ticker } from "../../../src/core/base/ticker.ts";

/** A started ticker in virtual time. `idleMs`: its owner asks for quiescence of this length at each tick. */
function started(idleMs?: number) {
  let nowMs = 0;
  const set = new Set<{ dueMs: number; periodMs: number; action: () => void }>();
  const add = (delayMs: number, periodMs: number, action: () => void) => {
    const timer = { dueMs: nowMs + delayMs, periodMs, action };
    set.add(timer);
    return { cancel: () => set.delete(timer) };
  };
  const ticks: number[] = [];
  const late: number[] = [];
  const ticker = new Ticker(
    {
      clock: { nowMs: () => nowMs },
      timers: {
        after: (ms, action) => add(ms, Infinity, action),
        every: (ms, action) => add(ms, ms, action),
      },
    },
    (lateMs) => {
      ticks.push(nowMs);
      if (lateMs > 0) late.push(lateMs);
      if (idleMs !== undefined) ticker.quiesce(idleMs);
    },
  );
  ticker.start();
  /** The times of the ticks since the last call. */
  const runTo = (endMs: number, stepMs = 1) => {
    while (nowMs < endMs) {
      nowMs += stepMs;
      for (const timer of [...set].filter(({ dueMs }) => dueMs <= nowMs)) {
        timer.dueMs = nowMs + timer.periodMs;
        timer.action();
      }
    }
    return ticks.splice(0);
  };
  return { ticker, runTo, late };
}

t.test("it quiesces after ten quiet ticks, and an event brings ten more", async (t) => {
  const { ticker, runTo } = started(50);
  t.same(runTo(205).slice(8), [90, 100, 150, 200]);
  ticker.wake();
  t.same(runTo(360), [215, 225, 235, 245, 255, 265, 275, 285, 295, 305, 355]);
});

t.test("an event never delays a tick", async (t) => {
  const { ticker, runTo } = started(50);
  runTo(147);
  ticker.wake();
  t.same(runTo(165), [150, 160]);
});

t.test("it ticks with a regular event, and on its own timer once that event stops", async (t) => {
  const { ticker, runTo } = started();
  runTo(105);
  ticker.follow(75);
  t.same(runTo(160), []);
  ticker.follow(75);
  t.same(runTo(161), [160]);
  ticker.follow(75);
  t.same(runTo(250), [235, 245], "an event right after a tick is no further tick");
});

t.test("a pause of the process counts as a delay, but idling does not", async (t) => {
  const { runTo, late } = started(50);
  runTo(200);
  runTo(700, 500);
  t.same(late, [450]);
});

t.test("nothing starts a stopped ticker", async (t) => {
  const { ticker, runTo } = started(50);
  runTo(120);
  ticker.stop();
  ticker.follow(75);
  ticker.wake();
  t.same(runTo(500), []);
});
