import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { knownHeads, knownRecords } from "../../../../src/core/kv/history/known-keys.ts";
import { Overlay } from "../../../../src/core/kv/memtable/overlay.ts";
import type { Row } from "../../../../src/core/kv/slot-effects.ts";
import { fc } from "../../../framework/fast-check.ts";
import { TestState, text } from "../../../framework/fixtures/test-state.ts";
import { flushRows } from "../flush-rows.ts";
import { at, changeRows, effects, record } from "../test-rows.ts";

const someKey = fc.oneof(
  fc
    .constantFrom("", "\x00", "\x7f", "\x80", "\xff", "\xff\xff", "a", "ab", "b")
    .map((key) => Buffer.from(key, "latin1")),
  fc.uint8Array({ maxLength: 2 }),
);
// An interval may begin with the empty key, but no record has it.
const storedKey = someKey.filter(({ length }) => length > 0);
const someSlot = fc.array(fc.tuple(storedKey, fc.boolean()), { maxLength: 5 });
const someStep = fc.record({
  rows: someSlot,
  seals: fc.boolean(),
  flushes: fc.boolean(),
  limit: fc.nat(8),
  interval: fc.tuple(someKey, fc.option(someKey)),
});

t.test("reads merge the overlay and the state, whatever was flushed", async () => {
  await fc.assert(
    fc.property(fc.array(someStep, { maxLength: 30 }), (steps) => {
      const whole = new TestState();
      const disk = new TestState();
      const overlay = new Overlay(disk, at(1));
      let flushedTo = 1;
      for (const [index, { rows, seals, flushes, limit, interval }] of steps.entries()) {
        const slot = index + 1;
        const made = rows.flatMap(([bytes, lives], part): Row[] => {
          const key = new Uint8Array(bytes);
          const event = {
            key,
            revision: slot,
            record: lives ? record(slot) : undefined,
            previousRevision: 0,
          };
          return [
            { table: "keys", key, record: event.record },
            { table: "events", revision: slot, part, events: [event] },
            { table: "tombstones", key, revision: lives ? undefined : slot },
          ];
        });
        whole.add(effects(slot, ...made));
        overlay.add(effects(slot, ...made));
        if (seals) overlay.seal();
        const flushBatch = flushes ? overlay.nextFlush(at(flushedTo + limit)) : undefined;
        if (flushBatch !== undefined) {
          deepStrictEqual(flushBatch.from, flushedTo);
          deepStrictEqual(flushBatch.watermark <= flushedTo + limit, true);
          disk.write(flushRows(flushBatch), flushBatch.meta);
          overlay.flushed(flushBatch.watermark);
          flushedTo = flushBatch.watermark;
        }
        const [start, end] = [new Uint8Array(interval[0]), interval[1] ?? undefined];
        deepStrictEqual([...overlay.range(start, end)], [...whole.range(start, end)]);
        deepStrictEqual([...overlay.tombstones(start, end)], [...whole.tombstones(start, end)]);
        for (const known of [knownHeads, knownRecords])
          deepStrictEqual([...known(overlay, { start, end })], [...known(whole, { start, end })]);
        deepStrictEqual(overlay.get(start), whole.get(start));
        deepStrictEqual(overlay.slots, slot + 1 - flushedTo);
        deepStrictEqual(overlay.bytes === 0, overlay.slots === 0);
      }
    }),
    { numRuns: 500 },
  );
});

t.test("the first key of a deleted range is found without a walk over the others", async (t) => {
  const keys = Array.from({ length: 100 }, (_, index) => `k${100 + index}`);
  const disk = new TestState();
  disk.add(effects(1, ...keys.flatMap((key) => changeRows(key, record(1)))));
  const stored = [...disk.range(text("k"), undefined)];
  let reads = 0;
  disk.range = function* () {
    for (const item of stored) {
      reads++;
      yield item;
    }
  };
  const overlay = new Overlay(disk, at(2));
  overlay.add(effects(2, ...keys.flatMap((key) => changeRows(key, undefined))));
  for (const known of [knownHeads, knownRecords]) {
    reads = 0;
    const [first] = known(overlay, { start: text("k"), end: undefined });
    t.same([first?.[0], typeof first?.[1], reads], [text("k100"), "number", 2]);
  }
});

t.test("slots that leave a gap, and flushes of what was never applied, are bugs", async (t) => {
  const overlay = new Overlay(new TestState(), at(1));
  t.throws(() => overlay.add(effects(2)), /I14/);
  overlay.add(effects(1));
  t.throws(() => overlay.flushed(at(3)), /I18/);
});

t.test("a flush is available once its slots are sealed and all below the limit", async (t) => {
  const overlay = new Overlay(new TestState(), at(5));
  overlay.seal();
  t.equal(overlay.nextFlush(at(9)), undefined, "nothing to seal");
  overlay.add(effects(5, ...changeRows("a", record(1))));
  overlay.add(effects(6));
  t.equal(overlay.nextFlush(at(9)), undefined, "more may be merged into it");
  overlay.seal();
  overlay.add(effects(7));
  t.equal(overlay.nextFlush(at(6)), undefined);
  t.match(overlay.nextFlush(at(7)), { from: 5, watermark: 7 });
  t.match(overlay.nextFlush(at(100)), { from: 5, watermark: 7 });
});

t.test("batches are flushed one by one, oldest first", async (t) => {
  const overlay = new Overlay(new TestState(), at(1));
  overlay.add(effects(1, ...changeRows("a", record(1))));
  overlay.seal();
  overlay.add(effects(2, ...changeRows("a", record(2))));
  overlay.seal();
  t.match(overlay.nextFlush(at(9)), { from: 1, watermark: 2 });
  t.throws(() => overlay.flushed(at(3)), /I18/);
});

t.test("the last flushed rows are read from memory until newer ones hide them", async (t) => {
  const overlay = new Overlay(new TestState(), at(1));
  overlay.add(effects(1, ...changeRows("a", record(1)), ...changeRows("b", undefined)));
  overlay.seal();
  overlay.flushed(at(2));
  t.match(overlay.get(text("a")), { modRevision: 1 }, "the disk of this test was not even written");
  t.equal(overlay.get(text("b")), undefined);
  overlay.add(effects(2, ...changeRows("a", record(2))));
  t.match(overlay.get(text("a")), { modRevision: 2 });
  overlay.seal();
  overlay.flushed(at(3));
  t.match(overlay.get(text("a")), { modRevision: 2 });
});

t.test("the size of the next flush grows with each value, not with each block", async (t) => {
  const overlay = new Overlay(new TestState(), at(1));
  for (let slot = 1; slot <= 8; slot++) {
    overlay.add(effects(slot, ...changeRows(`key${slot}`, record(slot, 250_000))));
    t.equal(Math.round(overlay.filledBytes / 250_000), slot);
  }
});
