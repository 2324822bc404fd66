import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import type { Slot } from "../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import type { KeyInterval } from "../../../../src/core/kv/key-record.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { Overlay } from "../../../../src/core/kv/memtable/overlay.ts";
import { fc } from "../../../framework/fast-check.ts";
import {
  batch,
  command,
  del,
  put,
  TestState,
  testCrypto,
  text,
} from "../../../framework/fixtures/test-state.ts";
import { flushRows } from "../flush-rows.ts";

class WalkedState extends TestState {
  walked = 0;

  override *heads(start: Uint8Array, end: Uint8Array | undefined) {
    for (const item of super.heads(start, end)) {
      this.walked++;
      yield item;
    }
  }
}

class CountingState extends WalkedState {
  countStored({ start, end }: KeyInterval, keysMax: number) {
    const all = [...this.range(start, end)];
    return { keys: Math.min(all.length, keysMax), nextKey: all[keysMax]?.[0], revision: this.meta.revision };
  }
}

/** Applies the slots, and flushes only the first one. Returns all that the last one did. */
function lastSlot(disk: TestState, slots: Operation[][]) {
  const overlay = new Overlay(disk, 1 as Slot);
  const machine = new Machine(overlay, disk.recovered(), testCrypto);
  let sequence = 0;
  return slots
    .map((operations, index) => {
      const commands = operations.map((operation) => command(operation, { sequence: ++sequence }));
      const applied = machine.apply((index + 1) as Slot, batch(0, ...commands));
      overlay.add(applied.effects);
      overlay.seal();
      const flush = overlay.nextFlush(2 as Slot);
      if (flush !== undefined) {
        disk.write([...flushRows(flush)], flush.meta);
        overlay.flushed(flush.watermark);
      }
      return applied;
    })
    .at(-1);
}

const keyAt = (index: number) => `${index}`.padStart(4, "0");
const puts = (count: number) => Array.from({ length: count }, (_, index) => put(keyAt(2 * index), ""));
const clear = (first: number, end: number | undefined, limit: number, stepKeys: number): Operation => ({
  kind: "clear-range",
  start: text(keyAt(first)),
  end: end === undefined ? undefined : text(keyAt(end)),
  limit,
  stepKeys,
  scope: undefined,
});

t.test("a range that the disk counts is deleted just like one that is walked", async () => {
  const someRun = fc
    .tuple(fc.nat(90), fc.nat(20), fc.boolean())
    .map(([first, length, lives]) =>
      Array.from({ length }, (_, index) =>
        lives ? put(keyAt(first + index), "") : del(keyAt(first + index)),
      ),
    );
  const someSlot = fc.array(someRun, { maxLength: 3 }).map((runs) => runs.flat());
  const someClear = fc.tuple(
    fc.nat(20),
    fc.option(fc.integer({ min: 21, max: 100 }), { nil: undefined }),
    fc.oneof(fc.constant(0), fc.nat(50)),
    fc.integer({ min: 1, max: 6 }),
  );
  await fc.assert(
    fc.property(someSlot, someSlot, someSlot, someClear, (older, newer, own, asked) => {
      const slots = [puts(40), older, newer, [...own, clear(...asked)]];
      deepStrictEqual(lastSlot(new CountingState(), slots), lastSlot(new WalkedState(), slots));
    }),
    { numRuns: 1000 },
  );
});

t.test("the slot of a large delete looks only at the keys near the ends of the range", async (t) => {
  const disk = new CountingState();
  const applied = lastSlot(disk, [puts(4100), [clear(0, undefined, 0, 2)]]);
  t.match(applied?.outcomes, [{ result: { count: 4100, lastKey: text(keyAt(8198)) } }]);
  t.ok(disk.walked < 2100, `it walked ${disk.walked} keys`);
});
