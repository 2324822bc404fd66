import t from "tap";
import { bursts } from "../../../../src/cli/kvcli/data/bursts.ts";

const sum = (a: number, b: number): number => a + b;

t.test("the last burst comes before the failure of its source", async (t) => {
  async function* failing() {
    yield* [1, 2];
    throw new Error("broken");
  }
  const merged = bursts(failing(), 60_000, sum);
  t.same(await merged.next(), { value: 3, done: false });
  await t.rejects(merged.next(), /broken/);
});

t.test("a source that never pauses still has bursts, which lose nothing", async (t) => {
  let count = 0;
  const merged = bursts({ next: async () => ({ value: [++count] }) }, 1, (a, b) => [...a.slice(0, 1), ...b]);
  const [first, second] = [await merged.next(), await merged.next()];
  t.equal(second.value[0], first.value.at(-1) + 1);
});
