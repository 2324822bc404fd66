import { deepStrictEqual, ok } from "node:assert/strict";
import t from "tap";
import { BOUNDS, Bound } from "../../../../src/core/base/bounds.ts";
import { type ChangeRecord, replacesRecord } from "../../../../src/core/kv/history/change-record.ts";
import { EventHistory } from "../../../../src/core/kv/history/event-history.ts";
import { NextChange, type Standing } from "../../../../src/core/kv/history/next-change.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import type { KeyRecord } from "../../../../src/core/kv/key-record.ts";
import { fc } from "../../../framework/fast-check.ts";
import { put, putAll, text } from "../../../framework/fixtures/test-state.ts";
import { Recorded } from "../recorded.ts";
import { someSlot } from "../some-slots.ts";

t.test("a key's next change is found however often its search is interrupted by more of them", async () => {
  await fc.assert(
    fc.property(
      fc.array(someSlot, { minLength: 2, maxLength: 25 }),
      fc.nat(),
      fc.nat(),
      (slots, split, at) => {
        const recorded = new Recorded();
        const later = slots.splice(1 + (split % (slots.length - 1)));
        for (const { operations } of slots) recorded.apply(operations);
        const { events, all } = recorded;
        const revision = at % (events.revision + 1);
        const key = text("a");
        const expected = all.find((event) => Buffer.from(event.key).equals(key) && event.revision > revision);
        const search = new NextChange(events, key, revision);
        let found: Standing | undefined;
        for (let run = 0; found === undefined; run++) {
          found = search.run(new WorkBudget(new Bound(1)));
          const next = later.shift();
          if (next !== undefined) recorded.apply(next.operations);
          if (run > 1000) throw new Error("it never ends");
        }
        deepStrictEqual(
          found.replacedBy,
          expected ? (replacesRecord(expected) ? expected : "absent") : "none",
        );
        if (expected) deepStrictEqual(found.last, expected.previousRevision);
      },
    ),
    { numRuns: 300 },
  );
});

t.test("a key's old version is found without scanning its whole history", async (t) => {
  const recorded = new Recorded();
  for (let slot = 1; slot <= 1000; slot++)
    recorded.apply([put(slot === 200 || slot === 900 ? "cold" : "hot", "x")]);
  const next = (key: string, revision: number) => {
    const budget = new WorkBudget(new Bound(Number.POSITIVE_INFINITY));
    const found = new NextChange(recorded.events, text(key), revision).run(budget)?.replacedBy;
    return { found: typeof found === "object" ? found.revision : found, spent: budget.spent };
  };
  t.match(next("hot", 500), { found: 501 });
  t.ok(next("hot", 500).spent < 30, "one that changes often is met on the way up");
  t.match(next("cold", 500), { found: 900 });
  t.ok(next("cold", 500).spent < 60, "one that changes rarely is down soon");
  t.match(next("cold", 900), { found: "none" });
});

t.test("a key that has changed only once since needs no forward search", async (t) => {
  const recorded = new Recorded();
  for (const key of ["a", "b", "a"]) recorded.apply([put(key, "x")]);
  const events = t.capture(recorded.events, "firstAfter", recorded.events.firstAfter);
  t.match(new NextChange(recorded.events, text("a"), 1).run(new WorkBudget(new Bound(100))), {
    last: 1,
    replacedBy: { revision: 3 },
  });
  t.same(
    events().map(({ args: [, , work] }) => work),
    [0],
  );
});

t.test("the forward search pauses inside a revision of many changes, and goes on from there", async (t) => {
  const recorded = new Recorded();
  recorded.apply([
    putAll(Object.fromEntries(Array.from({ length: 2000 }, (_, index) => [`k${index}`, "x"]))),
  ]);
  for (let slot = 0; slot < 1000; slot++) recorded.apply([put("hot", "x")]);
  const search = new NextChange(recorded.events, text("hot"), 0);
  const spent: number[] = [];
  let found: Standing | undefined;
  while (found === undefined) {
    const budget = new WorkBudget(new Bound(100));
    found = search.run(budget);
    spent.push(budget.spent);
  }
  t.same(found, { last: 0, replacedBy: "absent" });
  t.ok(Math.max(...spent) < 500 && spent.length < 50, `${spent}`);
});

