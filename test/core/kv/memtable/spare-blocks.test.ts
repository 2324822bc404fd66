import { serialize } from "node:v8";
import t from "tap";
import { FLUSH_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { Overlay } from "../../../../src/core/kv/memtable/overlay.ts";
import { BLOCK_BYTES_MAX } from "../../../../src/core/kv/memtable/packed-rows.ts";
import { releaseBlocks, takeBlock } from "../../../../src/core/kv/memtable/spare-blocks.ts";
import { TestState, text } from "../../../framework/fixtures/test-state.ts";
import { flushRows } from "../flush-rows.ts";
import { at, changeRows, effects, record } from "../test-rows.ts";

t.test("spare blocks take at most the memory of two flushes", async (t) => {
  const bound = (2 * FLUSH_BYTES_MAX) / BLOCK_BYTES_MAX;
  const blocks = new Set(Array.from({ length: bound + 10 }, takeBlock));
  releaseBlocks([new Uint8Array(8), ...blocks]);
  t.equal(Array.from(blocks, takeBlock).filter((block) => blocks.has(block)).length, bound);
});

t.test("what was read from an overlay stays the same when its blocks are used again", async (t) => {
  const overlay = new Overlay(new TestState(), at(1));
  const fill = (slot: number) => {
    const kept = (index: number) => ({
      ...record(slot * 1000 + index),
      value: new Uint8Array(5000).fill(slot),
    });
    const rows = Array.from({ length: 500 }, (_, index) => changeRows(`${slot}/${index}`, kept(index)));
    overlay.add(effects(slot, ...rows.flat()));
    overlay.seal();
    return overlay.nextFlush(at(slot + 1));
  };
  const first = fill(1);
  const rows = first === undefined ? [] : flushRows(first).filter((row) => row.table === "events");
  const read = [
    overlay.get(text("1/499")),
    [...overlay.range(text("1/"), undefined)],
    [...overlay.eventRows(0)].map((row) => row.events),
    rows.map((row) => row.encoded),
  ];
  const before = serialize(read);
  overlay.flushed(at(2));
  fill(2);
  overlay.flushed(at(3));
  t.ok(fill(3)?.changes.blocks.some((block) => first?.changes.blocks.includes(block)));
  t.ok(serialize(read).equals(before));
});
