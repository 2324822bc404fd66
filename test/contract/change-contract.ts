import type { Test } from "tap";
import { ROOT_GROUP } from "../../src/core/base/ids.ts";
import type { ChangeRecord } from "../../src/core/kv/history/change-record.ts";
import type { Row } from "../../src/core/kv/slot-effects.ts";
import { FRESH_META } from "../../src/core/kv/state.ts";
import type { StateStorage, Storage } from "../../src/node/storage/storage.ts";
import {
  bytesOf,
  comparable,
  entryWrite,
  flush,
  flushOf,
  learned,
  pattern,
  promise,
  record,
  write,
} from "../framework/storage/storage-fixture.ts";
import type { MakeStorage } from "../framework/storage/storage-under-test.ts";

/** The most rows that a flush trims if it adds none. */
const TRIMMED_MAX = 1024;

/** The contract of every storage for the changes of keys. */
export function changeContract(t: Test, make: MakeStorage): void {
  t.test("changes are there from any revision on, in order, after a restart, too", async (t) => {
    const subject = await make(t);
    const first = await subject.open();
    await learn(first, 10);
    const large = changed("large", 2 ** 33, 3000);
    const rows: Row[] = [
      eventRow(0, changed("a", 5), changed("b", 7)),
      eventRow(0, changed("c", 8, "deleted")),
      eventRow(0, changed("d", 12)),
      eventRow(1, changed("e", 12), changed("f", 12)),
      eventRow(2, large),
    ];
    await flush(first.state(ROOT_GROUP), changeFlush(1, rows.slice(0, 2)));
    await flush(first.state(ROOT_GROUP), changeFlush(2, rows.slice(2)));
    const check = (state: StateStorage): void => {
      const from = (revision: number) => comparable([...state.eventRows(revision)]);
      t.same(from(1), comparable(rows));
      t.same(from(7), comparable(rows));
      t.same(from(8), comparable(rows.slice(1)));
      t.same(from(9), comparable(rows.slice(2)));
      t.same(from(2 ** 33), comparable(rows.slice(4)));
      t.same(from(2 ** 33 + 1), []);
    };
    check(first.state(ROOT_GROUP));
    await first.close();
    const second = await subject.open();
    check(second.state(ROOT_GROUP));
    await second.close();
    await subject.dispose();
  });

  t.test("a tombstone is there until its key is, after a restart, too", async (t) => {
    const subject = await make(t);
    const first = await subject.open();
    await learn(first, 10);
    await flush(first.state(ROOT_GROUP), changeFlush(1, [tombstone("a", 2 ** 40), tombstone("b", 6)]));
    await flush(
      first.state(ROOT_GROUP),
      changeFlush(2, [tombstone("b", undefined), tombstone("c", undefined)]),
    );
    await flush(first.state(ROOT_GROUP), changeFlush(3, [tombstone("a", 2 ** 40 + 1)]));
    await first.close();
    const second = await subject.open();
    const state = second.state(ROOT_GROUP);
    t.same(
      ["a", "b", "c"].map((key) => state.tombstone(bytesOf(key))),
      [2 ** 40 + 1, undefined, undefined],
    );
    const within = (start: string, end?: string) =>
      comparable([...state.tombstones(bytesOf(start), end === undefined ? undefined : bytesOf(end))]);
    t.same(within(""), comparable([[bytesOf("a"), 2 ** 40 + 1]]));
    t.same(within("a", "b"), within(""));
    t.same(within("a\0"), []);
    t.same(within("", "a"), []);
    await second.close();
    await subject.dispose();
  });

  t.test("compacted changes are removed gradually, with their tombstones but no newer ones", async (t) => {
    const subject = await make(t);
    const first = await subject.open();
    await learn(first, 20);
    const state = first.state(ROOT_GROUP);
    await flush(state, changeFlush(1, backlog()));
    // The tombstone of a key that was recreated and deleted again has the later revision.
    await flush(
      state,
      changeFlush(2, [eventRow(0, changed("k10", 3000, "deleted")), tombstone("k10", 3000)]),
    );
    let left = [...state.eventRows(1)].length;
    t.equal(left, 2501, "nothing is forgotten yet");
    for (let slot = 3; slot <= 6; slot++) {
      await flush(state, changeFlush(slot, [], 2200));
      const now = [...state.eventRows(1)].length;
      t.ok(left - now <= TRIMMED_MAX, `${left - now} at once`);
      left = now;
    }
    t.equal(left, 301);
    const keys = ["k10", "k20", "k2200", "k2210"].map((key) => state.tombstone(bytesOf(key)));
    t.same(keys, [3000, undefined, undefined, 2210]);
    await first.close();
    const second = await subject.open();
    t.equal(second.state(ROOT_GROUP).recovered.watermark, 7, "and what is left is all that there should be");
    await second.close();
    await subject.dispose();
  });

  t.test("a flush may remove a tombstone with its change, and write it again", async (t) => {
    const subject = await make(t);
    const first = await subject.open();
    await learn(first, 10);
    const state = first.state(ROOT_GROUP);
    await flush(state, changeFlush(1, [eventRow(0, changed("k", 4, "deleted")), tombstone("k", 4)]));
    await flush(state, changeFlush(2, [eventRow(0, changed("k", 9, "deleted")), tombstone("k", 9)], 4));
    t.equal(state.tombstone(bytesOf("k")), 9);
    t.equal([...state.eventRows(1)].length, 1);
    await first.close();
    const second = await subject.open();
    t.equal(second.state(ROOT_GROUP).tombstone(bytesOf("k")), 9);
    t.equal(second.state(ROOT_GROUP).recovered.watermark, 3);
    await second.close();
    await subject.dispose();
  });
}

/** 2,500 changes, a row each; every tenth is a delete. */
function backlog(): Row[] {
  const rows: Row[] = [];
  for (let revision = 1; revision <= 2500; revision++) {
    const key = `k${revision}`;
    const isDelete = revision % 10 === 0;
    rows.push(eventRow(0, changed(key, revision, isDelete ? "deleted" : 5)));
    if (isDelete) rows.push(tombstone(key, revision));
  }
  return rows;
}

function changed(key: string, revision: number, valueBytes: number | "deleted" = 10): ChangeRecord {
  const isDelete = valueBytes === "deleted";
  const kept = isDelete ? undefined : { ...record(pattern(valueBytes)), modRevision: revision };
  return { key: bytesOf(key), revision, record: kept, previousRevision: revision - 1 };
}

function eventRow(part: number, ...events: readonly ChangeRecord[]): Row {
  return { table: "events", revision: events.at(-1)?.revision ?? 0, part, events };
}

function tombstone(key: string, revision: number | undefined): Row {
  return { table: "tombstones", key: bytesOf(key), revision };
}

/** One slot, which leaves no key. */
function changeFlush(at: number, rows: readonly Row[], compacted = 0) {
  return { ...flushOf(at, at + 1, rows, 0), meta: { ...FRESH_META, compacted } };
}

async function learn(storage: Storage, end: number): Promise<void> {
  const writes = Array.from({ length: end - 1 }, (_, index) => entryWrite(index + 1, pattern(10, index)));
  await write(storage, promise(1), ...writes, learned(end));
}
