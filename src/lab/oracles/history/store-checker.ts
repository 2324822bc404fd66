import type { Lifetime } from "../../../core/kv/arguments/operation-parts.ts";
import type { Operation } from "../../../core/kv/command.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { stepsOf } from "../../../core/kv/operations/txn/txn-steps.ts";
import { perform } from "../reference/reference-operations.ts";
import type { ReferenceOutcome } from "../reference/reference-refusal.ts";
import { ReferenceStore } from "../reference/reference-store.ts";
import type { StoreAnswer, StoreCall } from "./call-log.ts";
import { type Call, checkObject, type ObjectSpec, type ObjectVerdict } from "./object-checker.ts";
import { agrees, leastOf, unknownRevision, withKnown } from "./unknown-revisions.ts";

/** The search limit, which is sufficient for any correct history. */
export const CONFIGURATIONS_MAX = 20_000;

/**
 * Checks whether the calls are linearizable against a single store, in which a request for several keys is atomic. A
 * response's revision determines its position among the writes. A write without a response may have used any unclaimed
 * revision.
 *
 * The checker does not model time. A key expires only when the log says so, or when its lease is revoked. A lease is
 * assumed to exist whenever a request that names it has succeeded.
 */
export function checkStore(
  calls: readonly StoreCall[],
  configurationsMax = CONFIGURATIONS_MAX,
): ObjectVerdict<StoreCall> {
  const made: Call<StoreCall>[] = [];
  for (const call of calls) {
    const { level, returned, answer } = call;
    const invoked = level === "sequential" ? earliestMoment(call, calls) : call.invoked;
    if (concernsKeys(call)) made.push({ operation: call, invoked, returned: answer && returned });
  }
  return checkObject(storeSpec(), made, configurationsMax);
}

/**
 * A sequential read may show a state from before its own call. So its call is moved back to the start of the last
 * linearizable call that was answered at the same or a lower revision.
 */
function earliestMoment(read: StoreCall, calls: readonly StoreCall[]): number {
  let moment = 0;
  for (const { level, revision, invoked } of calls)
    if (level === "linearizable" && revision !== undefined && revision <= (read.revision ?? 0))
      moment = Math.max(moment, invoked);
  return Math.min(moment, read.invoked);
}

/** Whether the request may have modified a key, or has read one. */
function concernsKeys({ operation, answer }: StoreCall): boolean {
  switch (operation.kind) {
    case "get":
    case "range":
    case "touch":
      return answer !== undefined;
    case "lease-grant":
    case "lease-keep-alive":
    case "change-access":
    case "principal-create":
    case "principal-rotate":
    case "principal-revoke":
    case "compact":
    case "advance-revision":
    case "raise-floor":
    case "configure":
      return false;
    default:
      return true;
  }
}

function storeSpec(): ObjectSpec<ReferenceStore, StoreCall> {
  const texts = new WeakMap<ReferenceStore, string>();
  return {
    initial: new ReferenceStore(),
    step,
    textOf: (store) => texts.getOrInsertComputed(store, () => textOf(store)),
  };
}

function step(store: ReferenceStore, { operation, answer, revision }: StoreCall): ReferenceStore | undefined {
  switch (operation.kind) {
    case "get":
      return shows(store, revision, answer, { kind: "record", record: store.get(operation.key) });
    case "range": {
      const keys = store.within(operation);
      const items = keys.slice(0, operation.limit).map((key) => ({ key, record: store.records.get(key) }));
      const asked = answer?.kind === "range" ? textKeys(answer) : undefined;
      return shows(store, revision, asked, { kind: "range", items, more: keys.length > items.length });
    }
    case "ended":
      return withoutEnded(store, operation.keys, revision ?? 0);
    default:
      return stepChange(store, operation, answer, revision);
  }
}

function textKeys({ items, more = false }: Extract<StoreAnswer, { kind: "range" }>): object {
  return { kind: "range", more, items: items.map(({ key, record }) => ({ key: keyText(key), record })) };
}

/**
 * Returns the store updated with the revisions that this response reveals, or undefined if the response is impossible
 * for this store.
 */
