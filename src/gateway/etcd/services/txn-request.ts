import { assert } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { KEY_BYTES_MAX } from "../../../core/base/limits.ts";
import type { Choice, Compare as Test, TxnStep } from "../../../core/kv/arguments/operation-parts.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { leaseIdsOf, wideIdOf } from "../../../core/kv/lease-id.ts";
import { related } from "../../../core/kv/operations/txn/compare.ts";
import { intervalOf, isOneKey, overlap } from "../../../system/etcd-protocol/intervals.ts";
import type {
  Compare,
  PutRequest,
  RequestOp,
  TxnRequest,
} from "../../../system/etcd-protocol/messages.generated.ts";
import { writeOf } from "./request-checks.ts";

const RELATIONS = { EQUAL: "=", NOT_EQUAL: "!=", LESS: "<", GREATER: ">" } as const;
const TARGETS = { VERSION: "version", CREATE: "create-revision", MOD: "mod-revision" } as const;
const FIELDS = { VERSION: "version", CREATE: "createRevision", MOD: "modRevision", LEASE: "lease" } as const;
const NOTHING: TxnStep = { kind: "txn", compares: [], steps: [], otherwise: [] };

/** Flattens a list into ranges, puts and deletes, including both branches of nested transactions. */
export function leavesOf(list: readonly RequestOp[]): readonly RequestOp[] {
  if (list.every(({ requestTxn }) => requestTxn === undefined)) return list;
  return list.flatMap((one) =>
    one.requestTxn ? leavesOf([...one.requestTxn.success, ...one.requestTxn.failure]) : one,
  );
}

/**
 * Builds the store transaction, with one step per operation. It returns no records, so its result is always small
 * enough to cache for retries. `leaves` covers the whole request.
 */
export function operationOf(request: TxnRequest, leaves: readonly RequestOp[]): Choice & { kind: "txn" } {
  const deleted = leaves.filter((one) => one.requestDeleteRange).map(writeOf);
  const stepOf = (one: RequestOp): TxnStep =>
    one.requestTxn ? nested(one.requestTxn) : leafStep(one, deleted);
  const nested = ({ compare, success, failure }: TxnRequest): Choice & { kind: "txn" } => {
    const compares = compare.flatMap(testsOf);
    return { kind: "txn", compares, steps: success.map(stepOf), otherwise: failure.map(stepOf) };
  };
  return nested(request);
}

function leafStep(operation: RequestOp, deleted: readonly (KeyInterval | undefined)[]): TxnStep {
  const { requestPut, requestRange, requestDeleteRange } = operation;
  if (requestPut !== undefined) return putStep(requestPut);
  const keys = requestRange ?? requestDeleteRange;
  assert(keys !== undefined, "an empty operation was refused");
  const interval = intervalOf(keys);
  if (interval === undefined) return NOTHING;
  // The range is read afterwards. This step makes the store check permission to read it before anything is written.
  if (requestRange !== undefined)
    return {
      kind: "range",
      start: interval.start,
      end: interval.end,
      limit: 0,
      keysOnly: false,
      counts: false,
    };
  // Only ranges may delete a key twice. They are costlier, because the store reserves a whole slot for them.
  const isAlone = isOneKey(keys) && deleted.filter((other) => overlap(other, interval)).length === 1;
  return isAlone ? { kind: "delete", key: keys.key, previous: false } : { kind: "delete-range", ...interval };
}

/** A put that keeps neither value nor lease can also run as a standalone operation. */
export function putStep({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): TxnStep {
  const put = { kind: "put", key, value, previous: false } as const;
  const leased =
    lease === 0n ? put : { ...put, lifetime: { kind: "lease", leaseId: leaseIdsOf(lease).leaseId } as const };
  if (!ignoreValue && !ignoreLease) return leased;
  const kept = ignoreLease && ({ lifetime: { kind: "kept", newTtlMs: 0 } } as const);
  return { ...leased, ...kept, kind: "update", value: ignoreValue ? undefined : value };
}

/** Translates an etcd compare into a conjunction of kvd compares, empty if it is always true. */
export function testsOf(compare: Compare): Test[] {
  const { key, target, value = EMPTY_BYTES } = compare;
  const relation = RELATIONS[compare.result];
  const constant = (holds: boolean): Test[] =>
    holds ? [] : [{ key: key.subarray(0, KEY_BYTES_MAX), target: "version", relation: "<", number: 0 }];
  const range = isOneKey(compare) ? undefined : intervalOf(compare);
  const keys = isOneKey(compare) ? { key } : range && { range };
  if (target === "VALUE") {
    if (keys === undefined) return constant(false);
    // In etcd, every value comparison fails for a missing key. In kvd, "!=" succeeds.
    const exists: Test[] = relation === "!=" ? [{ ...keys, target: "exists", exists: true }] : [];
    return [{ ...keys, target: "value", relation, value }, ...exists];
  }
  const number = Number(compare[FIELDS[target]] ?? 0);
  // An empty range compares as zero.
  if (keys === undefined) return constant(related(-number, relation));
  if (target === "LEASE") {
    const ids = leaseIdsOf(compare.lease ?? 0n);
    return [{ ...keys, target: "lease", relation, number: ids.leaseId, ...wideIdOf(ids) }];
  }
  // A number outside kvd's range compares the same way against every number inside it.
  if (number < 0 || !Number.isSafeInteger(number)) return constant(related(-number, relation));
  return [{ target: TARGETS[target], relation, number, ...keys }];
}
