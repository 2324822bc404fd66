import t from "tap";
import { TickTimer } from "../../../src/client/calls/tick-timer.ts";
import { World } from "../world.ts";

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

t.test("a late tick first lets the waiting answers in", async (t) => {
  t.same(await orderAfter(0), ["tick 0", "answer"]);
  t.same(await orderAfter(200), ["answer", "tick 190"]);
});

t.test("a late tick does not follow a stop", async (t) => {
  t.same(await orderAfter(200, (timer) => timer.stop()), ["answer"]);
});
