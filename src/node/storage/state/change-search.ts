import { equalBytes } from "../../../core/base/bytes.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { placedEvents, ROW_HEADER_BYTES } from "../../../core/kv/history/event-layout.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import type { ChangeLocation } from "../../../core/kv/memtable/packed-rows.ts";
import { decodeKeyRecord, encodeKeyRecord } from "../../../core/kv/row-bodies.ts";
import type { RangeBounds, Row } from "../disk.ts";
import { addChecksum } from "../format/record.ts";
import { encodeReference } from "../format/reference-rows.ts";
import { eventKey, readChunk, readRevision, readUserKey } from "../format/schema.ts";
import { ALL_ROWS } from "./pinned-state.ts";
import { isReferred } from "./value-references.ts";

/**
 * A search may read this many bytes of changes, plus a fixed amount and the value's length for each key. The changes of
 * a revision have no index, so large transactions of scattered keys would take quadratic time.
 */
const BYTES_MIN = 8 * 1024 * 1024;
const BYTES_PER_KEY = 32 * 1024;

interface ChangeRow extends Omit<ChangeLocation, "offset"> {
  readonly changes: ReturnType<typeof placedEvents>;
}

/** Finds the changes that wrote the records of a snapshot's step, among the verified rows of a new state. */
export class ChangeSearch {
  readonly #crypto: Crypto;
  readonly #changeRows: (bounds: RangeBounds) => Iterable<Row>;
  readonly #compacted: number;
  #bytesLeft = BYTES_MIN;
  /** The row in which the last search ended. */
  #last: ChangeRow | undefined;

  constructor(crypto: Crypto, changeRows: (bounds: RangeBounds) => Iterable<Row>, compacted: number) {
    this.#crypto = crypto;
    this.#changeRows = changeRows;
    this.#compacted = compacted;
  }

  /**
   * Returns a sealed reference to the change that wrote this key's record. Returns undefined if the value is short, no
   * retained change contains it, or the read budget is exhausted.
   */
  referenceFor(rowKey: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    const record = decodeKeyRecord(sealed, ROW_HEADER_BYTES);
    const { modRevision } = record;
    if (!isReferred(record) || modRevision <= this.#compacted) return undefined;
    this.#bytesLeft += BYTES_PER_KEY + record.value.length;
    const key = readUserKey(rowKey);
    const place = this.#findNear(key, record) ?? this.#find(key, record, { revision: modRevision, part: 0 });
    if (place === undefined) return undefined;
    const reference = encodeReference(record, place);
    addChecksum(this.#crypto, rowKey, reference);
    return reference;
  }

  /** An import writes neighboring keys together, and in order. */
  #findNear(key: Uint8Array, record: KeyRecord): ChangeLocation | undefined {
    const last = this.#last;
    if (last === undefined) return undefined;
    const next = { revision: last.revision, part: last.part + 1 };
    const isInRevision = last.revision === record.modRevision;
    return placeIn(last, key, record) ?? (isInRevision ? this.#find(key, record, next) : undefined);
  }

  #find(
    key: Uint8Array,
    record: KeyRecord,
    from: Omit<ChangeLocation, "offset">,
  ): ChangeLocation | undefined {
    const start = eventKey(ROOT_GROUP, from.revision, from.part);
    for (const { key: rowKey, value } of this.#changeRows({ start, end: ALL_ROWS.end })) {
      if (this.#bytesLeft <= 0) break;
      this.#bytesLeft -= value.length;
      const changes = placedEvents(value.subarray(ROW_HEADER_BYTES));
      const row = { revision: readRevision(rowKey), part: readChunk(rowKey), changes };
      const place = placeIn(row, key, record);
      if (place !== undefined) {
        this.#last = row;
        return place;
      }
      // A row has the revision of its last change.
      if (row.revision > record.modRevision) break;
    }
    return undefined;
  }
}

function placeIn(
  { revision, part, changes }: ChangeRow,
  key: Uint8Array,
  record: KeyRecord,
): ChangeLocation | undefined {
  const found = changes.find(([, change]) => equalBytes(change.key, key) && isSame(change.record, record));
  return found && { revision, part, offset: found[0] };
}

/** A key that arrived in a shard move has no change here, and its revision may belong to another change. */
function isSame(changed: KeyRecord | undefined, record: KeyRecord): boolean {
  return (
    changed?.modRevision === record.modRevision &&
    Buffer.compare(encodeKeyRecord(changed), encodeKeyRecord(record)) === 0
  );
}
