import { keyAfter } from "../../../core/base/bytes.ts";
import { TXN_OPERATIONS_MAX } from "../../../core/base/limits.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import { intervalOf, overlap } from "../../../system/etcd-protocol/intervals.ts";
import type { PutRequest, RequestOp, TxnRequest } from "../../../system/etcd-protocol/messages.generated.ts";

// Stateless validation. Checks run in etcd's order, so a request with several problems gets the same error.

export function checkKey({ key }: { readonly key: Uint8Array }): void {
  if (key.length === 0) throw etcdError("emptyKey");
}

export function checkPut(put: PutRequest): void {
  checkKey(put);
  if (put.ignoreValue && put.value.length > 0) throw etcdError("valueProvided");
  if (put.ignoreLease && put.lease !== 0n) throw etcdError("leaseProvided");
}

/** `lengthMax` bounds each list. A nested transaction's limit is reduced by its parent's longest list. */
export function checkTxn(txn: TxnRequest, lengthMax: number): void {
  // Duplicate detection is quadratic, so check the size first.
  if (checkedSize(txn, lengthMax) > TXN_OPERATIONS_MAX) throw etcdError("tooManyOps");
  checkedWrites(txn);
}

/** The number of compares and operations at all levels. */
function checkedSize({ compare, success, failure }: TxnRequest, lengthMax: number): number {
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > lengthMax) throw etcdError("tooManyOps");
  compare.forEach(checkKey);
  let size = compare.length + success.length + failure.length;
  for (const { requestRange, requestPut, requestDeleteRange, requestTxn } of [...success, ...failure]) {
    const keys = requestRange ?? requestDeleteRange;
    if (keys !== undefined) checkKey(keys);
    else if (requestPut !== undefined) checkPut(requestPut);
    else if (requestTxn !== undefined) size += checkedSize(requestTxn, lengthMax - longest);
    else throw etcdError("keyNotFound");
  }
  return size;
}

export interface Write extends KeyInterval {
  readonly isPut: boolean;
}

/** The keys affected by a put or delete. Undefined for other operations. */
export function writeOf({ requestPut: put, requestDeleteRange: deletion }: RequestOp): Write | undefined {
  if (put !== undefined) return { start: put.key, end: keyAfter(put.key), isPut: true };
  const interval = deletion && intervalOf(deletion);
  return interval && { ...interval, isPut: false };
}

/** The writes of both branches. Two that can run together may share a key only if both delete it. */
function checkedWrites({ success, failure }: TxnRequest): Write[] {
  return checkedList(success).concat(checkedList(failure));
}

function checkedList(list: readonly RequestOp[]): Write[] {
  const earlier: Write[] = [];
  for (const operation of list) {
    const own = writeOf(operation);
    const writes = operation.requestTxn ? checkedWrites(operation.requestTxn) : own ? [own] : [];
    for (const write of writes)
      if (earlier.some((other) => (write.isPut || other.isPut) && overlap(write, other)))
        throw etcdError("duplicateKey");
    earlier.push(...writes);
  }
  return earlier;
}
