import { assert } from "../../base/assert.ts";
import { RANGE_READ_BYTES_MAX } from "../../base/limits.ts";
import type { Draft } from "../draft.ts";
import { textBytes } from "../key-text.ts";

/** Bounds the expiries of one slot: the keys and leases together, and the bytes of values that are read. */
export interface Allowance {
  count: number;
  bytes: number;
}

export function newAllowance(count: number): Allowance {
  return { count, bytes: RANGE_READ_BYTES_MAX };
}

/**
 * Expires due keys and leases, earliest first, at most `limit` of them in one change. The rest goes first in the next
 * slot, because a lease that has begun to end keeps its time.
 */
export function expireDue(draft: Draft, limit: number): void {
  const { expiries, timeMs } = draft;
  draft.begin();
  const allowance = newAllowance(limit);
  while (leaves(allowance)) {
    const due = expiries.first;
    if (due === undefined || due.atMs > timeMs) return;
    if (due.kind === "lease") endLease(draft, due.id, allowance);
    else if (draft.ownedShards.serves(textBytes(due.text))) endKey(draft, textBytes(due.text), allowance);
    // Only the owner of a key ends it. This costs no allowance, because a restarted node has to do it again.
    else expiries.suspendFirst();
  }
}

/** Deletes a lease's keys as far as is allowed, and the lease once it has none. */
export function endLease(draft: Draft, id: number, allowance: Allowance): void {
  const { expiries } = draft;
  while (leaves(allowance)) {
    const key = expiries.nextEnding(id);
    if (key === undefined) {
      expiries.removeLease(id);
      allowance.count--;
      return;
    }
    endKey(draft, key, allowance);
  }
}

function endKey(draft: Draft, key: Uint8Array, allowance: Allowance): void {
  const record = draft.delete(key);
  assert(record !== undefined, "I25: a key that is due to expire exists");
  allowance.count--;
  allowance.bytes -= record.value.length;
}

function leaves({ count, bytes }: Allowance): boolean {
  return count > 0 && bytes > 0;
}
