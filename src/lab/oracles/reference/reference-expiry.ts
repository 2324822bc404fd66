import { CLUSTER_0_5, CLUSTER_0_8 } from "../../../core/base/cluster-version.ts";
import { ReferenceStore } from "./reference-store.ts";

type Due =
  | { readonly kind: "lease"; readonly atMs: number; readonly id: number }
  | { readonly kind: "key"; readonly atMs: number; readonly text: string };

/**
 * The store after each change that expires keys and leases. The earliest expiry goes first; on a tie, leases go before
 * keys, in the order of their ids. At most `capacity` expire, and the rest wait for the next slot. Since cluster
 * version 0.8.0, each lease expires in its own change.
 */
export function expirySteps(store: ReferenceStore, capacity: number): readonly ReferenceStore[] {
  const steps: ReferenceStore[] = [];
  let shared: ReferenceStore | undefined;
  let left = capacity;
  for (const one of dueIn(store)) {
    if (left <= 0) break;
    const isAlone = one.kind === "lease" && store.clusterVersion >= CLUSTER_0_8;
    const after = (isAlone ? undefined : shared) ?? new ReferenceStore(steps.at(-1) ?? store);
    if (after !== shared) steps.push(after);
    shared = isAlone ? undefined : after;
    if (one.kind === "lease") left -= endLease(after, one.id, left);
    else {
      after.remove(one.text);
      left -= 1;
    }
  }
  return steps;
}

/**
 * Removes the keys of a lease and then the lease itself; before cluster version 0.5.0 only the first `allowed` of these.
 * Returns how many it has removed.
 */
export function endLease(store: ReferenceStore, id: number, allowed: number): number {
  const capacity = store.clusterVersion >= CLUSTER_0_5 ? Number.POSITIVE_INFINITY : allowed;
  const keys = store.keysOf(id);
  for (const key of keys.slice(0, capacity)) store.remove(key);
  if (keys.length >= capacity) return capacity;
  store.setLease(id, undefined);
  return keys.length + 1;
}

function dueIn({ leases, ends, timeMs }: ReferenceStore): readonly Due[] {
  const due: Due[] = [];
  for (const [id, { expiresMs }] of leases)
    if (expiresMs <= timeMs) due.push({ kind: "lease", atMs: expiresMs, id });
  for (const [text, end] of ends)
    if (end.kind === "ttl" && end.expiresMs <= timeMs) due.push({ kind: "key", atMs: end.expiresMs, text });
  return due.sort(byTime);
}

function byTime(left: Due, right: Due): number {
  if (left.atMs !== right.atMs) return left.atMs - right.atMs;
  if (left.kind === "lease") return right.kind === "lease" ? left.id - right.id : -1;
  if (right.kind === "lease") return 1;
  return left.text < right.text ? -1 : 1;
}
