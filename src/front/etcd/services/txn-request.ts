import type { TxnRequest as StoreTxn, TxnCompare, TxnDo } from "../../../client/arguments/txn.ts";
import { assert } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { KEY_BYTES_MAX } from "../../../core/base/limits.ts";
import type { Relation } from "../../../core/kv/arguments/operation-parts.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { leaseIdsOf } from "../../../core/kv/lease-id.ts";
import { related } from "../../../core/kv/operations/txn/compare.ts";
import { boundsOf, intervalOf, isOneKey, overlap } from "../../../system/etcd-protocol/intervals.ts";
import type {
  Compare,
  PutRequest,
  RequestOp,
  TxnRequest,
} from "../../../system/etcd-protocol/messages.generated.ts";
import { writeOf } from "./request-checks.ts";

export const RELATIONS: Record<Compare["result"], Relation> = {
  EQUAL: "=",
  NOT_EQUAL: "!=",
  LESS: "<",
  GREATER: ">",
};
const NOTHING: TxnDo = { txn: {} };

/** The operations of both branches, at all levels. */
export function operationsOf({ success, failure }: TxnRequest): RequestOp[] {
  return [...success, ...failure].flatMap((operation) =>
    operation.requestTxn === undefined ? operation : operationsOf(operation.requestTxn),
  );
}

/**
 * The transaction that the store runs, with one step for each operation. It returns no record, so its answer is always
 * small enough to be kept for a retry. A dry run takes the same branches, and writes nothing.
 */
export function storeTxn(request: TxnRequest, { isDryRun = false } = {}): StoreTxn {
  const deleted = operationsOf(request).flatMap((operation) => {
    return (operation.requestDeleteRange && writeOf(operation)) ?? [];
  });
  const stepOf = (operation: RequestOp): TxnDo => {
    if (operation.requestTxn !== undefined) return { txn: txnOf(operation.requestTxn) };
    return isDryRun && operation.requestRange === undefined ? NOTHING : simpleStep(operation, deleted);
  };
  const txnOf = ({ compare, success, failure }: TxnRequest): StoreTxn => {
    return { if: compare.flatMap(comparesOf), do: success.map(stepOf), else: failure.map(stepOf) };
  };
  return txnOf(request);
}

function simpleStep(operation: RequestOp, deleted: readonly KeyInterval[]): TxnDo {
  const { requestPut, requestRange, requestDeleteRange } = operation;
  if (requestPut !== undefined) return putStep(requestPut);
  const keys = requestRange ?? requestDeleteRange;
  assert(keys !== undefined, "an empty operation was refused");
  const interval = intervalOf(keys);
  if (interval === undefined) return NOTHING;
  // The range is read afterwards. This step makes the store check the right to read it before anything is written.
  if (requestRange !== undefined) return { range: boundsOf(interval), limit: 0 };
  // Only ranges may delete a key twice. They are costlier, because the store reserves a whole slot for them.
  const isAlone = isOneKey(keys) && deleted.filter((other) => overlap(interval, other)).length === 1;
  return isAlone ? { delete: keys.key } : { deleteRange: boundsOf(interval) };
}

function putStep({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): TxnDo {
  return {
    put: key,
    ...(ignoreValue ? { keepValue: true } : { value }),
    ...(ignoreLease && { keepLease: true }),
    ...(lease !== 0n && { leaseId: leaseIdsOf(lease).leaseId }),
  };
}

/** No compare at all if the result is true whatever the store holds. */
function comparesOf(compare: Compare): TxnCompare[] {
  const { key, target, value = EMPTY_BYTES } = compare;
  const is = RELATIONS[compare.result];
  const constant = (holds: boolean): TxnCompare[] =>
    holds ? [] : [{ key: key.subarray(0, KEY_BYTES_MAX), version: 0, is: "<" }];
  const interval = intervalOf(compare);
  const keys = isOneKey(compare) ? { key } : interval && { range: boundsOf(interval) };
  if (target === "VALUE") {
    if (keys === undefined) return constant(false);
    // In etcd no comparison of a value holds for an absent key. In kvd "!=" does.
    return [{ ...keys, value, is }, ...(is === "!=" ? [{ ...keys, exists: true }] : [])];
  }
  const { version: VERSION, createRevision: CREATE, modRevision: MOD, lease: LEASE } = compare;
  const number = Number({ VERSION, CREATE, MOD, LEASE }[target] ?? 0);
  // An empty range compares as zero.
  if (keys === undefined) return constant(related(-number, is));
  if (target === "LEASE") return [{ ...keys, ...leaseIdsOf(LEASE ?? 0n), is }];
  // A number that kvd cannot represent lies on the same side of all that it can.
  if (number < 0 || !Number.isSafeInteger(number)) return constant(related(-number, is));
  const property = {
    VERSION: { version: number },
    CREATE: { createRevision: number },
    MOD: { revision: number },
  }[target];
  return [{ ...keys, ...property, is }];
}
