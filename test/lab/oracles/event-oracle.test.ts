import t from "tap";
import { slot } from "../../../src/core/base/ids.ts";
import type { ChangeRecord } from "../../../src/core/kv/history/change-record.ts";
import type { Row } from "../../../src/core/kv/slot-effects.ts";
import { checkEvents } from "../../../src/lab/oracles/event-oracle.ts";
import { Model } from "../../../src/lab/oracles/reference/model.ts";
import { StateRows } from "../../../src/lab/oracles/state-rows.ts";
import { apply } from "./commands.ts";

const bytes = (words: string): Uint8Array => new TextEncoder().encode(words);

/** A model after three slots, and the rows that are right for its changes. */
function world() {
  const model = new Model();
  apply(model, 10, { sequence: 1, value: "a" }, { sequence: 2, key: "l", value: "b" });
  apply(model, 20, { sequence: 3, key: "l" }, { sequence: 4, value: "c" });
  apply(model, 30, { sequence: 5, value: "d" });
  const changed = (key: string, revision: number, previousRevision: number): ChangeRecord => ({
    key: bytes(key),
    revision,
    record: model.recordAtRevision(key, revision),
    previousRevision,
  });
  const first = [changed("k", 1, 0), changed("l", 2, 0)];
  const second = [changed("l", 3, 2), changed("k", 4, 1)];
  const rows: Row[] = [
    { table: "tombstones", key: bytes("l"), revision: 3 },
    { table: "events", revision: 2, part: 0, events: first },
    { table: "events", revision: 4, part: 0, events: second },
    { table: "events", revision: 5, part: 0, events: [changed("k", 5, 4)] },
  ];
  const check = (given: readonly Row[], compacted = 0): void => {
    const state = new StateRows();
    const meta = { ...model.metaAt(4), compacted };
    for (const row of given) state.write(row);
    Object.assign(state, { watermark: slot(4), meta });
    checkEvents("n1", state, model);
  };
  return { rows, first, second, check };
}

const without = (rows: readonly Row[], revision: number): Row[] =>
  rows.filter((row) => row.table !== "events" || row.revision !== revision);
const withEvents = (rows: readonly Row[], revision: number, events: readonly ChangeRecord[]): Row[] =>
  rows.map((row) => (row.table === "events" && row.revision === revision ? { ...row, events } : row));

t.test("stored changes match the slots, and compacted ones may be missing", async (t) => {
  const { rows, check } = world();
  t.doesNotThrow(() => check(rows));
  t.doesNotThrow(() => check(rows, 3));
  t.doesNotThrow(() => check(without(rows.slice(1), 2), 3));
});

t.test("a change that is missing, twice there, of another order or of another past is noticed", async (t) => {
  const { rows, first, second, check } = world();
  const [kept, gone] = second as [ChangeRecord, ChangeRecord];
  t.throws(() => check(without(rows, 4)), /^I18.*has 3 changes, not 5/);
  t.throws(() => check(without(rows, 4), 3), /^I18.*has 1 changes, not 2/);
  t.throws(() => check(withEvents(rows, 2, [...first, ...first])), /^I18.*after/);
  t.throws(() => check(withEvents(rows, 2, [...first].reverse())), /^I18/);
  t.throws(() => check(withEvents(rows, 4, [kept, { ...gone, previousRevision: 0 }])), /^I18.*k@4 after 0/);
  t.throws(() => check(withEvents(rows, 4, [kept, { ...gone, record: undefined }])), /^I18.*k@4/);
  t.throws(() => check(withEvents(rows, 4, [kept, { ...gone, key: bytes("m") }])), /^I18.*m@4/);
});

t.test("a key that is gone leaves the way to its last change, until that is forgotten", async (t) => {
  const { rows, check } = world();
  t.throws(() => check(rows.slice(1)), /^I18.*l was deleted at revision 3, but its tombstone is missing/);
  const wrong: Row = { table: "tombstones", key: bytes("l"), revision: 2 };
  t.throws(() => check([wrong, ...rows.slice(1)]), /^I18.*its tombstone is 2/);
});
