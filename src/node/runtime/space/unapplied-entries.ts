import { WINDOW_SLOTS } from "../../../core/base/limits.ts";
import type { Write } from "../../../core/paxos/effects.ts";

/** Entries that a follower has received but not applied. They will need space that file sizes do not yet show. */
export class UnappliedEntries {
  readonly #bytesBySlot = new Map<number, number>();

  /** Votes far above `chosen` do not count, because a snapshot will replace them. */
  add(writes: readonly Write[], chosen: number): void {
    for (const write of writes)
      if (write.kind === "entry" && write.entry.slot < chosen + WINDOW_SLOTS)
        this.#bytesBySlot.set(write.entry.slot, write.entry.value.bytes.length);
  }

  /** Drops the slots below this one, and returns the size of the rest. */
  bytesFrom(applied: number): number {
    let sum = 0;
    for (const [slot, bytes] of this.#bytesBySlot)
      if (slot < applied) this.#bytesBySlot.delete(slot);
      else sum += bytes;
    return sum;
  }
}
