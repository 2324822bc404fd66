import { compareBytes } from "../../base/bytes.ts";
import type { KeyInterval, KeyRecord, ListedHead } from "../key-record.ts";
import type { ChangeReader, KnownKeys, StateReader } from "../state.ts";
import { BYTES_PER_WORK } from "./work-budget.ts";

export type HeadLists = Pick<ChangeReader, "heads" | "tombstones" | "knownHeads">;
export type RecordLists = Pick<StateReader, "range"> & Pick<ChangeReader, "tombstones" | "knownRecords">;

/** The live and deleted keys in a range, without values stored out of line. */
export function knownHeads(state: HeadLists, { start, end }: KeyInterval): KnownKeys<ListedHead> {
  return state.knownHeads?.(start, end) ?? merged(state.heads(start, end), state.tombstones(start, end));
}

/** The live and deleted keys in a range, with full records. */
export function knownRecords(state: RecordLists, { start, end }: KeyInterval): KnownKeys<KeyRecord> {
  return state.knownRecords?.(start, end) ?? merged(state.range(start, end), state.tombstones(start, end));
}

function* merged<Content>(
  present: Iterable<readonly [Uint8Array, Content]>,
  tombstones: Iterable<readonly [Uint8Array, number]>,
): KnownKeys<Content> {
  const deleted = tombstones[Symbol.iterator]();
  try {
    let next = deleted.next();
    for (const item of present) {
      for (; next.done !== true; next = deleted.next()) {
        const order = compareBytes(next.value[0], item[0]);
        if (order > 0) break;
        // A recreated key may still have a compacted tombstone.
        if (order < 0) yield next.value;
      }
      yield item;
    }
    for (; next.done !== true; next = deleted.next()) yield next.value;
  } finally {
    deleted.return?.();
  }
}

/** Whether an item of `KnownKeys` stands for a deleted key. It is then the revision of the delete. */
export function isTombstone(known: object | number): known is number {
  return typeof known === "number";
}

/** The revision of an item's last change. */
export function newestOf(known: ListedHead | number): number {
  return isTombstone(known) ? known : known.modRevision;
}

/** The work of visiting an item of `KnownKeys`. */
export function workOf(known: ListedHead | number): number {
  return 1 + (isTombstone(known) ? 0 : (known.value?.length ?? 0) / BYTES_PER_WORK);
}
