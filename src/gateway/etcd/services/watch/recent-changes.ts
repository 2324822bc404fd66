import { assert } from "../../../../core/base/assert.ts";
import { BOUNDS, type Bound } from "../../../../core/base/bounds.ts";
import { ownedBytes } from "../../../../core/base/bytes.ts";
import type { TextInterval } from "../../../../core/kv/interval-index.ts";
import type { EtcdChange } from "../../../../core/wire/clients/etcd-page.ts";
import { changeBytes } from "./cursor.ts";

/** The approximate memory overhead of a change. */
const ENTRY_BYTES = 512;

interface KeptChange {
  readonly key: string;
  readonly change: EtcdChange;
}

/** A feed's most recent changes, in order, with bounded memory use. */
export class RecentChanges {
  #entries: KeptChange[] = [];
  readonly #bytesMax: Bound;
  #bytes = 0;
  /** All changes from this revision onward are retained. */
  oldest: number;
  /** If set, part of the revision before `oldest` may be retained, so nothing can be prepended. */
  hasDropped = false;

  constructor(oldest: number, { etcdRecentBytes } = BOUNDS) {
    this.#bytesMax = etcdRecentBytes;
    this.oldest = oldest;
  }

  /** `key` is the `keyText` of the change's key. */
  add(key: string, change: EtcdChange): void {
    assert(change.revision >= (this.#entries.at(-1)?.change.revision ?? 0), "recent changes ascend");
    // Copy the change so that it does not retain the stream's entire read buffer.
    const [event, previous] = [ownedBytes(change.event), ownedBytes(change.previous)];
    this.#entries.push({ key, change: { ...change, key: ownedBytes(change.key), event, previous } });
    this.#bytes += ENTRY_BYTES + changeBytes(change, true);
    if (this.#bytesMax.isExceededBy(this.#bytes)) this.#dropOlderHalf();
  }

  hasRoomFor(earlier: RecentChanges): boolean {
    return (
      !this.hasDropped && !earlier.hasDropped && !this.#bytesMax.isExceededBy(this.#bytes + earlier.#bytes)
    );
  }

  /** `earlier` has all changes from its `oldest` up to this one's. */
  prepend(earlier: RecentChanges): void {
    assert(this.hasRoomFor(earlier), "recent changes stay within their bound, and have no gap");
    this.#entries = earlier.#entries.concat(this.#entries);
    this.#bytes += earlier.#bytes;
    this.oldest = earlier.oldest;
  }

  /** The changes within the interval, from revision `from` up to and including `upTo`. */
  *between({ start, end }: TextInterval, from: number, upTo: number): Generator<EtcdChange, void, undefined> {
    for (let index = this.#indexOf(from); ; index++) {
      const entry = this.#entries[index];
      if (entry === undefined || entry.change.revision > upTo) return;
      if (entry.key >= start && (end === undefined || entry.key < end)) yield entry.change;
    }
  }

  #indexOf(revision: number): number {
    let [low, high] = [0, this.#entries.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#entries[middle] as KeptChange).change.revision < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #dropOlderHalf(): void {
    let count = 0;
    for (const { change } of this.#entries) {
      if (this.#bytes <= this.#bytesMax.max / 2) break;
      this.#bytes -= ENTRY_BYTES + changeBytes(change, true);
      this.oldest = change.revision + 1;
      count++;
    }
    this.#entries.splice(0, count);
    this.hasDropped = true;
  }
}
