import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import type { ChangeRecord } from "../../../../src/core/kv/history/change-record.ts";
import { encodeEvents } from "../../../../src/core/kv/history/event-layout.ts";
import { cutEvents } from "../../../../src/core/kv/history/event-rows.ts";
import { PackedChanges } from "../../../../src/core/kv/memtable/packed-changes.ts";
import { packedEventRows } from "../../../../src/core/kv/memtable/packed-rows.ts";
import { fc } from "../../../framework/fast-check.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { record } from "../test-rows.ts";

/** Without a length: a delete. */
function change(key: string, revision: number, valueBytes?: number | null): ChangeRecord {
  const made = typeof valueBytes === "number" ? record(revision, valueBytes) : undefined;
  made?.value.fill(revision);
  return { key: text(key), revision, record: made, previousRevision: revision - 1 };
}

function packed(events: readonly ChangeRecord[]) {
  const changes = new PackedChanges();
  for (const row of cutEvents(events)) changes.add(row);
  return changes;
}

t.test("changes of any size round-trip, and match the on-disk encoding", async () => {
  const someLength = fc.option(fc.constantFrom(0, 1, 300, 1900, 9000, 65_000, 131_072, 200_000));
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom("a", "b", "c"), someLength), { maxLength: 40 }),
      (drawn) => {
        const events = drawn.map(([key, length], index) => change(key, index + 1, length));
        const changes = packed(events);
        deepStrictEqual(
          [...packedEventRows(changes, 0)].flatMap((row) => row.events),
          events,
        );
        for (const row of [...packedEventRows(changes, 0)])
          deepStrictEqual(row.encoded, encodeEvents(row.events));
        for (const key of ["a", "b", "c"]) {
          const last = events[drawn.findLastIndex(([other]) => other === key)];
          deepStrictEqual(
            [changes.get(text(key))?.key, changes.get(text(key))?.record],
            [last?.key, last?.record],
          );
        }
      },
    ),
  );
});

t.test("added changes keep no reference to the caller's memory", async (t) => {
  const event = change("a", 7, 3);
  const changes = packed([event]);
  event.key.fill(0);
  event.record?.value.fill(0);
  t.same([...packedEventRows(changes, 0)][0]?.events, [change("a", 7, 3)]);
});

t.test("a value counts once, though its key's row and its change hold it", async (t) => {
  t.equal(packed([change("k", 1, 15_000)]).bytes - packed([change("k", 1, 10_000)]).bytes, 5000);
});
