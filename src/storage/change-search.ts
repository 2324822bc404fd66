import { equalBytes } from "../base/bytes.ts";
import { GROUP_ZERO } from "../base/ids.ts";
import type { Crypto } from "../base/seams.ts";
import { placedEvents, ROW_HEADER_BYTES } from "../kv/event-layout.ts";
import type { KeyRecord } from "../kv/key-record.ts";
import type { ChangePlace } from "../kv/packed-rows.ts";
import { decodeKeyRecord, encodeKeyRecord } from "./key-rows.ts";
import type { RangeBounds, Row } from "./lmdb-environment.ts";
import { ALL_ROWS } from "./pinned-state.ts";
import { addChecksum } from "./record.ts";
import { encodeReference } from "./reference-rows.ts";
import { eventKey, readChunk, readRevision, readUserKey } from "./schema.ts";
import { isReferred } from "./value-references.ts";

/**
 * The changes that a search may read: this much, and for each key that much and its value. The changes of a revision
 * have no index, so large transactions of scattered keys would take quadratic time.
 */
const BYTES_MIN = 8 * 1024 * 1024;
const BYTES_PER_KEY = 32 * 1024;

/** Finds the changes that wrote the records of a snapshot's step, among the verified rows of a new state. */
export class ChangeSearch {
  readonly #crypto: Crypto;
  readonly #changeRows: (bounds: RangeBounds) => Iterable<Row>;
  readonly #compacted: number;
  #bytesLeft = BYTES_MIN;
  #last: { readonly modRevision: number; readonly place: ChangePlace } | undefined;

  constructor(crypto: Crypto, changeRows: (bounds: RangeBounds) => Iterable<Row>, compacted: number) {
    this.#crypto = crypto;
    this.#changeRows = changeRows;
    this.#compacted = compacted;
  }

  /** The sealed reference that can replace this row of a key; undefined if there is none, or it is too hard to find. */
  referenceFor(rowKey: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    const record = decodeKeyRecord(sealed, ROW_HEADER_BYTES);
    const { modRevision } = record;
    if (!isReferred(record) || modRevision <= this.#compacted) return undefined;
    this.#bytesLeft += BYTES_PER_KEY + record.value.length;
    const key = readUserKey(rowKey);
    // An import writes neighbouring keys in one revision, and in their order.
    const near = this.#last?.modRevision === modRevision ? this.#last.place : undefined;
    const place =
      (near && this.#find(key, record, near)) ?? this.#find(key, record, { revision: modRevision, part: 0 });
    if (place === undefined) return undefined;
    this.#last = { modRevision, place };
    const reference = encodeReference(record, place);
    addChecksum(this.#crypto, rowKey, reference);
    return reference;
  }

  #find(key: Uint8Array, record: KeyRecord, from: Omit<ChangePlace, "offset">): ChangePlace | undefined {
    const start = eventKey(GROUP_ZERO, from.revision, from.part);
    for (const row of this.#changeRows({ start, end: ALL_ROWS.end })) {
      if (this.#bytesLeft <= 0) break;
      this.#bytesLeft -= row.value.length;
      const revision = readRevision(row.key);
      for (const [offset, change] of placedEvents(row.value.subarray(ROW_HEADER_BYTES)))
        if (equalBytes(change.key, key) && isSame(change.record, record))
          return { revision, part: readChunk(row.key), offset };
      // A row has the revision of its last change.
      if (revision > record.modRevision) break;
    }
    return undefined;
  }
}

/** A key that came with its shard has no change here, and its revision may be that of another one. */
function isSame(changed: KeyRecord | undefined, record: KeyRecord): boolean {
  return (
    changed?.modRevision === record.modRevision &&
    Buffer.compare(encodeKeyRecord(changed), encodeKeyRecord(record)) === 0
  );
}
