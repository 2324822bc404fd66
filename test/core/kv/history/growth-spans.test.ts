import { equal } from "node:assert/strict";
import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import type { Slot as SlotNumber } from "../../../../src/core/base/ids.ts";
import type { ChangeRecord } from "../../../../src/core/kv/history/change-record.ts";
import { GrowthSpans, growthBy } from "../../../../src/core/kv/history/growth-spans.ts";
import { isInInterval } from "../../../../src/core/kv/key-record.ts";
import { FRESH_META } from "../../../../src/core/kv/state.ts";
import { fc } from "../../../framework/fast-check.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const LONG = "b".repeat(128);
const someKey = fc.constantFrom("a", "a1", "b", LONG, `${LONG}1`, `${LONG}2`, "c").map(text);
const someChange = fc.tuple(someKey, fc.constantFrom("create", "create", "update", "delete", "late"));

type Slot = readonly (readonly [key: Uint8Array, kind: string])[];

function changeOf(key: Uint8Array, kind: string, revision: number): ChangeRecord {
  const createRevision = kind === "create" ? revision : 0;
  const record = { value: key, createRevision, modRevision: revision, version: 1, leaseId: 0 };
  const change = { key, revision, previousRevision: 0, record: undefined };
  if (kind === "late") return { ...change, effectiveRevision: 0 };
  return kind === "delete" ? change : { ...change, record };
}

function applied(slots: readonly Slot[], spansMax: number) {
  const spans = new GrowthSpans(0, new Bound(spansMax));
  const changes: ChangeRecord[] = [];
  for (const slot of slots) {
    const events = slot.map(([key, kind], index) => changeOf(key, kind, changes.length + index + 1));
    changes.push(...events);
    const revision = changes.length;
    spans.add({
      slot: 1 as SlotNumber,
      rows: [{ table: "events", revision, part: 0, events }],
      meta: { ...FRESH_META, revision },
    });
  }
  return { spans, changes };
}

t.test("a known stretch has the growth of its changes, and no late removal", async () => {
  const someSlots = fc.array(fc.array(someChange, { maxLength: 3 }), { maxLength: 12 });
  const someInterval = fc.record({ start: someKey, end: fc.option(someKey, { nil: undefined }) });
  await fc.assert(
    fc.property(
      someSlots,
      someInterval,
      fc.nat(20),
      fc.nat(20),
      fc.constantFrom(2, 99),
      (slots, interval, wanted, stored, max) => {
        const { spans, changes } = applied(slots, max);
        const weightAt = (revision: number) => Number(revision <= wanted) - Number(revision <= stored);
        for (let from = Math.min(wanted, stored) + 1; from <= changes.length; from++) {
          const { last, growth } = spans.stretchFrom(from, interval, weightAt);
          equal(last >= from, true);
          if (growth === undefined) continue;
          const within = changes.slice(from - 1, last).filter(({ key }) => isInInterval(key, interval));
          equal(
            within.some((change) => "effectiveRevision" in change),
            false,
          );
          equal(
            growth + 0,
            within.reduce((sum, change) => sum + weightAt(change.revision) * growthBy(change), 0),
          );
        }
      },
    ),
    { numRuns: 2000 },
  );
});

t.test("updates, and slots within or outside of the interval, need no reading", async (t) => {
  const slot = (kind: string, ...keys: string[]): Slot => keys.map((key) => [text(key), kind]);
  const slots = [
    slot("create", "a1", "a2"),
    slot("update", "a1", "c"),
    slot("create", "c"),
    slot("delete", "a2"),
  ];
  const interval = { start: text("a"), end: text("b") };
  t.same(
    applied(slots, 9).spans.stretchFrom(1, interval, () => -1),
    { last: 6, growth: -1 },
  );
  t.same(
    applied(slots, 2).spans.stretchFrom(1, interval, () => -1),
    { last: 2, growth: undefined },
    "the oldest are dropped",
  );
});
