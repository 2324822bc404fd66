import t from "tap";
import { Counter } from "../../../src/tools/dev/counter.ts";

const giving = (value: number) => async () => value;

async function counterAt(value: number) {
  const counter = new Counter("n");
  for (let next = 1; next <= value; next++) await counter.increment(giving(next));
  return counter;
}

t.test("concurrent requests may be answered in any order", async (t) => {
  const counter = await counterAt(1);
  await t.resolves(
    Promise.all([counter.increment(giving(3)), counter.increment(giving(2)), counter.read(giving(1))]),
  );
  await t.resolves(counter.read(giving(3)));
});

t.test("a lost write, a stale read and a write that was applied twice are found", async (t) => {
  await t.rejects((await counterAt(2)).increment(giving(2)), /gave 2, not 3 or more/);
  await t.rejects((await counterAt(2)).read(giving(1)), /a read of n gave 1, not 2 or more/);
  await t.rejects((await counterAt(2)).read(giving(Number.NaN)), /gave NaN/);
  await t.rejects((await counterAt(2)).increment(giving(4)), /applied twice/);
  const counter = await counterAt(0);
  await t.rejects(
    Promise.all([counter.increment(giving(2)), counter.increment(giving(2))]),
    /two increments/,
  );
});
