import { deepStrictEqual, equal } from "node:assert/strict";
import t from "tap";
import { SortedList } from "../../../src/core/kv/sorted-list.ts";
import { fc } from "../../framework/fast-check.ts";

interface Item {
  readonly id: number;
  readonly step: number;
}

const someId = fc.nat(3_000);
/** Runs are long enough to split, merge and empty chunks. */
const someStep = fc.record({
  start: someId,
  count: fc.oneof(fc.nat(3), someId),
  stride: fc.constantFrom(-1, 1, 7),
  adds: fc.boolean(),
  copies: fc.boolean(),
});

function check(list: SortedList<Pick<Item, "id">, Item>, items: readonly Item[], id: number): void {
  const rest = items.filter((item) => item.id >= id);
  deepStrictEqual([...list.from({ id })], rest);
  equal(list.size, items.length);
  equal(list.first, items[0]);
  equal(list.get({ id }), rest[0]?.id === id ? rest[0] : undefined);
  equal(list.count({ id }, { id: id + 1_500 }), rest.filter((item) => item.id < id + 1_500).length);
}

t.test("a list matches a sorted array after any changes, and its copies never change", async () => {
  await fc.assert(
    fc.property(fc.array(someStep, { maxLength: 12 }), someId, (steps, probe) => {
      const model = new Map<number, Item>();
      const list = new SortedList<Pick<Item, "id">, Item>((left, right) => left.id < right.id);
      const kept = steps.flatMap(({ start, count, stride, adds, copies }, step) => {
        for (let at = 0; at < count; at++) {
          const item = { id: (start + 3_000 + at * stride) % 3_000, step };
          if (adds) list.set(model.set(item.id, item).get(item.id)!);
          else {
            model.delete(item.id);
            list.delete(item);
          }
        }
        const items = [...model.values()].sort((left, right) => left.id - right.id);
        for (const id of [0, start, probe]) check(list, items, id);
        return copies ? [{ copy: list.copy(), items }] : [];
      });
      for (const { copy, items } of kept) check(copy, items, 0);
    }),
    { numRuns: 100 },
  );
});
