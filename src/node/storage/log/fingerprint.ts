import type { Ballot, Slot } from "../../../core/base/ids.ts";

/** The fields of a log entry that contribute to a fingerprint. */
export interface EntryMark {
  readonly slot: Slot;
  readonly ballot: Ballot;
  /** The checksum of the whole entry as stored on disk. */
  readonly checksum: number;
}

const TWO_TO_32 = 2 ** 32;

/**
 * Count and XOR of the entries above the learned watermark, where gaps are legal. It distinguishes a slot that was
 * never written from one whose rows were lost.
 */
export class Fingerprint {
  /** The marks added less those removed, but at least 0. `high` and `low` are unsigned 32-bit integers. */
  count = 0;
  high = 0;
  low = 0;

  add(mark: EntryMark): void {
    this.count++;
    this.#toggle(mark);
  }

  remove(mark: EntryMark): void {
    // A summary that lost a write counts too few. The hash keeps differing until the damaged slots are repaired.
    this.count = Math.max(0, this.count - 1);
    this.#toggle(mark);
  }

  equals(other: Fingerprint): boolean {
    return this.count === other.count && this.high === other.high && this.low === other.low;
  }

  // The checksums by themselves are not enough: CRCs are linear, so the XOR of several could cancel out.
  #toggle({ slot, ballot, checksum }: EntryMark): void {
    let hash = mix(checksum);
    hash = mix(hash ^ (slot % TWO_TO_32));
    hash = mix(hash ^ Math.floor(slot / TWO_TO_32));
    hash = mix(hash ^ (ballot % TWO_TO_32));
    hash = mix(hash ^ Math.floor(ballot / TWO_TO_32));
    this.low = (this.low ^ hash) >>> 0;
    this.high = (this.high ^ mix(hash ^ 0x9e3779b9)) >>> 0;
  }
}

/** The finalizer of MurmurHash3 (public domain, A. Appleby). */
function mix(value: number): number {
  let hash = (value + 0x7f4a7c15) | 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
