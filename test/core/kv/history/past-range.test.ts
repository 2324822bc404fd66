import { deepStrictEqual, equal } from "node:assert/strict";
import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { PastRange } from "../../../../src/core/kv/history/past-range.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { fc } from "../../../framework/fast-check.ts";
import { del, delRange, put, putAll, text } from "../../../framework/fixtures/test-state.ts";
import { Recorded } from "../recorded.ts";
import { someSlot } from "../some-slots.ts";

const NO_VALUE = new Uint8Array(0);
const ALL = { start: text(""), end: undefined, limit: 100, bytesMax: 1_000_000, keysOnly: false };

/** Runs something over iterations of little budget; `between` is what happens meanwhile. */
function incrementally<Found>(
  search: { run(budget: WorkBudget): Found | undefined },
  between: () => void,
): Found {
  for (let iteration = 0; iteration < 10_000; iteration++) {
    const found = search.run(new WorkBudget(new Bound(1)));
    if (found !== undefined) return found;
    between();
  }
  throw new Error("it never ends");
}

const someQuery = fc.record({
  start: fc.constantFrom("", "a", "b", "c"),
  end: fc.constantFrom(undefined, "b", "c", "d"),
  limit: fc.integer({ min: 1, max: 5 }),
  keysOnly: fc.boolean(),
  revision: fc.nat(),
  compacted: fc.option(fc.nat(), { freq: 3 }),
});

t.test("a range can be read at any retained revision, during concurrent writes", async () => {
  const someSlots = fc.array(someSlot, { minLength: 1, maxLength: 20 });
  await fc.assert(
    fc.property(someSlots, someSlots, someQuery, (slots, laterSlots, query) => {
      const recorded = new Recorded();
      const step = ({ operations, seals, flushes }: (typeof slots)[number]): void => {
        recorded.apply(operations);
        if (seals) recorded.seal();
        if (flushes) recorded.flush();
      };
      for (const slot of slots) step(slot);
      const compacted = (query.compacted ?? 0) % (recorded.events.revision + 1);
      recorded.apply([{ kind: "compact", revision: compacted }]);
      const kept = recorded.events.revision - compacted;
      const revision = compacted + (query.revision % (kept + 1));
      const end = query.end === undefined ? undefined : text(query.end);
      const { limit, keysOnly } = query;
      const asked = { ...ALL, start: text(query.start), end, limit, keysOnly, revision };
      const later = [...laterSlots];
      const search = new PastRange(recorded, asked);
      const answer = incrementally(search, () => {
        const slot = later.shift();
        if (slot !== undefined) step(slot);
      });
      const inside = recorded
        .contentAt(revision)
        .filter(([key]) => key >= query.start && (query.end === undefined || key < query.end));
      if (answer.kind === "forgotten") throw new Error(`forgotten until ${answer.since}`);
      equal(answer.more, inside.length > limit);
      deepStrictEqual(
        answer.items.map(({ key, record }) => [keyText(key), record]),
        inside
          .slice(0, limit)
          .map(([key, record]) => [key, keysOnly ? { ...record, value: NO_VALUE } : record]),
      );
    }),
    { numRuns: 600 },
  );
});

t.test("a page ends at its limit, and reports whether more keys existed at that revision", async (t) => {
  const recorded = new Recorded();
  recorded.apply([putAll({ a: "1", b: "22", c: "3" })]);
  recorded.apply([del("b"), del("c"), put("bb", "later"), put("d", "later")]);
  const page = (revision: number, limits: { readonly limit?: number; readonly bytesMax?: number }) => {
    const found = new PastRange(recorded, { ...ALL, ...limits, revision }).run(
      new WorkBudget(new Bound(1000)),
    );
    if (found?.kind !== "page") return found?.kind;
    return found.items.map(({ key }) => keyText(key)).join(" ") + (found.more ? " ..." : "");
  };
  t.equal(page(1, {}), "a b c");
  t.equal(page(1, { limit: 2 }), "a b ...");
  t.equal(page(1, { limit: 3 }), "a b c", "what was made later is nothing that follows");
  t.equal(page(1, { bytesMax: 1 }), "a ...", "one at least");
  t.equal(page(1, { bytesMax: 110 }), "a b ...");
  t.equal(page(2, {}), "a c");
  t.equal(page(5, {}), "a bb d");
});

t.test(
  "reading 10,000 keys that were deleted at once takes linear work, bounded per iteration",
  async (t) => {
    const recorded = new Recorded();
    const keys = Array.from({ length: 10_000 }, (_, index) => `k${10_000 + index}`);
    for (let from = 0; from < keys.length; from += 500)
      recorded.apply([putAll(Object.fromEntries(keys.slice(from, from + 500).map((key) => [key, "x"])))]);
    recorded.apply([delRange("", undefined, { kind: "exactly", keys: 10_000 })]);
    const search = new PastRange(recorded, { ...ALL, limit: 10_000, revision: 20 });
    let total = 0;
    let most = 0;
    let found: ReturnType<PastRange["run"]>;
    while (found === undefined) {
      const budget = new WorkBudget(new Bound(1000));
      found = search.run(budget);
      total += budget.spent;
      most = Math.max(most, budget.spent);
    }
    t.equal(found.kind === "page" && found.items.length, 10_000);
    t.ok(total < 150_000, `${total} in all`);
    t.ok(most < 25_000, `${most} in one iteration: a revision is looked at as a whole`);
  },
);
