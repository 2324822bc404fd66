import { hasBytesAt } from "../../base/bytes.ts";
import type { KeyHead } from "../key-record.ts";

/**
 * Each entry occupies one cache line:
 *
 *   0   create revision, mod revision and version, as doubles; the version of a deleted key is NaN
 *   24  length of the key, or LONG
 *   25  the key, unless it is long
 */
const ENTRY_BYTES = 64;
const ENTRY_NUMBERS = ENTRY_BYTES / Float64Array.BYTES_PER_ELEMENT;
const LENGTH_OFFSET = 24;
const KEY_OFFSET = 25;
const LONG = 255;
/** The table grows fourfold. From this size it ends just above the number of keys in a full generation. */
const ENTRIES_MIN = 20;

/** Maximum length of keys stored inline with their heads. */
export const SHORT_KEY_BYTES_MAX = ENTRY_BYTES - KEY_OFFSET;

/**
 * The revisions and version of each key in a generation, indexed by the key's number. This is all that a put needs. The
 * keys' last changes hold the same data, but they are scattered over megabytes of blocks, where each lookup would miss
 * the CPU's caches several times.
 */
export class KeyHeads {
  #bytes = new Uint8Array(ENTRIES_MIN * ENTRY_BYTES);
  #numbers = new Float64Array(this.#bytes.buffer);
  #view = new DataView(this.#bytes.buffer);

  /** Creates the entry for the next key number. */
  add(number: number, key: Uint8Array): void {
    const at = number * ENTRY_BYTES;
    if (at === this.#bytes.length) this.#grow();
    const bytes = this.#bytes;
    const isShort = key.length <= SHORT_KEY_BYTES_MAX;
    bytes[at + LENGTH_OFFSET] = isShort ? key.length : LONG;
    if (isShort) bytes.set(key, at + KEY_OFFSET);
  }

  /** `key` must be a short key. */
  hasKey(number: number, key: Uint8Array): boolean {
    const bytes = this.#bytes;
    const at = number * ENTRY_BYTES;
    return bytes[at + LENGTH_OFFSET] === key.length && hasBytesAt(bytes, at + KEY_OFFSET, key);
  }

  /** Like `hasKey`, for the key in [start, end). Always false for long keys. */
  hasKeyWithin(number: number, source: DataView, start: number, end: number): boolean {
    const view = this.#view;
    const length = end - start;
    if (length > SHORT_KEY_BYTES_MAX || view.getUint8(number * ENTRY_BYTES + LENGTH_OFFSET) !== length)
      return false;
    let own = number * ENTRY_BYTES + KEY_OFFSET;
    let at = start;
    for (; at + 4 <= end; at += 4, own += 4)
      if (view.getInt32(own, true) !== source.getInt32(at, true)) return false;
    for (; at < end; at++, own++) if (view.getUint8(own) !== source.getUint8(at)) return false;
    return true;
  }

  /** A missing head marks the key as deleted. */
  set(number: number, head: KeyHead | undefined): void {
    const numbers = this.#numbers;
    const at = number * ENTRY_NUMBERS;
    numbers[at] = head?.createRevision ?? 0;
    numbers[at + 1] = head?.modRevision ?? 0;
    numbers[at + 2] = head?.version ?? Number.NaN;
  }

  /** Undefined for a deleted key. */
  get(number: number): KeyHead | undefined {
    const at = number * ENTRY_NUMBERS;
    const version = this.#number(at + 2);
    if (Number.isNaN(version)) return undefined;
    return { createRevision: this.#number(at), modRevision: this.#number(at + 1), version };
  }

  #number(at: number): number {
    const value = this.#numbers[at] as number;
    // V8 would box even a small double, along with every field that stores it.
    return (value | 0) === value ? value | 0 : value;
  }

  #grow(): void {
    const bytes = new Uint8Array(4 * this.#bytes.length);
    bytes.set(this.#bytes);
    this.#bytes = bytes;
    this.#numbers = new Float64Array(bytes.buffer);
    this.#view = new DataView(bytes.buffer);
  }
}
