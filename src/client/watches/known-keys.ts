import { shortCrc32 } from "../../core/base/crc32.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText } from "../../core/kv/key-text.ts";
import type { KeyChange } from "../replies.ts";
import type { Listing } from "./listing.ts";

/** Above this size, key tracking stops and the watch throws `compacted` like a regular watch. */
const BYTES_MAX = 128 * 2 ** 20;
const ENTRY_BYTES = 64;

/** Identifies a key's record. Its revision is not enough, because a restore may bring the records of another cluster. */
export function fingerprintOf({ modRevision, value }: KeyRecord): string {
  return [modRevision, shortCrc32(value, 0)].join();
}

/**
 * The keys of a live copy. A large range delete takes effect at once but is reported in steps. So while one may be in
 * progress, the keys are compared with the store to see whether more steps will follow.
 */
export class KnownKeys {
  /** The `fingerprintOf` each key's record; undefined once there are too many. */
  records: Map<string, string> | undefined = new Map();
  #bytes = 0;
  /** Deleted keys whose events have not been delivered yet. */
  #missing = new Set<string>();
  /** Whether a range delete may have been in progress since the keys were last compared with the store. */
  needsVerifying = false;

  apply(change: KeyChange): void {
    const { records } = this;
    const name = keyText(change.key);
    this.#missing.delete(name);
    if (records === undefined) return;
    const { size } = records;
    if (change.kind === "put") records.set(name, fingerprintOf(change.record));
    else records.delete(name);
    this.#bytes += (records.size - size) * (change.key.length + ENTRY_BYTES);
    if (this.#bytes > BYTES_MAX) this.records = undefined;
  }

  /** Whether a range delete is only partially reported at the end of a revision. `list` reads that revision. */
  async awaitsDeletes(list: () => Listing): Promise<boolean> {
    if (this.#missing.size > 0) return true;
    if (this.needsVerifying && this.records?.size) {
      const missing = new Set(this.records?.keys());
      for await (const { key } of list()) missing.delete(keyText(key));
      this.#missing = missing;
    }
    this.needsVerifying = false;
    return this.#missing.size > 0;
  }
}
