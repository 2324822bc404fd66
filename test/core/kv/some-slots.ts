import type { Operation } from "../../../src/core/kv/command.ts";
import { fc } from "../../framework/fast-check.ts";
import { del, delRange, put, putAll } from "../../framework/fixtures/test-state.ts";

const someKey = fc.constantFrom("a", "b", "c", "d");
const someOperation: fc.Arbitrary<Operation> = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(someKey, fc.nat(9)).map(([key, value]) => put(key, `${value}`)) },
  { weight: 2, arbitrary: someKey.map((key) => del(key)) },
  fc
    .uniqueArray(someKey, { minLength: 1 })
    .map((keys) => putAll(Object.fromEntries(keys.map((key) => [key, "y"])))),
  someKey.map((start) => delRange(start, undefined, { kind: "up-to", keys: 3 })),
);

/** The changes of one slot, and the flush that follows. */
export const someSlot = fc.record({
  operations: fc.array(someOperation, { maxLength: 4 }),
  seals: fc.boolean(),
  flushes: fc.boolean(),
});
