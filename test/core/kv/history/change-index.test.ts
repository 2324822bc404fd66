import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { equalBytes } from "../../../../src/core/base/bytes.ts";
import { ChangeIndex } from "../../../../src/core/kv/history/change-index.ts";
import { encodeEvents, ROW_HEADER_BYTES } from "../../../../src/core/kv/history/event-layout.ts";
import { cutEvents } from "../../../../src/core/kv/history/event-rows.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { fc } from "../../../framework/fast-check.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

/** Long enough that a revision takes several rows. */
const NAMES = Array.from({ length: 10 }, (_, index) => `${index}`.padEnd(500));
/** These two have the same hash. */
const TWINS = ["costarring", "liquid"].map((name) => name + " ".repeat(500));
const KEYS = [...NAMES, ...TWINS].map(text);
const someKey = fc.constantFrom(...KEYS);
const someSlots = fc.array(
  fc.array(fc.uniqueArray(someKey, { minLength: 1 }), { minLength: 1, maxLength: 3 }),
);
const someLookups = fc.array(fc.tuple(someKey, fc.integer({ min: 1, max: 20 }), fc.nat(30)), {
  maxLength: 60,
});

t.test("lookups in any order agree with a plain search, whatever the index has dropped", async () => {
  await fc.assert(
    fc.property(someSlots, someLookups, fc.constantFrom(1, 2000, 5000, 1e9), (slots, lookups, bytesMax) => {
      const newest = new Map<Uint8Array, number>();
      let revision = 0;
      const changesOf = (keys: Uint8Array[]) => {
        revision++;
        const changes = keys.map((key) => ({
          key,
          revision,
          record: undefined,
          previousRevision: newest.get(key) ?? 0,
        }));
        for (const key of keys) newest.set(key, revision);
        return changes;
      };
      const rows = slots.flatMap((slot) => cutEvents(slot.flatMap(changesOf)));
      const eventRows = (from: number) => rows.filter((row) => row.revision >= from);
      const peekEventRow = (from: number, part: number) => {
        const row = eventRows(from).find((one) => one.revision > from || one.part >= part);
        return row && encodeEvents(row.events).subarray(ROW_HEADER_BYTES);
      };
      const state = slots.length % 4 === 0 ? { eventRows } : { eventRows, peekEventRow };
      const index = new ChangeIndex(state, new Bound(bytesMax));
      const budget = new WorkBudget(new Bound(Number.POSITIVE_INFINITY));
      for (const [key, from, work] of lookups) {
        const all = rows.flatMap(({ events }) => events);
        const first = all.find((one) => one.revision >= from && equalBytes(one.key, key));
        deepStrictEqual(index.firstFrom(key, from, work, budget) ?? first, first);
        deepStrictEqual(index.at(key, from), first?.revision === from ? first : undefined);
        if (work === 30 && bytesMax > 2000) deepStrictEqual(index.firstFrom(key, from, 1e9, budget), first);
      }
    }),
    { numRuns: 300 },
  );
});

t.test("a peek that damage has misdirected to a later change of the key is not trusted", async (t) => {
  const key = text("a");
  const rows = [1, 2].flatMap((revision) =>
    cutEvents([{ key, revision, record: undefined, previousRevision: revision - 1 }]),
  );
  let isDamaged = false;
  const state = {
    eventRows(from: number) {
      if (isDamaged) throw new Error("damaged");
      return rows.slice(from - 1);
    },
    peekEventRow: () => encodeEvents(rows[1]?.events ?? []).subarray(ROW_HEADER_BYTES),
  };
  const newIndex = () => new ChangeIndex(state, new Bound(1e9));
  const [index, budget] = [newIndex(), new WorkBudget(new Bound(Number.POSITIVE_INFINITY))];
  t.equal(index.firstFrom(key, 1, 100, budget)?.revision, 1);
  isDamaged = true;
  t.throws(() => index.firstFrom(key, 1, 100, budget), /damaged/);
  t.throws(() => newIndex().at(key, 1), /damaged/);
});

t.test("only the scans up to a revision are dropped", async (t) => {
  const key = text("a");
  const rows = [1, 2].flatMap((revision) =>
    cutEvents([{ key, revision, record: undefined, previousRevision: revision - 1 }]),
  );
  const index = new ChangeIndex({ eventRows: (from) => rows.slice(from - 1) }, new Bound(1e9));
  const budget = new WorkBudget(new Bound(Number.POSITIVE_INFINITY));
  const found = (work: number) => [1, 2].map((from) => index.firstFrom(key, from, work, budget)?.revision);
  t.same(found(100), [1, 2]);
  index.dropUpTo(1);
  t.same(found(0), [undefined, 2]);
});

t.test("neighboring keys share the reads of their two rows, whose memory is only lent", async (t) => {
  const keys = ["a", "b", "c"].map(text);
  const changesAt = (revision: number) =>
    keys.map((key) => ({ key, revision, record: undefined, previousRevision: revision - 1 }));
  const lent: Uint8Array[] = [];
  const peekEventRow = (revision: number) => {
    lent.at(-1)?.fill(0);
    lent.push(encodeEvents(changesAt(revision)).subarray(ROW_HEADER_BYTES));
    return lent.at(-1);
  };
  const index = new ChangeIndex({ eventRows: () => [], peekEventRow }, new Bound(1e9));
  for (const [at, key] of keys.entries())
    for (const revision of [2, 1]) t.same(index.at(key, revision), changesAt(revision)[at]);
  t.equal(lent.length, 2);
});
