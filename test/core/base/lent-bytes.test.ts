import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import t from "tap";
import { borrowBytes, returnBytes, SPARE_BYTES_MAX, tailOf } from "../../../src/core/base/lent-bytes.ts";

const MIB = 2 ** 20;
const borrowMany = (count: number, length: number) =>
  Array.from({ length: count }, () => borrowBytes(length));

t.test("memory is lent again only after the holder of its loan has returned it", async (t) => {
  const first = borrowBytes(MIB);
  const tail = tailOf(first, 10);
  returnBytes(first);
  returnBytes(tail.subarray());
  t.not(borrowBytes(MIB).buffer, first.buffer);
  returnBytes(tail);
  t.equal(borrowBytes(MIB - 100).buffer, first.buffer);
  returnBytes(tail);
  t.not(borrowBytes(MIB).buffer, first.buffer, "a second return does not end the next loan");
});

t.test("an array gets no buffer that is much larger", async (t) => {
  returnBytes(borrowBytes(4 * MIB));
  t.equal(borrowBytes(3 * MIB).buffer.byteLength, 3 * MIB);
});

t.test("the pool is bounded, and a full collection empties it", async (t) => {
  const reusedOf = (): number => borrowMany(40, MIB).filter(([first]) => first === 1).length;
  for (const bytes of borrowMany(40, MIB)) returnBytes(bytes.fill(1));
  t.equal(reusedOf(), SPARE_BYTES_MAX / MIB);
  for (const bytes of borrowMany(40, MIB)) returnBytes(bytes.fill(1));
  await setImmediate();
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  t.equal(reusedOf(), 0);
});
