import t from "tap";
import { indexDraw, keyAt, prefixFor } from "../../bench/load/keys.ts";
import type { Distribution } from "../../bench/load/load.ts";

/** How often each of 100 keys is drawn from evenly spread numbers, the most frequent first. */
function frequencies(distribution: Distribution): readonly number[] {
  let step = 0;
  const draw = indexDraw(distribution, 100, () => (++step * Math.SQRT2) % 1);
  const counts = new Array<number>(100).fill(0);
  for (let count = 0; count < 100_000; count++) counts[draw()]!++;
  return counts.sort((left, right) => right - left);
}

t.test("keys have 16 bytes, and differ by value size", async (t) => {
  t.equal(keyAt(prefixFor(256), 9_876_543).toString(), "key:000009876543");
  t.equal(keyAt(prefixFor(16), 0).toString(), "000g000000000000");
});

t.test("uniform keys are equally frequent", async (t) => {
  t.ok(frequencies("uniform").every((count) => Math.abs(count - 1000) < 20));
});

t.test("the frequency of a zipf key falls with its rank to the power of 0.99", async (t) => {
  const counts = frequencies("zipf");
  t.ok(counts.every((count, index) => Math.abs((count * (index + 1) ** 0.99) / counts[0]! - 1) < 0.03));
});
