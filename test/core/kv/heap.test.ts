import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { Heap } from "../../../src/core/kv/heap.ts";
import { fc } from "../../framework/fast-check.ts";

t.test("pop returns the minimum, whatever was pushed in between", async () => {
  await fc.assert(
    fc.property(fc.array(fc.option(fc.nat(50)), { maxLength: 80 }), (steps) => {
      const heap = new Heap<{ at: number }>((left, right) => left.at < right.at);
      const model: number[] = [];
      for (const step of steps) {
        if (step === null) {
          deepStrictEqual(heap.pop()?.at, model.sort((left, right) => left - right).shift());
        } else {
          heap.push({ at: step });
          model.push(step);
        }
        deepStrictEqual(heap.size, model.length);
        deepStrictEqual(heap.first?.at, model.length === 0 ? undefined : Math.min(...model));
      }
    }),
  );
});
