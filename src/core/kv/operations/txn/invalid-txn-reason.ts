import { unreachable } from "../../../base/assert.ts";
import type { Failure } from "../../../base/errors.ts";
import { ITEM_BYTES, TXN_BYTES_MAX, TXN_DEPTH_MAX, TXN_OPERATIONS_MAX } from "../../../base/limits.ts";
import {
  badRequest,
  invalidChangeReason,
  invalidKeyReason,
  invalidLifetimeReason,
  invalidNewTtlReason,
  invalidRangeReason,
  invalidValueReason,
  tooLarge,
} from "../../arguments/invalid-reasons.ts";
import type { Choice, Compare, Txn, TxnStep } from "../../arguments/operation-parts.ts";
import type { KeyInterval } from "../../key-record.ts";
import { keyText } from "../../key-text.ts";
import { comparesOf, stepBytes, stepsOf } from "./txn-steps.ts";

export const CHANGED_TWICE = badRequest(
  "a key is changed twice in one list of operations; a revision can change a key only once",
);

export const NESTED_TOO_DEEPLY = badRequest(
  `the transactions are nested too deeply; the limit is ${TXN_DEPTH_MAX} levels`,
);

/** Validates a transaction regardless of the store's state. */
export function invalidTxnReason(txn: Txn): Failure | undefined {
  if (depthOf(txn) > TXN_DEPTH_MAX) return NESTED_TOO_DEEPLY;
  const [compares, steps] = [comparesOf(txn), stepsOf(txn)];
  const nested = steps.filter((step) => step.kind === "txn");
  const count = compares.length + steps.length;
  if (count === nested.length) return badRequest("the transaction is empty");
  if (count > TXN_OPERATIONS_MAX) {
    return badRequest(
      `${count} compares and operations are too many for one transaction; the limit is ${TXN_OPERATIONS_MAX}`,
    );
  }
  const invalid = firstOf(compares, invalidCompareReason) ?? firstOf(steps, invalidStepReason);
  if (invalid !== undefined) return invalid;
  if ([txn, ...nested].some((one) => changesTwice(one.steps) || changesTwice(one.otherwise)))
    return CHANGED_TWICE;
  const bytes = txnBytes(txn);
  return bytes <= TXN_BYTES_MAX ? undefined : tooLarge("transaction", bytes, TXN_BYTES_MAX, "txn_bytes_max");
}

/** The nesting depth below this transaction. */
function depthOf({ steps, otherwise }: Choice): number {
  let depth = 0;
  for (const list of [steps, otherwise])
    for (const step of list) if (step.kind === "txn") depth = Math.max(depth, 1 + depthOf(step));
  return depth;
}

/** The size counted against the transaction limit: all keys and values, plus a small overhead for each. */
export function txnBytes(txn: Txn): number {
  const { owner = "", fence } = txn;
  // A UTF-16 unit takes three bytes of UTF-8 at most.
  let bytes = owner === "" ? 0 : ITEM_BYTES + 3 * owner.length;
  if (fence !== undefined) bytes += 2 * ITEM_BYTES + fence.key.length;
  for (const compare of comparesOf(txn)) bytes += 2 * ITEM_BYTES + compareBytes(compare);
  for (const step of stepsOf(txn)) bytes += 2 * ITEM_BYTES + stepBytes(step);
  return bytes;
}

function compareBytes(compare: Compare): number {
  const valueBytes = "value" in compare ? compare.value.length : 0;
  if ("key" in compare) return compare.key.length + valueBytes;
  return compare.range.start.length + (compare.range.end?.length ?? 0) + valueBytes;
}

function firstOf<T>(items: readonly T[], reason: (item: T) => Failure | undefined): Failure | undefined {
  for (const item of items) {
    const found = reason(item);
    if (found !== undefined) return found;
  }
  return undefined;
}

function invalidCompareReason(compare: Compare): Failure | undefined {
  const invalid = "key" in compare ? invalidKeyReason(compare.key) : invalidRangeReason(compare.range);
  return invalid ?? ("value" in compare ? invalidValueReason(compare.value) : undefined);
}

function invalidStepReason(step: TxnStep): Failure | undefined {
  switch (step.kind) {
    case "put":
    case "update":
      return (
        invalidKeyReason(step.key) ??
        (step.value && invalidValueReason(step.value)) ??
        invalidLifetimeReason(step.lifetime)
      );
    case "modify":
      return (
        invalidKeyReason(step.key) ?? invalidChangeReason(step.change) ?? invalidNewTtlReason(step.newTtlMs)
      );
    case "delete":
    case "get":
      return invalidKeyReason(step.key);
    case "delete-range":
    case "range":
      return invalidRangeReason(step);
    case "txn":
      return undefined;
    default:
      return unreachable(step);
  }
}

/** Whether a key is written twice, or both written and range-deleted. Nested transactions are skipped. */
export function changesTwice(steps: readonly TxnStep[]): boolean {
  const keys: string[] = [];
  const ranges: { readonly start: string; readonly end: string | undefined }[] = [];
  for (const step of steps) {
    if (step.kind === "delete-range") ranges.push(textsOf(step));
    else if ("key" in step && step.kind !== "get") keys.push(keyText(step.key));
  }
  keys.sort(ascending);
  if (keys.some((key, index) => key === keys[index - 1])) return true;
  ranges.sort((left, right) => ascending(left.start, right.start));
  let next = 0;
  return ranges.some(({ start, end }) => {
    while (next < keys.length && (keys[next] as string) < start) next++;
    const key = keys[next];
    return key !== undefined && (end === undefined || key < end);
  });
}

function textsOf({ start, end }: KeyInterval): { readonly start: string; readonly end: string | undefined } {
  return { start: keyText(start), end: end === undefined ? undefined : keyText(end) };
}

function ascending(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}
