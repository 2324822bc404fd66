import type { Operation } from "./history.ts";
import { checkKey, type Possibility, UNTOUCHED } from "./key-checker.ts";
import { type GroupOperation, isRange } from "./range-checker.ts";

/** A short non-linearizable history, consisting only of recorded operations. */
export interface MinimalHistory {
  /** The possible states after the omitted earlier operations. */
  readonly start: readonly Possibility[];
  /** In invocation order. */
  readonly operations: readonly Operation[];
  /** The operation that cannot be linearized. */
  readonly failed: Operation;
}

/** A history with more initial possibilities is hard to read, so an earlier starting point is used instead. */
const START_POSSIBILITIES_MAX = 2;

/** Minimizes a non-linearizable single-key history. Undefined if it is linearizable. */
export function minimise(operations: readonly Operation[]): MinimalHistory | undefined {
  const verdict = checkKey(operations);
  if (verdict.kind === "linearizable") return undefined;
  const failed = verdict.operation;
  const until = operations.filter((operation) => matters(operation, failed));
  const { start, rest } = cutOff(until);
  const kept = isBroken(rest, start) ? { start, rest } : { start: UNTOUCHED, rest: until };
  const needed = dropNeedless(kept.rest, failed, (some) => isBroken(some, kept.start));
  return { start: kept.start, operations: inOrder(needed), failed };
}

/** Minimizes a multi-key history. `isBroken` reports whether a history is non-linearizable. */
export function minimiseGroup(
  operations: readonly GroupOperation[],
  failed: GroupOperation,
  isBroken: (some: readonly GroupOperation[]) => boolean,
): readonly GroupOperation[] {
  const until = operations.filter((operation) => matters(operation, failed));
  // Usually no other read is needed, so dropping them all at once saves many tries.
  const withoutReads = until.filter((one) => one === failed || isWrite(one));
  return inOrder(dropNeedless(isBroken(withoutReads) ? withoutReads : until, failed, isBroken));
}

function isWrite(operation: GroupOperation): boolean {
  return !isRange(operation) && operation.action.kind !== "get";
}

/**
 * Drops operations one at a time. A read can always be dropped, since it changes nothing. A write can be dropped when
 * no client has seen its effect: then everything but the failed answer can be explained without it.
 */
function dropNeedless<One extends GroupOperation>(
  operations: readonly One[],
  failed: One,
  fails: (some: readonly One[]) => boolean,
): readonly One[] {
  let kept = operations;
  for (const operation of operations) {
    if (operation === failed) continue;
    const without = kept.filter((one) => one !== operation);
    if (!fails(without)) continue;
    const isUnseen = !isWrite(operation) || !fails(without.filter((one) => one !== failed));
    if (isUnseen) kept = without;
  }
  return kept;
}

/**
 * Whether the operation could have affected the response to `failed`: it started before that response, and was neither
 * rejected nor a read that returned later.
 */
function matters(operation: GroupOperation, failed: GroupOperation): boolean {
  if (operation.invoked > failed.returned) return false;
  const isLate = operation.returned > failed.returned;
  if (isRange(operation)) return !isLate;
  return operation.outcome.kind !== "not-applied" && !(isLate && operation.action.kind === "get");
}

/** Trims the start of the history, up to the last point at which the key had few possible states. */
function cutOff(operations: readonly Operation[]): {
  readonly start: readonly Possibility[];
  readonly rest: readonly Operation[];
} {
  let start = UNTOUCHED;
  let rest = operations;
  checkKey(operations, {
    onAnswer: (at, possibilities) => {
      if (possibilities.length > START_POSSIBILITIES_MAX) return;
      start = possibilities;
      // Pending operations are kept, though the initial state may already include their effects.
      rest = operations.filter((one) =>
        one.outcome.kind === "unknown"
          ? !possibilities.every(({ effective }) => effective.has(one))
          : one.returned > at,
      );
    },
  });
  return { start, rest };
}

function isBroken(operations: readonly Operation[], initial: readonly Possibility[]): boolean {
  return checkKey(operations, { initial }).kind === "impossible";
}

function inOrder<One extends GroupOperation>(operations: readonly One[]): readonly One[] {
  return [...operations].sort((left, right) => left.invoked - right.invoked);
}