function shows(
  store: ReferenceStore,
  revision: number | undefined,
  answered: object | undefined,
  expected: object,
): ReferenceStore | undefined {
  const known = new Map<number, number>();
  if (revision === undefined || revision < leastOf(store.revision)) return undefined;
  return agrees(expected, answered, known)
    ? new ReferenceStore(withKnown(store, known), revision)
    : undefined;
}

function withoutEnded(
  store: ReferenceStore,
  keys: readonly string[],
  revision: number,
): ReferenceStore | undefined {
  if (revision <= leastOf(store.revision)) return undefined;
  const after = new ReferenceStore(store, revision - 1);
  return keys.every((key) => after.remove(key) !== undefined) ? after : undefined;
}

function stepChange(
  store: ReferenceStore,
  operation: Operation,
  answer: StoreAnswer | undefined,
  revision: number | undefined,
): ReferenceStore | undefined {
  if (answer?.kind === "bad-value") {
    const { outcome } = performAt(store, operation, store.revision);
    return outcome.kind === "failure" && outcome.code === "bad_value" ? store : undefined;
  }
  if (answer?.kind === "conflict") {
    const { outcome } = performAt(store, operation, store.revision);
    const known = new Map<number, number>();
    const { conflict } = answer;
    const isSo = agrees(outcome, { kind: "failure", code: "condition_failed", conflict }, known);
    return isSo ? withKnown(store, known) : undefined;
  }
  if (answer?.kind !== "result" || revision === undefined) {
    const after = performAt(store, operation, unknownRevision(store) - 1).store;
    // A no-op write without a response does not need to be linearized.
    return after.revision === unknownRevision(store) ? after : undefined;
  }
  const least = leastOf(store.revision);
  const changing = revision > least ? performAt(store, operation, revision - 1) : undefined;
  const performed =
    changing?.store.revision === revision
      ? changing
      : revision >= least
        ? performAt(store, operation, revision)
        : undefined;
  if (performed === undefined || performed.store.revision !== revision) return undefined;
  const known = new Map<number, number>();
  const isSo = agrees(asTold(performed.outcome), answer, known) || isTooLateToTouch(store, operation, answer);
  return isSo ? withKnown(performed.store, known) : undefined;
}

/** The client does not expose a clearing's last key. */
function asTold(outcome: ReferenceOutcome): ReferenceOutcome {
  if (outcome.kind !== "result" || outcome.result.kind !== "clear-range") return outcome;
  return { ...outcome, result: { ...outcome.result, lastKey: undefined } };
}

/** Applies an operation, assuming that the last change was at `revision` and all referenced leases exist. */
function performAt(
  store: ReferenceStore,
  operation: Operation,
  revision: number,
): ReturnType<typeof perform> {
  const before = new ReferenceStore(store, revision);
  for (const id of leasesIn(operation))
    before.setLease(id, { ttlMs: 1, expiresMs: Number.POSITIVE_INFINITY });
  return perform(before, operation);
}

/** An expired key may still exist if its slot was too full to remove it. A touch does not revive it. */
function isTooLateToTouch(store: ReferenceStore, operation: Operation, answer: StoreAnswer): boolean {
  if (operation.kind !== "touch" || answer.kind !== "result" || answer.result.kind !== "touch") return false;
  return !answer.result.touched && store.ends.get(keyText(operation.key))?.kind === "ttl";
}

function leasesIn(operation: Operation): readonly number[] {
  switch (operation.kind) {
    case "put":
      return leasesOf([operation]);
    case "put-all":
      return leasesOf(operation.entries);
    case "txn":
      return leasesOf(stepsOf(operation).filter((one) => one.kind === "put" || one.kind === "update"));
    case "lease-revoke":
      return [operation.leaseId];
    default:
      return [];
  }
}

function leasesOf(puts: readonly { readonly lifetime?: Lifetime }[]): readonly number[] {
  return puts.flatMap(({ lifetime }) => (lifetime?.kind === "lease" ? [lifetime.leaseId] : []));
}

function textOf(store: ReferenceStore): string {
  const rows = [...store.records].map(([key, { value, createRevision, modRevision, version, leaseId }]) =>
    [key, createRevision, modRevision, version, leaseId, keyText(value)].join(" "),
  );
  return [store.revision, ...rows.sort()].join("\n");
}
