import { AssertionError, unreachable } from "../../../core/base/assert.ts";
import { compareBytes, EMPTY_BYTES, equalBytes } from "../../../core/base/bytes.ts";
import { CLUSTER_0_3, CLUSTER_0_9, CLUSTER_0_13, CLUSTER_0_14 } from "../../../core/base/cluster-version.ts";
import { SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import type {
  Choice,
  Compare,
  Condition,
  Lifetime,
  RecordTest,
  Relation,
  StepAnswer,
  TxnStep,
} from "../../../core/kv/arguments/operation-parts.ts";
import type { Batch, Operation, OperationOf, Result } from "../../../core/kv/command.ts";
import type { KeyInterval, KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import type { Expiry, Lease } from "../../../core/kv/state.ts";
import { changeAccess, countingAccess } from "./reference-access.ts";
import { changedValue, numberOf } from "./reference-change.ts";
import { clearRange } from "./reference-clearing.ts";
import { endLease } from "./reference-expiry.ts";
import { conflictWith, type ReferenceOutcome, Refused } from "./reference-refusal.ts";
import { ReferenceStore } from "./reference-store.ts";

export interface Performed {
  /** The store after the operation; the same object if the operation was rejected. */
  readonly store: ReferenceStore;
  readonly outcome: ReferenceOutcome;
}

/**
 * Performs a valid operation on a store. Each operation is implemented a second time here, independently of the state
 * machine. Limits that only megabytes or tens of thousands of keys would reach are left out, except for the number of
 * keys that one slot may delete.
 */
export function perform(before: ReferenceStore, operation: Operation): Performed {
  const store = new ReferenceStore(before);
  try {
    demandFence(store, operation);
    return { store, outcome: { kind: "result", result: resultOf(store, operation) } };
  } catch (thrown) {
    if (!(thrown instanceof Refused)) throw thrown;
    return { store: before, outcome: thrown.outcome };
  }
}

function resultOf(store: ReferenceStore, operation: Operation): Result {
  switch (operation.kind) {
    case "put": {
      const { key, value, condition, lifetime } = operation;
      demandCondition(store, key, condition);
      const { record, previous } = store.put(key, value, endOf(store, key, lifetime));
      const { createRevision, version } = record;
      const answered = operation.previous ? previous : undefined;
      return { kind: "put", revision: store.revision, createRevision, version, previous: answered };
    }
    case "delete": {
      demandCondition(store, operation.key, operation.condition);
      const previous = store.remove(keyText(operation.key));
      return {
        kind: "delete",
        revision: store.revision,
        deleted: previous !== undefined,
        previous: operation.previous ? previous : undefined,
      };
    }
    case "delete-range":
      return deleteRange(store, operation);
    case "clear-range":
      return clearRange(store, operation);
    case "put-all":
      for (const { key, value, lifetime } of operation.entries)
        store.put(key, value, endOf(store, key, lifetime));
      return { kind: "put-all", revision: store.revision, count: operation.entries.length };
    case "modify":
      return modify(store, operation);
    case "txn": {
      compareAll(store, operation);
      const answer = txn(store, new ReferenceStore(store), operation);
      return { ...answer, revision: store.revision };
    }
    case "advance-revision":
      store.advance(operation.pastCompacted ? store.compacted + 1 : operation.to);
      return { kind: operation.kind, revision: store.revision };
    case "raise-floor":
      return raiseFloor(store, operation);
    case "touch":
      return touch(store, operation);
    case "lease-grant":
      return grant(store, operation);
    case "lease-keep-alive":
    case "lease-revoke":
      return prolongOrEnd(store, operation);
    case "compact":
      return compact(store, operation);
    case "reset-time":
      store.compacted = store.revision;
      return { kind: operation.kind, revision: store.revision };
    case "audit-note":
    case "limit-audit":
    case "set-leader-policy":
    case "note-backup":
    case "retire-backup":
    case "finish-upgrade":
      return { kind: operation.kind, revision: store.revision };
    case "configure":
      store.leaderLeaseMs = operation.leaderLeaseMs;
      return { kind: "configure", revision: store.revision, leaderLeaseMs: store.leaderLeaseMs };
    case "change-access":
    case "principal-create":
    case "principal-rotate":
    case "principal-revoke":
      countingAccess(store, operation, () => setPrincipal(store, operation));
      return { kind: operation.kind, revision: store.revision };
    case "change-map":
    case "repair-map":
    case "move-step":
    case "delete-shards":
      throw new AssertionError("this model does not support shards");
    default:
      return unreachable(operation);
  }
}

function compact(store: ReferenceStore, operation: Extract<Operation, { kind: "compact" }>): Result {
  const { revision } = store;
  store.compacted = Math.max(store.compacted, Math.min(operation.revision, revision));
  return { kind: "compact", revision, compacted: store.compacted };
}

/** The expiry limit per slot, in addition to the keys that its commands may modify. */
export function capacityOf(batch: Batch): number {
  return batch.commands.reduce((capacity, { operation }) => capacity - keysMaxOf(operation), SLOT_KEYS_MAX);
}

/** The maximum number of keys that an operation can modify. */
export function keysMaxOf(operation: Operation): number {
  switch (operation.kind) {
    case "put":
    case "delete":
    case "modify":
      return 1;
    case "touch":
    case "lease-grant":
    case "lease-keep-alive":
    case "compact":
    case "reset-time":
    case "advance-revision":
    case "raise-floor":
    case "configure":
    case "audit-note":
    case "limit-audit":
    case "set-leader-policy":
    case "note-backup":
    case "retire-backup":
    case "finish-upgrade":
    case "change-access":
    case "principal-create":
    case "principal-rotate":
    case "principal-revoke":
      return 0;
    case "lease-revoke":
      return SLOT_KEYS_MAX;
    case "delete-range":
      return operation.extent.keys;
    case "clear-range":
      return Math.min(operation.limit || SLOT_KEYS_MAX, SLOT_KEYS_MAX);
    case "put-all":
      return operation.entries.length;
    case "txn":
      return Math.max(keysOfSteps(operation.steps), keysOfSteps(operation.otherwise));
    case "change-map":
    case "repair-map":
    case "move-step":
    case "delete-shards":
      throw new AssertionError("this model does not support shards");
    default:
      return unreachable(operation);
  }
}

/** A range may hold as many keys as a slot may change. */
function keysOfSteps(steps: readonly TxnStep[]): number {
  let keys = 0;
  for (const step of steps) {
    if (step.kind === "delete-range") keys += SLOT_KEYS_MAX;
    else if (step.kind === "txn") keys += keysMaxOf(step);
    else if (step.kind !== "get" && step.kind !== "range") keys++;
  }
  return Math.min(keys, SLOT_KEYS_MAX);
}

function raiseFloor(store: ReferenceStore, operation: OperationOf<"raise-floor">): Result {
  const { revision, floor: previousFloor } = store;
  if (operation.revision > previousFloor && operation.revision <= revision) store.floor = operation.revision;
  return { kind: operation.kind, revision, floor: store.floor, previousFloor };
}

function deleteRange(store: ReferenceStore, operation: OperationOf<"delete-range">): Result {
  const { extent } = operation;
  const keys = store.within(operation);
  if (extent.kind === "exactly" && keys.length !== extent.keys)
    throw new Refused("condition_failed", { kind: "count", count: Math.min(keys.length, SLOT_KEYS_MAX + 1) });
  const gone = keys.slice(0, extent.keys);
  for (const key of gone) store.remove(key);
  const { revision } = store;
  return { kind: "delete-range", revision, count: gone.length, more: keys.length > gone.length };
}

function modify(store: ReferenceStore, operation: OperationOf<"modify">): Result {
  const { key, returnsValue } = operation;
  const previous = store.get(key);
  const value = changedValue(operation.change, previous, store.clusterVersion);
  const record = value === undefined ? previous : store.put(key, value, store.ends.get(keyText(key))).record;
  if (record === undefined) throw new Error("a change that keeps the value needs a record");
  return {
    kind: "modify",
    revision: store.revision,
    changed: value !== undefined,
    createRevision: record.createRevision,
    modRevision: record.modRevision,
    version: record.version,
    value: returnsValue ? record.value : undefined,
    previous: operation.previous ? previous : undefined,
  };
}

/** As in etcd, all comparisons on the chosen path come first. So one that is refused takes precedence over a step's error. */
function compareAll(store: ReferenceStore, choice: Choice): void {
  for (const step of succeeds(store, choice) ? choice.steps : choice.otherwise)
    if (step.kind === "txn") compareAll(store, step);
}

function succeeds(store: ReferenceStore, { compares }: Choice): boolean {
  return compares.every((compare) => comparedBy(store, compare).every((record) => isSo(compare, record)));
}

/** Comparisons read `before` at every nesting level. No generated transaction modifies a key twice. */
function txn(
  store: ReferenceStore,
  before: ReferenceStore,
  choice: Choice,
): Extract<StepAnswer, { kind: "txn" }> {
  const succeeded = succeeds(before, choice);
  const answers = (succeeded ? choice.steps : choice.otherwise).map((step) =>
    stepAnswer(store, before, step),
  );
  return { kind: "txn", succeeded, answers };
}

function comparedBy(store: ReferenceStore, compare: Compare): readonly (KeyRecord | undefined)[] {
  if ("key" in compare) return [store.get(compare.key)];
  const found = recordsIn(store, compare.range);
  return found.length === 0 ? [undefined] : found.map(([, record]) => record);
}

function recordsIn(store: ReferenceStore, interval: KeyInterval): readonly (readonly [string, KeyRecord])[] {
  return store.within(interval).map((key) => [key, store.records.get(key) as KeyRecord]);
}

function stepAnswer(store: ReferenceStore, before: ReferenceStore, step: TxnStep): StepAnswer {
  switch (step.kind) {
    case "put": {
      const { record, previous } = store.put(step.key, step.value, endOf(store, step.key, step.lifetime));
      const { createRevision, version } = record;
      return { kind: "put", createRevision, version, previous: step.previous ? previous : undefined };
    }
    case "modify": {
      const { key, newTtlMs } = step;
      const previous = store.get(key);
      const value = changedValue(step.change, previous, store.clusterVersion);
      const end = endOf(store, key, { kind: "kept", newTtlMs });
      const record = value === undefined ? previous : store.put(key, value, end).record;
      if (record === undefined) throw new Error("a change that keeps the value needs a record");
      const { createRevision, version } = record;
      return { kind: "put", createRevision, version, previous: step.previous ? previous : undefined };
    }
    case "delete": {
      const previous = store.remove(keyText(step.key));
      const deleted = previous !== undefined;
      return { kind: "delete", deleted, previous: step.previous ? previous : undefined };
    }
    case "delete-range": {
      const keys = store.within(step);
      for (const key of keys) store.remove(key);
      return { kind: "delete-range", count: keys.length };
    }
    case "get":
      return { kind: "get", record: store.get(step.key) };
    case "update": {
      const present = store.get(step.key);
      if (present === undefined) throw conflictWith(present);
      return stepAnswer(store, before, { ...step, kind: "put", value: step.value ?? present.value });
    }
    case "range": {
      const all = recordsIn(store, step);
      const items = all.slice(0, step.limit).map(([key, record]) => {
        return { key: textBytes(key), record: step.keysOnly ? { ...record, value: EMPTY_BYTES } : record };
      });
      return {
        kind: "range",
        items,
        more: all.length > step.limit,
        count: step.counts ? all.length : undefined,
      };
    }
    case "txn":
      return txn(store, before, step);
    default:
      return unreachable(step);
  }
}

function touch(store: ReferenceStore, { key, ttlMs }: OperationOf<"touch">): Result {
  const text = keyText(key);
  const end = store.ends.get(text);
  if (end?.kind === "lease") throw new Refused("bad_value");
  const isOver = end !== undefined && end.expiresMs <= store.timeMs;
  const touched = store.records.has(text) && !isOver;
  if (touched) store.setEnd(text, endAfter(store, ttlMs));
  return { kind: "touch", revision: store.revision, touched };
}

function grant(store: ReferenceStore, operation: OperationOf<"lease-grant">): Result {
  const { ttlMs, owner } = operation;
  let { leaseId } = operation;
  if (leaseId === 0) {
    leaseId = Math.max(store.lastLeaseId, store.clusterVersion >= CLUSTER_0_13 ? 1e12 : 0) + 1;
    while (store.leases.has(leaseId)) leaseId += 1;
    store.lastLeaseId = leaseId;
  }
  if (store.leases.has(leaseId)) throw new Refused("lease_exists");
  const lease = { ttlMs, expiresMs: store.timeMs + ttlMs };
  store.setLease(leaseId, owner === undefined ? lease : { ...lease, owner });
  return { kind: "lease-grant", revision: store.revision, leaseId, ttlMs };
}

function prolongOrEnd(
  store: ReferenceStore,
  { kind, leaseId, owner }: OperationOf<"lease-keep-alive" | "lease-revoke">,
): Result {
  const lease = aliveLease(store, leaseId);
  if (owner !== undefined && owner !== lease.owner) throw new Refused("lease_not_found");
  const { ttlMs } = lease;
  if (kind === "lease-keep-alive") {
    store.setLease(leaseId, { ...lease, expiresMs: store.timeMs + ttlMs });
    return { kind, revision: store.revision, leaseId, ttlMs };
  }
  const keyCount = store.keysOf(leaseId).length;
  // The rest of the lease is due immediately, and is removed in subsequent slots.
  store.setLease(leaseId, { ...lease, expiresMs: 0 });
  endLease(store, leaseId, SLOT_KEYS_MAX);
  const count = keyCount - store.keysOf(leaseId).length;
  return { kind, revision: store.revision, count, more: keyCount > count };
}

function setPrincipal(
  store: ReferenceStore,
  operation: OperationOf<"principal-create" | "principal-rotate" | "principal-revoke" | "change-access">,
): void {
  if (operation.kind === "change-access") {
    const { change } = operation;
    if ("verifier" in change) setPrincipal(store, { ...change, kind: "principal-create" });
    return changeAccess(store, change);
  }
  const { id } = operation;
  const present = store.principals.get(id);
  if (operation.kind === "principal-create") {
    if (present !== undefined) throw new Refused("principal_exists");
    const { role, prefix, verifier } = operation;
    for (const [leaseId, { owner, ...unowned }] of [...store.leases])
      if (store.clusterVersion >= CLUSTER_0_3 && owner === id && unowned.expiresMs > store.timeMs)
        store.setLease(leaseId, unowned);
    const serial = store.serial === undefined ? {} : { serial: store.serial };
    const creator =
      store.clusterVersion >= CLUSTER_0_14 && store.author !== "" ? { creator: store.author } : {};
    return store.setPrincipal(id, { role, prefix, verifier, former: undefined, ...serial, ...creator });
  }
  if (present === undefined) throw new Refused("principal_not_found");
  if (operation.kind === "principal-revoke") return store.setPrincipal(id, undefined);
  const { verifier, graceMs } = operation;
  const untilMs = store.timeMs + graceMs;
  const former = graceMs > 0 ? { verifier: present.verifier, untilMs } : undefined;
  store.setPrincipal(id, { ...present, verifier, former });
}

function aliveLease(store: ReferenceStore, leaseId: number): Lease {
  const lease = store.leases.get(leaseId);
  if (lease === undefined || lease.expiresMs <= store.timeMs) throw new Refused("lease_not_found");
  return lease;
}

function endOf(store: ReferenceStore, key: Uint8Array, lifetime: Lifetime | undefined): Expiry | undefined {
  if (lifetime === undefined) return undefined;
  if (lifetime.kind === "kept") {
    if (store.get(key) !== undefined) return store.ends.get(keyText(key));
    return lifetime.newTtlMs === 0 ? undefined : endAfter(store, lifetime.newTtlMs);
  }
  if (lifetime.kind === "ttl") return endAfter(store, lifetime.ttlMs);
  aliveLease(store, lifetime.leaseId);
  if (detachedLease(store, key) === lifetime.leaseId) throw new Refused("fenced");
  return { kind: "lease", leaseId: lifetime.leaseId };
}

function demandFence(store: ReferenceStore, operation: Operation): void {
  if (!("fence" in operation) || operation.fence === undefined) return;
  const { key, token } = operation.fence;
  if (store.get(key)?.createRevision !== token || detachedLease(store, key) !== undefined)
    throw new Refused("fenced");
}

/** The lease that a lock key is named after, if the key was overwritten without it. */
function detachedLease(store: ReferenceStore, key: Uint8Array): number | undefined {
  const record = store.get(key);
  if (store.clusterVersion < CLUSTER_0_9 || record === undefined || record.version === 1) return undefined;
  const named = Number(`0x${/\/(00[01][\da-f]{13})$/.exec(keyText(key))?.[1] ?? 0}`);
  return named === 0 || named === record.leaseId ? undefined : named;
}

function demandCondition(store: ReferenceStore, key: Uint8Array, condition: Condition | undefined): void {
  if (condition === undefined) return;
  const present = store.get(key);
  const holds =
    condition.kind === "revision"
      ? (present?.modRevision ?? 0) === condition.revision
      : present !== undefined && equalBytes(present.value, condition.value);
  if (!holds) throw conflictWith(present);
}

function isSo(compare: RecordTest, present: KeyRecord | undefined): boolean {
  switch (compare.target) {
    case "exists":
      return (present !== undefined) === compare.exists;
    case "value":
      if (present === undefined) return compare.relation === "!=";
      return isRelated(compareBytes(present.value, compare.value), compare.relation, 0);
    case "integer": {
      if (present === undefined) return compare.relation === "!=";
      return isRelated(Number(numberOf(present.value) - numberOf(compare.value)), compare.relation, 0);
    }
    case "version":
      return isRelated(present?.version ?? 0, compare.relation, compare.number);
    case "create-revision":
      return isRelated(present?.createRevision ?? 0, compare.relation, compare.number);
    case "mod-revision":
      return isRelated(present?.modRevision ?? 0, compare.relation, compare.number);
    case "lease":
      return isRelated(present?.leaseId ?? 0, compare.relation, compare.number);
    default:
      return unreachable(compare);
  }
}

function isRelated(left: number, relation: Relation, right: number): boolean {
  if (relation === "=") return left === right;
  if (relation === "!=") return left !== right;
  return relation === "<" ? left < right : left > right;
}

function endAfter({ timeMs, ttlDelayMs }: ReferenceStore, ttlMs: number) {
  return { kind: "ttl", expiresMs: timeMs + ttlDelayMs + ttlMs } as const;
}
