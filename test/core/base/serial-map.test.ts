import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { SerialMap } from "../../../src/core/base/serial-map.ts";
import { fc } from "../../framework/fast-check.ts";

/** Many of these keys share a cell, also beyond 32 bits. */
const someKey = fc
  .tuple(fc.constantFrom(0, 8, 64, 2 ** 32, 2 ** 52), fc.nat(5))
  .map(([base, more]) => base + more);

t.test("it behaves like a Map, even when keys collide", async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(someKey, fc.boolean(), someKey), { size: "medium" }), (steps) => {
      const [serial, model] = [new SerialMap(), new Map<number, object>()];
      for (const [index, [key, isSet, asked]] of steps.entries()) {
        for (const map of [serial, model]) {
          if (isSet) map.set(key, { index });
          else map.delete(key);
        }
        deepStrictEqual([serial.size, serial.get(asked)], [model.size, model.get(asked)]);
        deepStrictEqual(
          serial.entries(),
          [...model].sort(([left], [right]) => left - right),
        );
      }
    }),
  );
});
