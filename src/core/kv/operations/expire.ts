import { assert } from "../../base/assert.ts";
import { hasRule } from "../../base/cluster-version.ts";
import { RANGE_READ_BYTES_MAX, TXN_DELETED_BYTES_MAX } from "../../base/limits.ts";
import type { Draft } from "../draft.ts";
import { isDue } from "../expiries.ts";
import { EXPIRY, LEASE } from "../history/authors.ts";
import { textBytes } from "../key-text.ts";
import type { Pausable } from "../pausable.ts";

/** A slot's remaining expiry budget: a number of keys and leases, and the bytes of values to read. */
export interface Allowance {
  count: number;
  bytes: number;
}

export function newAllowance(count: number): Allowance {
  return { count, bytes: RANGE_READ_BYTES_MAX };
}

/**
 * Expires due keys and leases, earliest first, at most `limit` of them. The next slot continues with the rest: a lease
 * that is partly deleted keeps its place in the queue.
 *
 * Each lease gets a revision of its own, as in etcd. Its clients depend on that: `etcdctl make-mirror` copies a
 * revision as one transaction, which may have only 128 operations. Consecutively expiring TTL keys share a revision.
 */
export function* expireDue(draft: Draft, limit: number): Pausable<void> {
  const { expiries, timeMs } = draft;
  draft.begin();
  const allowance = newAllowance(limit);
  const separatesLeases = hasRule(draft.clusterVersion, "revision-per-lease");
  while (leaves(allowance)) {
    const due = expiries.first;
    if (due === undefined || !isDue(due, timeMs)) return;
    if (separatesLeases && (due.kind === "lease" || draft.author === LEASE)) draft.begin();
    draft.author = due.kind === "lease" ? LEASE : EXPIRY;
    if (due.kind === "lease") yield* endLease(draft, due.id, allowance);
    else if (draft.ownedShards.serves(textBytes(due.text))) endKey(draft, textBytes(due.text), allowance);
    // Only the group that serves a key expires it. Skipping the key must not count against the slot's limit: a
    // restarted node skips it again, and has to get the same result as the others.
    else expiries.suspendFirst();
    if (draft.mustPause()) yield;
  }
}

/**
 * Deletes a lease's keys, then the lease itself. Since cluster version 0.5.0, it may exceed the allowance to delete all
 * keys at one revision, unless their total size is too large.
 */
export function* endLease(draft: Draft, id: number, allowance: Allowance): Pausable<void> {
  const { expiries } = draft;
  const isAtOnce = hasRule(draft.clusterVersion, "atomic-lease-end");
  for (let keyBytes = 0; isAtOnce ? keyBytes <= TXN_DELETED_BYTES_MAX : leaves(allowance);) {
    const [key] = expiries.keysOf(id);
    if (key === undefined) {
      expiries.removeLease(id);
      allowance.count--;
      return;
    }
    endKey(draft, key, allowance);
    keyBytes += key.length;
    if (draft.mustPause()) yield;
  }
}

function endKey(draft: Draft, key: Uint8Array, allowance: Allowance): void {
  // A lease can end beyond the allowance, and its values can be far too large to read.
  if (allowance.bytes > 0) allowance.bytes -= draft.get(key)?.value.length ?? 0;
  assert(draft.delete(key) !== undefined, "I25: a key that is due to expire exists");
  allowance.count--;
}

function leaves({ count, bytes }: Allowance): boolean {
  return count > 0 && bytes > 0;
}