t.test("the keys of a list share one scan, however often and in whatever order they changed", async (t) => {
  const keys = Array.from({ length: 100 }, (_, index) => `k${index}`);
  const cost = (versions: number, isByKey: boolean): number => {
    const recorded = new Recorded();
    const all = Object.fromEntries(keys.map((key) => [key, "x"]));
    recorded.apply([putAll(all)]);
    const times = Array.from({ length: versions });
    if (isByKey) for (const key of keys) recorded.apply(times.map(() => put(key, "y")));
    else for (const _ of times) recorded.apply([putAll(all)]);
    const budget = new WorkBudget(new Bound(Number.POSITIVE_INFINITY));
    const found = keys.map((key) => new NextChange(recorded.events, text(key), 1).run(budget)?.last);
    t.same(new Set(found), new Set([1]));
    return budget.spent;
  };
  t.equal(cost(200, false), cost(20, false), "rounds of updates cost the same");
  t.ok(cost(200, true) < 1.5 * 200 * keys.length, "at worst, each change is read about once");
});

/** The work of readers that take turns, each listing all keys as of its own early round of updates. */
function costOfLists({ keys = 300, keyBytes = 5, versions = 3, readers = 1, indexBytes = 200_000 }): number {
  const recorded = new Recorded();
  const names = Array.from({ length: keys }, (_, index) => `k${1000 + index}`.padEnd(keyBytes));
  const shuffled = names.map((_, index) => names[(index * 113) % keys]!);
  const ends: number[] = [];
  for (let round = 0; round < readers + versions; round++) {
    for (let at = 0; at < keys; at += 100)
      recorded.apply([putAll(Object.fromEntries(shuffled.slice(at, at + 100).map((key) => [key, "x"])))]);
    ends.push(recorded.events.revision);
  }
  const marks = { revision: recorded.events.revision, compacted: 0, authors: { named: () => undefined } };
  const events = new EventHistory(recorded.state, marks, {
    ...BOUNDS,
    changeIndexBytes: new Bound(indexBytes),
  });
  const budget = new WorkBudget(new Bound(Number.POSITIVE_INFINITY));
  for (const key of names)
    for (const revision of ends.slice(0, readers)) {
      const { last, replacedBy } = new NextChange(events, text(key), revision).run(budget)!;
      const record = events.replacedBy(replacedBy as ChangeRecord, budget) as KeyRecord;
      ok(last > revision - keys / 100 && last <= revision && record.modRevision === last);
    }
  return budget.spent;
}

t.test("lists of keys that changed in random order cost no more than their input", async (t) => {
  for (const shape of [{ keyBytes: 1500 }, { readers: 3 }, { keyBytes: 1500, readers: 2 }]) {
    const [small, large] = [300, 1200].map((keys) => costOfLists({ ...shape, keys }));
    t.ok(large! < 5 * small!, `${JSON.stringify(shape)}: ${small} and ${large}`);
  }
  const [few, many] = [5, 20].map((versions) => costOfLists({ keys: 300, versions }));
  t.ok(many! < 1.5 * few!, `the number of versions hardly matters: ${few} and ${many}`);
});

t.test("keys that do not fit into the index are still found", async (t) => {
  t.ok(costOfLists({ keys: 300, indexBytes: 1 }) > costOfLists({ keys: 300 }));
});

t.test("a key is found in a large revision in steps, even if another search evicts its scan", async (t) => {
  const recorded = new Recorded();
  const keysOf = (prefix: string) => Array.from({ length: 5000 }, (_, index) => `${prefix}${10_000 + index}`);
  for (const prefix of ["a", "b"])
    recorded.apply([putAll(Object.fromEntries(keysOf(prefix).map((key) => [key, "x"])))]);
  const run = (search: NextChange) => {
    const budget = new WorkBudget(new Bound(100));
    return { found: search.run(budget), spent: budget.spent };
  };
  const search = new NextChange(recorded.events, text("b14999"), 0);
  const steps = [run(search)];
  while (steps.at(-1)?.found === undefined) steps.push(run(search));
  t.ok(Math.max(...steps.map(({ spent }) => spent)) < 2500, "no step reads half of the revision");

  const small = new EventHistory(
    recorded.state,
    { revision: 2, compacted: 0, authors: { named: () => undefined } },
    {
      ...BOUNDS,
      changeIndexBytes: new Bound(1),
    },
  );
  let rivals = ["a14999", "b14999"].map((key) => new NextChange(small, text(key), 0));
  for (let turn = 0; turn < 3; turn++) rivals = rivals.filter((rival) => run(rival).found === undefined);
  t.equal(rivals.length, 0);
});
