import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { EventHistory } from "../../../../src/core/kv/history/event-history.ts";
import { cutEvents } from "../../../../src/core/kv/history/event-rows.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import type { AppliedState } from "../../../../src/core/kv/state.ts";
import { fc } from "../../../framework/fast-check.ts";
import { delRange, putAll, TestState, text } from "../../../framework/fixtures/test-state.ts";
import { changesOf, Recorded } from "../recorded.ts";
import { someSlot } from "../some-slots.ts";

t.test("changes can be read from any revision and for any key, whatever was flushed", async () => {
  await fc.assert(
    fc.property(fc.array(someSlot, { maxLength: 25 }), fc.nat(), (slots, chance) => {
      const recorded = new Recorded();
      for (const { operations, seals, flushes } of slots) {
        recorded.apply(operations);
        if (seals) recorded.seal();
        if (flushes) recorded.flush();
        const { events, all } = recorded;
        const at = 1 + (chance % (events.revision + 1));
        deepStrictEqual(
          [...events.events(at)],
          all.filter(({ revision }) => revision >= at),
        );
        for (const key of ["a", "b", "c", "d"]) {
          const own = all.filter(
            (event) => Buffer.from(event.key).toString() === key && event.revision <= at,
          );
          deepStrictEqual(changesOf(events, key, at), own.reverse());
        }
      }
    }),
    { numRuns: 300 },
  );
});

t.test("a large revision is scanned twice, not once per change", async (t) => {
  const recorded = new Recorded();
  const keys = Array.from({ length: 1000 }, (_, index) => `k${1000 + index}`);
  for (let part = 0; part < keys.length; part += 100)
    recorded.apply([putAll(Object.fromEntries(keys.slice(part, part + 100).map((key) => [key, "x"])))]);
  recorded.apply([delRange("", undefined, { kind: "exactly", keys: 1000 })]);
  const budget = new WorkBudget(new Bound(Number.POSITIVE_INFINITY));
  for (const key of keys) {
    const deleted = recorded.events.at(text(key), 11, budget);
    const before = recorded.events.at(text(key), deleted.previousRevision, budget);
    t.equal(Buffer.from(before.key).toString(), key);
  }
  t.ok(budget.spent < 25_000, `${budget.spent} changes for 2,000 lookups`);
});

t.test("keys that alternate between many wide revisions cost little each", async (t) => {
  const recorded = new Recorded();
  const keys = Array.from({ length: 2000 }, (_, index) => `k${1000 + index}`);
  for (let part = 0; part < 10; part++)
    recorded.apply([
      putAll(Object.fromEntries(keys.flatMap((key, index) => (index % 10 === part ? [[key, "x"]] : [])))),
    ]);
  const budget = new WorkBudget(new Bound(Number.POSITIVE_INFINITY));
  for (const [index, key] of [...keys.entries()].reverse())
    recorded.events.at(text(key), 1 + (index % 10), budget);
  t.ok(budget.spent < 4 * keys.length, `${budget.spent}`);
});

t.test("revisions that exceed the cache do not evict each other on every key", async (t) => {
  const keys = Array.from({ length: 30_000 }, (_, index) => text(`k${100_000 + index}`));
  const rows = [1, 2].flatMap((revision) => [
    ...cutEvents(keys.map((key) => ({ key, revision, record: undefined, previousRevision: 0 }))),
  ]);
  const state: Pick<AppliedState, "eventRows"> = {
    eventRows: (from) => rows.filter(({ revision }) => revision >= from),
  };
  const events = new EventHistory(state as AppliedState, {
    revision: 2,
    compacted: 0,
    authors: { named: () => undefined },
  });
  const budget = new WorkBudget(new Bound(10 * keys.length));
  const isFound = (key: Uint8Array): boolean =>
    [1, 2].every((revision) => events.at(key, revision, budget).key === key);
  t.ok(
    keys.every((key) => isFound(key) && !budget.isSpent),
    `${budget.spent}`,
  );
  t.ok(isFound(keys[0]!), "an earlier key is found again");
});

t.test(
  "the value that a new change has replaced is found without a search in the changes on disk",
  async (t) => {
    const recorded = new Recorded();
    for (const key of ["stored", "just flushed"]) {
      recorded.apply([putAll({ [key]: `first ${key}` })]);
      recorded.seal();
      recorded.flush();
    }
    for (const value of ["second", "third"])
      recorded.apply([putAll({ stored: value, "just flushed": value })]);
    const { events } = recorded;
    const searches = t.capture(TestState.prototype, "eventRows", TestState.prototype.eventRows);
    const replaced = [...events.events(3)].map((change) => events.replacedBy(change));
    t.same(
      replaced.map((record) => typeof record === "object" && Buffer.from(record.value).toString()).sort(),
      ["first just flushed", "first stored", "second", "second"],
    );
    t.equal(searches().length, 0);
  },
);
