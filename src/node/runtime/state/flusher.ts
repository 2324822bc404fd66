// Flushes applied state to disk. A write is durable once it is in the log, so the state on disk may lag: after a crash
// the node applies the log again from the state's watermark. Applied effects therefore accumulate in memory, where
// overwrites are coalesced, until the batch reaches its size or age limit. The batch is then sealed and written, while
// the next one grows. Batches contain whole slots, are written one at a time, and never extend past the durably chosen
// log. The on-disk state thus always matches a slot boundary and is contiguous with the log.

import { assert } from "../../../core/base/assert.ts";
import type { NodeId, Slot } from "../../../core/base/ids.ts";
import { OVERLAY_BYTES_MAX } from "../../../core/base/limits.ts";
import type { FlushBatch } from "../../../core/kv/memtable/flush-batch.ts";
import type { Overlay } from "../../../core/kv/memtable/overlay.ts";

/** Applied effects stay in memory this long, unless the batch fills first. */
const FLUSH_AGE_MS = 5000;
/** A larger flush competes with the log for the disk and the CPUs. */
const SMALL_FLUSH_BYTES_MAX = 1024 * 1024;
/** The last member delays a large flush for this long, or until newer effects reach this fraction of its size. */
const DELAY_MS_MAX = 800;
const DELAY_PART_MAX = 2 / 3;

/**
 * A member's rank in the order of large flushes, from 0 to 1. All members fill their batches at the same slot, so they flush
 * one after the other, and the others form a quorum meanwhile. The leader is last: its followers have then just reported slow
 * writes too, which keeps it from transferring leadership.
 */
export function flushRank(members: readonly { readonly id: NodeId }[], self: NodeId, leader: NodeId): number {
  let before = 0;
  for (const { id } of members) if (id !== leader && (id < self || self === leader)) before++;
  return before / Math.max(1, before, members.length - 1);
}

/** Decides when the memtable is flushed. */
export class Flusher {
  readonly #overlay: Overlay;
  #isFlushing = false;
  #dirtySinceMs: number | undefined;
  #sealedSinceMs: number | undefined;

  constructor(overlay: Overlay) {
    this.#overlay = overlay;
  }

  get isFlushing(): boolean {
    return this.#isFlushing;
  }

  /** The batch to write now, if any. It never extends past `learnedDurable`. For `rank`, see `flushRank`. */
  next(nowMs: number, learnedDurable: Slot, rank = 0): FlushBatch | undefined {
    if (this.#overlay.bytes === 0) {
      this.#dirtySinceMs = undefined;
      return undefined;
    }
    this.#dirtySinceMs ??= nowMs;
    // During a slow flush the next batch keeps growing, so that more of its rows share a page.
    if (nowMs - this.#dirtySinceMs >= FLUSH_AGE_MS && !this.#isFlushing) {
      this.#dirtySinceMs = nowMs;
      this.#overlay.seal();
    }
    if (this.#isFlushing || this.#isEarly(nowMs, rank)) return undefined;
    const flushBatch = this.#overlay.nextFlush(learnedDurable);
    this.#isFlushing = flushBatch !== undefined;
    return flushBatch;
  }

  /** Schedules a flush of all effects applied so far. */
  hurry(): void {
    this.#dirtySinceMs = Number.NEGATIVE_INFINITY;
  }

  /** Call when the flush up to this watermark is durable. */
  flushed(watermark: Slot): void {
    assert(this.#isFlushing, "I18: only a flush that has begun can end");
    this.#isFlushing = false;
    this.#sealedSinceMs = undefined;
    this.#overlay.flushed(watermark);
  }

  /** Runs `trim` in place of a flush, unless one is in progress or a large flush will soon do that work. */
  trimWith(trim: (done: () => void) => boolean): void {
    if (this.#isFlushing || this.#overlay.bytes > SMALL_FLUSH_BYTES_MAX) return;
    this.#isFlushing = trim(() => {
      this.#isFlushing = false;
    });
  }

  #isEarly(nowMs: number, rank: number): boolean {
    const { bytes, sealedBytes } = this.#overlay;
    // Waiting must not use up the memory that new writes need.
    if (sealedBytes <= SMALL_FLUSH_BYTES_MAX || bytes > OVERLAY_BYTES_MAX / 2) return false;
    this.#sealedSinceMs ??= nowMs;
    return (
      nowMs - this.#sealedSinceMs < rank * DELAY_MS_MAX &&
      bytes - sealedBytes < rank * DELAY_PART_MAX * sealedBytes
    );
  }
}
