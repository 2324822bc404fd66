import { deepStrictEqual } from "node:assert";
import t from "tap";
import { IntervalIndex, type TextInterval } from "../../../src/core/kv/interval-index.ts";
import { seeded } from "../../framework/fixtures/hostile-bytes.ts";

t.test("lookups match a linear scan after any insertions and removals", async () => {
  const below = seeded(5);
  const encoded = (): string => "abcdefgh"[below(8)] as string;
  const index = new IntervalIndex<number>();
  const all = new Map<number, TextInterval>();
  for (let step = 0; step < 3000; step++) {
    if (below(3) > 0 || all.size === 0) {
      const start = encoded().repeat(below(3));
      const interval = { start, end: below(5) === 0 ? undefined : `${encoded()}${encoded()}` };
      index.add(interval, step);
      all.set(step, interval);
    } else {
      const [item, interval] = [...all][below(all.size)] as [number, TextInterval];
      index.remove(interval, item);
      index.remove(interval, item);
      all.delete(item);
    }
    const key = `${encoded()}${encoded()}`;
    const found: number[] = [];
    index.visit(key, (item) => found.push(item));
    const holding = [...all].filter(([, { start, end }]) => start <= key && (end === undefined || key < end));
    const wanted = holding.map(([item]) => item);
    const ascending = (left: number, right: number): number => left - right;
    deepStrictEqual(found.sort(ascending), wanted.sort(ascending));
  }
});
