import t from "tap";
import { TickTimer } from "../../../src/core/base/tick-timer.ts";
import { World } from "../../framework/simulation/fake-nodes.ts";

/** Plans a tick in 10 ms and holds the process up. Returns the order of the tick and of an answer that came meanwhile. */
async function orderAfter(stallMs: number, onAnswer: (timer: TickTimer) => void = () => {}) {
  const world = new World();
  const order: string[] = [];
  const timer = new TickTimer({ clock: world, timers: world }, (lateMs) => order.push(`tick ${lateMs}`));
  timer.tickBy(10, 0);
  world.after(11, () => {
    order.push("answer");
    onAnswer(timer);
  });
  world.stall(stallMs);
  await world.run(100);
  return order;
}

t.test("a late tick lets pending replies be processed first", async (t) => {
  t.same(await orderAfter(0), ["tick 0", "answer"]);
  t.same(await orderAfter(200), ["answer", "tick 190"]);
});

t.test("a late tick does not fire after a stop", async (t) => {
  t.same(await orderAfter(200, (timer) => timer.stop()), ["answer"]);
});

/** Plans a tick in 100 ms, and learns at `nowMs` that nothing is due before `dueMs`. Returns the times of the ticks. */
async function ticksAfter(nowMs: number, dueMs: number) {
  const world = new World();
  const ticks: number[] = [];
  const timer = new TickTimer({ clock: world, timers: world }, () => ticks.push(world.nowMs()));
  timer.tickBy(100, 0);
  world.stall(nowMs);
  timer.tickAt(dueMs, nowMs);
  await world.run(2000);
  return ticks;
}

t.test("a tick is postponed only if that gains enough, but can always be moved earlier", async (t) => {
  t.same(
    [await ticksAfter(0, 1000), await ticksAfter(0, 300), await ticksAfter(0, 50)],
    [[1000], [100], [50]],
  );
});

t.test("an overdue tick is not postponed", async (t) => {
  t.same(await ticksAfter(400, 1000), [400]);
});
