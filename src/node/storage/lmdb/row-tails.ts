import { concatBytes } from "../../../core/base/bytes.ts";
import { PAGE_BYTES, PAGE_HEADER_BYTES } from "../disk.ts";

/*
 * LMDB gives a large row whole pages, so a value of 4 KiB would take 8 KiB. Such a row is stored in two parts:
 * a head that fills its pages exactly, and a short tail that shares a leaf with other tails.
 */

/** Values are stored in this table while their change is in the history. Tails use the same key as their row. */
export const HISTORY_TABLE = "events";
/** Values later move to one of these tables. Their tail keys start with this byte, so they sort after change tails. */
const TAIL_PREFIXES: ReadonlyMap<string, Uint8Array> = new Map([
  ["keys", Uint8Array.of(0xfe)],
  ["replaced", Uint8Array.of(0xff)],
]);
/** A tail duplicates its key, so it saves little for longer keys. */
const KEY_BYTES_MAX = 512;

/** A page that is split keeps only two tails of this size. */
const TAIL_BYTES_MAX = 1300;
/** For longer rows, a tail would save less than 20%. */
const HEAD_PAGES_MAX = 4;

const joined = new Uint8Array(HEAD_PAGES_MAX * PAGE_BYTES + TAIL_BYTES_MAX);

/** The key of a row's tail. Undefined if such a row is never split. */
export function tailKey(table: string, key: Uint8Array): Uint8Array | undefined {
  if (table === HISTORY_TABLE) return key;
  const prefix = TAIL_PREFIXES.get(table);
  return prefix && key.length <= KEY_BYTES_MAX ? concatBytes([prefix, key]) : undefined;
}

/** The length of a row's head, or of the whole row if it has no tail. */
export function headBytes(rowBytes: number): number {
  const pages = Math.floor((PAGE_HEADER_BYTES + rowBytes) / PAGE_BYTES);
  const tailBytes = (PAGE_HEADER_BYTES + rowBytes) % PAGE_BYTES;
  return pages >= 1 && pages <= HEAD_PAGES_MAX && tailBytes <= TAIL_BYTES_MAX
    ? rowBytes - tailBytes
    : rowBytes;
}

/** Whether a stored value has the length of a head. It may still be a whole row. */
export function mayHaveTail({ length }: Uint8Array): boolean {
  return (PAGE_HEADER_BYTES + length) % PAGE_BYTES === 0 && length < HEAD_PAGES_MAX * PAGE_BYTES;
}

/**
 * Returns the full row in a buffer that the next call reuses. `readTail` may overwrite `head`. When the tail is lost or
 * damaged, the row fails its checksum.
 */
export function joinTail(head: Uint8Array, readTail: () => Uint8Array | undefined): Uint8Array {
  const { length } = head;
  joined.set(head);
  const tail = readTail();
  if (tail === undefined || tail.length > TAIL_BYTES_MAX) return joined.subarray(0, length);
  joined.set(tail, length);
  return joined.subarray(0, length + tail.length);
}
