import t from "tap";
import type { FlushBatch } from "../../../../src/core/kv/memtable/flush-batch.ts";
import { Overlay } from "../../../../src/core/kv/memtable/overlay.ts";
import { FRESH_META } from "../../../../src/core/kv/state.ts";
import { TestState, text } from "../../../framework/fixtures/test-state.ts";
import { flushRows } from "../flush-rows.ts";
import { at, changeRows, effects, keyRow, record } from "../test-rows.ts";

const keyRowsOf = (flushBatch?: FlushBatch) =>
  flushBatch &&
  flushRows(flushBatch).flatMap((row) =>
    row.table === "keys" ? [{ table: "keys", key: row.key, record: row.record }] : [],
  );

t.test(
  "a flush holds each row as it stood after its last slot, though a later slot changed it",
  async (t) => {
    const overlay = new Overlay(new TestState(), at(1));
    overlay.add(effects(1, ...changeRows("a", record(1)), ...changeRows("b", record(2))));
    overlay.add(effects(2, ...changeRows("a", record(3))));
    overlay.seal();
    overlay.add(effects(3, ...changeRows("a", undefined), ...changeRows("b", record(4))));
    const flushBatch = overlay.nextFlush(at(3));
    t.same(
      {
        from: flushBatch?.from,
        watermark: flushBatch?.watermark,
        meta: flushBatch?.meta,
        rows: keyRowsOf(flushBatch),
      },
      {
        from: 1,
        watermark: 3,
        rows: [keyRow("a", record(3)), keyRow("b", record(2))],
        meta: { ...FRESH_META, revision: 2, timeMs: 2 },
      },
    );
    overlay.flushed(at(3));
    t.equal(overlay.get(text("a")), undefined, "the tombstone of slot 3 stays and hides the state's row");
    t.match(overlay.get(text("b")), { modRevision: 4 });
  },
);

t.test("a flush closes at the first slot boundary past 16,384 rows or 8 MiB", async (t) => {
  const rows = new Overlay(new TestState(), at(1));
  const large = new Overlay(new TestState(), at(1));
  for (let slot = 1; slot <= 40; slot++) {
    const wide = Array.from({ length: 1000 }, (_, index) =>
      changeRows(`${slot}/${index}`, record(slot)),
    ).flat();
    rows.add(effects(slot, ...wide));
    large.add(effects(slot, ...changeRows("same", record(slot, 1024 * 1024))));
  }
  t.match(rows.nextFlush(at(100)), { watermark: 18 }, "17,000 rows: a slot is never cut");
  t.match(large.nextFlush(at(100)), { watermark: 9 }, "overwritten rows count: their changes are kept");
});

t.test("a row that is overwritten before its flush closes is written once", async (t) => {
  const overlay = new Overlay(new TestState(), at(1));
  for (let slot = 1; slot <= 1000; slot++) overlay.add(effects(slot, ...changeRows("same", record(slot))));
  overlay.seal();
  t.same(keyRowsOf(overlay.nextFlush(at(2000))), [keyRow("same", record(1000))]);
});

t.test("an exactly-once row dropped within its flush never reaches the disk", async (t) => {
  const overlay = new Overlay(new TestState(), at(3));
  overlay.add(
    effects(
      3,
      { table: "executed", slot: at(3), records: [] },
      { table: "executed", slot: at(1), records: undefined },
    ),
  );
  overlay.add(effects(4, { table: "executed", slot: at(3), records: undefined }));
  overlay.seal();
  t.same(overlay.nextFlush(at(9))?.rows, [{ table: "executed", slot: 1, records: undefined }]);
});
