// What a delete adds to the disk. The size of its request says nothing about that, so the leader looks at the keys.

import { compareBytes } from "../../../core/base/bytes.ts";
import {
  KEY_BYTES_MAX,
  REWRITTEN_KEY_BYTES,
  TXN_DELETED_BYTES_MAX,
  TXN_KEYS_MAX,
} from "../../../core/base/limits.ts";
import type { Operation } from "../../../core/kv/command.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { stepsOf } from "../../../core/kv/operations/txn/txn-steps.ts";
import type { State } from "../state/state.ts";

/** A deleted key is stored as a change, a tombstone and a replaced record. Long keys also fill branch pages. */
const KEY_COPIES = 12;
const KEY_OVERHEAD_BYTES = 640;
/** The rest is needed only during the flush, or takes the place of the deleted rows. */
export const LASTING_PART = 1 / 4;

/** The most that deleting these keys adds to a state's file. */
export function deleteBytes(keys: number, keyBytes: number): number {
  return keys * KEY_OVERHEAD_BYTES + KEY_COPIES * keyBytes;
}

/** What a flush needs in addition if the keys are scattered. */
export function rewrittenBytes(keys: number, state: State): number {
  return Math.min(keys * REWRITTEN_KEY_BYTES, state.space.rewrittenBytes);
}

/** The most that the range deletes of one slot can add. */
export const SLOT_DELETE_BYTES_MAX = deleteBytes(TXN_KEYS_MAX, TXN_DELETED_BYTES_MAX + KEY_BYTES_MAX);

/** What an operation may delete in its own slot, whichever of its conditions hold. */
export interface Deletion {
  /** The space for the keys that are known without a scan. */
  readonly bytes: number;
  readonly ranges?: { readonly intervals: readonly KeyInterval[]; readonly keysMax: number };
}

/** Undefined if the operation adds no deletes to the history. */
export function deletionOf(operation: Operation, state: State): Deletion | undefined {
  switch (operation.kind) {
    case "delete":
      return { bytes: keyDeleteBytes(operation.key.length) };
    case "lease-revoke":
      return { bytes: leaseEndBytes(operation.leaseId, state) };
    case "delete-range":
      return { bytes: 0, ranges: { intervals: [operation], keysMax: operation.extent.keys } };
    case "delete-shards":
      return { bytes: 0, ranges: { intervals: [operation], keysMax: operation.limit } };
    case "clear-range": {
      const keysMax = Math.min(operation.stepKeys, operation.limit || TXN_KEYS_MAX);
      return { bytes: 0, ranges: { intervals: [operation], keysMax } };
    }
    case "txn": {
      const steps = stepsOf(operation);
      const intervals = steps.filter((step) => step.kind === "delete-range");
      const keys = steps.filter((step) => step.kind === "delete");
      if (keys.length + intervals.length === 0) return undefined;
      const keyBytes = keys.reduce((sum, { key }) => sum + key.length, 0);
      const bytes = deleteBytes(keys.length, keyBytes) + rewrittenBytes(keys.length, state);
      return intervals.length === 0 ? { bytes } : { bytes, ranges: { intervals, keysMax: TXN_KEYS_MAX } };
    }
    default:
      return undefined;
  }
}

export function keyDeleteBytes(keyBytes: number): number {
  return deleteBytes(1, keyBytes) + REWRITTEN_KEY_BYTES;
}

export function leaseEndBytes(leaseId: number, state: State): number {
  const { expiries } = state.machine;
  const keys = expiries.keysHeld(leaseId);
  return keys && deleteBytes(keys, expiries.keyBytesHeld(leaseId)) + rewrittenBytes(keys, state);
}

/** Measures the first keys of the intervals, which may overlap, but no more than one slot can delete. */
export function scanKeys({ intervals, keysMax }: NonNullable<Deletion["ranges"]>, { reader }: State) {
  let [keys, keyBytes] = [0, 0];
  let covered: Uint8Array | undefined;
  for (const { start, end } of intervals.toSorted((left, right) => compareBytes(left.start, right.start))) {
    const from = covered !== undefined && compareBytes(covered, start) > 0 ? covered : start;
    if (end !== undefined && compareBytes(from, end) >= 0) continue;
    for (const [key] of reader.heads(from, end)) {
      if (keys >= keysMax || keyBytes > TXN_DELETED_BYTES_MAX)
        return { keys, bytes: deleteBytes(keys, keyBytes), hasMore: true };
      keys++;
      keyBytes += key.length;
    }
    if (end === undefined) break;
    covered = end;
  }
  return { keys, bytes: deleteBytes(keys, keyBytes), hasMore: false };
}
