import { Bound } from "../../../src/core/base/bounds.ts";
import type { Slot } from "../../../src/core/base/ids.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import type { ChangeRecord, EventReader } from "../../../src/core/kv/history/change-record.ts";
import { EventHistory } from "../../../src/core/kv/history/event-history.ts";
import { PastChanges } from "../../../src/core/kv/history/past-changes.ts";
import { WorkBudget } from "../../../src/core/kv/history/work-budget.ts";
import type { KeyRecord } from "../../../src/core/kv/key-record.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { Machine } from "../../../src/core/kv/machine.ts";
import { Overlay } from "../../../src/core/kv/memtable/overlay.ts";
import { batch, command, TestState, testCrypto, text } from "../../framework/fixtures/test-state.ts";
import { flushRows } from "./flush-rows.ts";

/** A state machine on an overlay and tables in memory, with a record of all its changes. */
export class Recorded {
  readonly #disk = new TestState();
  readonly state = new Overlay(this.#disk, 1 as Slot);
  readonly #machine = new Machine(this.state, this.#disk.recovered(), testCrypto);
  readonly events = new EventHistory(this.state, this.#machine);
  readonly all: ChangeRecord[] = [];
  #slot = 1;
  #sequence = 0;

  apply(operations: readonly Operation[]): void {
    const commands = operations.map((one) => command(one, { sequence: ++this.#sequence }));
    const { effects } = this.#machine.apply(this.#slot++ as Slot, batch(0, ...commands));
    this.state.add(effects);
    this.events.onApplied(effects);
    for (const row of effects.rows) if (row.table === "events") this.all.push(...row.events);
  }

  seal(): void {
    this.state.seal();
  }

  flush(): void {
    const flushBatch = this.state.nextFlush(this.#slot as Slot);
    if (flushBatch === undefined) return;
    // This disk keeps no replaced records, so it keeps every change.
    this.#disk.write(
      flushRows({ ...flushBatch, meta: { ...flushBatch.meta, compacted: 0 } }),
      flushBatch.meta,
    );
    this.state.flushed(flushBatch.watermark);
  }

  /** All keys, as texts, with their records after a revision, in the order of their bytes. */
  contentAt(revision: number): readonly (readonly [string, KeyRecord])[] {
    const content = new Map<string, KeyRecord>();
    for (const { key, record, revision: at } of this.all) {
      if (at > revision) break;
      if (record === undefined) content.delete(keyText(key));
      else content.set(keyText(key), record);
    }
    return [...content].sort(([left], [right]) => (left < right ? -1 : 1));
  }
}

/** A key's changes at `upTo` and earlier, newest first. */
export function changesOf(events: EventReader, key: string, upTo = events.revision): ChangeRecord[] {
  const found: ChangeRecord[] = [];
  new PastChanges(events, text(key), upTo).run(
    new WorkBudget(new Bound(Number.POSITIVE_INFINITY)),
    (event) => {
      found.push(event);
      return true;
    },
  );
  return found;
}
