import type { Slot } from "../../base/ids.ts";
import { LOG_TAIL_BYTES, LOG_TAIL_SLOTS } from "../../base/limits.ts";

/** Log retention limits for lagging members. Whichever limit is reached first applies. */
export interface LogTailBounds {
  readonly slots: number;
  readonly bytes: number;
}

export const LOG_TAIL: LogTailBounds = { slots: LOG_TAIL_SLOTS, bytes: LOG_TAIL_BYTES };

/** The log size is sampled only at certain slots, called marks. This is the number of marks per tail. */
const MARKS_PER_TAIL = 100;

interface Mark {
  readonly slot: Slot;
  /** Bytes of all values learned between the start of this process and `slot`. */
  readonly bytes: number;
}

/**
 * Computes the start of the retained log tail. Byte counts exist only for values learned since this process started;
 * older values count by their slots only. A restart can therefore lengthen the tail, by less than its byte limit.
 */
export class LogTail {
  private readonly _bounds: LogTailBounds;
  /** Never empty, and sorted by slot. */
  private _marks: Mark[];
  /** Set for good once a mark is dropped. The first mark is then where the byte limit starts the tail. */
  private _isFull = false;

  constructor(bounds: LogTailBounds, learned: Slot) {
    this._bounds = bounds;
    this._marks = [{ slot: learned, bytes: 0 }];
  }

  /**
   * The first slot of the tail; 0 while everything fits. `learnedBytes` counts all values learned since this
   * process started.
   */
  from(learned: Slot, learnedBytes: number): number {
    this._mark(learned, learnedBytes);
    const bySlots = Math.max(0, learned - this._bounds.slots);
    const [first] = this._marks;
    return this._isFull && first !== undefined && first.slot > bySlots ? first.slot : bySlots;
  }

  private _mark(learned: Slot, learnedBytes: number): void {
    const { slots, bytes } = this._bounds;
    const last = this._marks.at(-1);
    const isApart =
      last === undefined ||
      learned - last.slot >= slots / MARKS_PER_TAIL ||
      learnedBytes - last.bytes >= bytes / MARKS_PER_TAIL;
    if (last === undefined || (isApart && learned > last.slot)) {
      this._marks.push({ slot: learned, bytes: learnedBytes });
    }
    let past = 0;
    while (past < this._marks.length - 1 && learnedBytes - (this._marks[past]?.bytes ?? 0) > bytes) past++;
    if (past === 0) return;
    this._isFull = true;
    this._marks = this._marks.slice(past);
  }
}
