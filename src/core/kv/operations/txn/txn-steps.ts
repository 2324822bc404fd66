import { unreachable } from "../../../base/assert.ts";
import {
  ITEM_BYTES,
  RANGE_READ_BYTES_MAX,
  SLOT_KEYS_MAX,
  TXN_BYTES_MAX,
  VALUE_BYTES_MAX,
} from "../../../base/limits.ts";
import { isOneKey, type KeyAccess, keyAccess, writeAccess } from "../../access/key-access.ts";
import type { Change, Choice, Compare, StepAnswer, TxnStep } from "../../arguments/operation-parts.ts";
import type { KeyInterval } from "../../key-record.ts";
import { COPIES, type SizeOf } from "../value-cost.ts";

/** The compares that read the whole record. */
const RECORD_TARGETS: ReadonlySet<Compare["target"]> = new Set(["value", "integer", "lease"]);
/** The cost of seeking to the start of a range, in keys. The seek may have to skip many recently deleted keys. */
const SEARCH_KEYS = SLOT_KEYS_MAX / 32;

/** The steps of both branches, including nested transactions. */
export function stepsOf({ steps, otherwise }: Pick<Choice, "steps" | "otherwise">): readonly TxnStep[] {
  const own = [...steps, ...otherwise];
  const nested = own.filter((step) => step.kind === "txn");
  // This runs a dozen times per transaction on each node, and `flatMap` is slow even for an empty list.
  return nested.length === 0 ? own : own.concat(nested.flatMap(stepsOf));
}

/** The compares of a transaction, including nested transactions. */
export function comparesOf(txn: Choice): readonly Compare[] {
  const nested = stepsOf(txn).filter((step) => step.kind === "txn");
  return nested.length === 0 ? txn.compares : txn.compares.concat(nested.flatMap(({ compares }) => compares));
}

/** A transaction's share of the keys that a slot may change. One that deletes a range takes the whole slot. */
export function changedByChoice({ steps, otherwise }: Choice): number {
  const sum = (list: readonly TxnStep[]): number => list.reduce((keys, step) => keys + changedBy(step), 0);
  return Math.min(SLOT_KEYS_MAX, Math.max(sum(steps), sum(otherwise)));
}

function changedBy(step: TxnStep): number {
  if (step.kind === "txn") return changedByChoice(step);
  // The number of keys in a range is not known until the step runs.
  if (step.kind === "delete-range") return SLOT_KEYS_MAX;
  return step.kind === "get" || step.kind === "range" ? 0 : 1;
}

/** Maximum number of keys that a transaction reads in ranges, or the equivalent amount of work. */
export function readByChoice({ compares, steps, otherwise }: Choice): number {
  if (compares.some((compare) => "range" in compare)) return SLOT_KEYS_MAX;
  const sum = (list: readonly TxnStep[]): number => list.reduce((keys, step) => keys + readBy(step), 0);
  return Math.min(SLOT_KEYS_MAX, Math.max(sum(steps), sum(otherwise)));
}

function readBy(step: TxnStep): number {
  if (step.kind === "txn") return readByChoice(step);
  // A preserved value is rewritten, and may be much larger than the request.
  if (step.kind === "update" && step.value === undefined) return SLOT_KEYS_MAX;
  if (step.kind !== "range") return 0;
  if (isOneKey(step)) return 1;
  return step.limit === 0 && !step.counts ? SEARCH_KEYS : SLOT_KEYS_MAX;
}

/** The transaction's `valueCost`, for both branches. It ends at the value that exceeds the limit of its ranges or its answer. */
export function valueCostOfChoice(choice: Choice, sizeOf: SizeOf): number {
  const steps = stepsOf(choice);
  // A step can also return what an earlier one has written.
  const ownBytes = steps.reduce((bytes, step) => bytes + stepBytes(step), 0);
  const rangeBytes = (range: KeyInterval) => (isOneKey(range) ? sizeOf(range.start) : RANGE_READ_BYTES_MAX);
  let [read, scanned, returned] = [0, 0, 4 * ITEM_BYTES * steps.length];
  for (const compare of comparesOf(choice))
    if ("range" in compare) scanned += rangeBytes(compare.range);
    else if (RECORD_TARGETS.has(compare.target)) read += sizeOf(compare.key);
  for (const step of steps) {
    if (step.kind === "update" || step.kind === "modify") read += sizeOf(step.key);
    if (step.kind === "delete-range") scanned += rangeBytes(step);
    else if (step.kind === "range") {
      const bytes = step.limit === 0 && !step.counts && !isOneKey(step) ? VALUE_BYTES_MAX : rangeBytes(step);
      scanned += bytes;
      if (step.limit > 0) returned += bytes + ownBytes;
    } else if (step.kind === "get" || (step.kind !== "txn" && step.previous))
      returned += sizeOf(step.key) + ownBytes;
  }
  return (
    COPIES.read * (read + Math.min(scanned, RANGE_READ_BYTES_MAX + VALUE_BYTES_MAX)) +
    COPIES.returned * Math.min(returned, TXN_BYTES_MAX + VALUE_BYTES_MAX)
  );
}

/** Size of the step's keys and values, excluding nested transactions. */
export function stepBytes(step: TxnStep): number {
  switch (step.kind) {
    case "put":
    case "update":
      return step.key.length + (step.value?.length ?? 0);
    case "modify":
      return step.key.length + step.change.argument.length + expectedBytes(step.change);
    case "delete":
    case "get":
      return step.key.length;
    case "delete-range":
    case "range":
      return step.start.length + (step.end?.length ?? 0);
    case "txn":
      return 0;
    default:
      return unreachable(step);
  }
}

function expectedBytes(change: Change): number {
  return change.kind === "cas" ? change.expected.length : 0;
}

/** Every key that a transaction may read or write, whichever branches run. */
export function choiceAccess({ compares, steps, otherwise }: Choice): readonly KeyAccess[] {
  return [...compares.map(compareAccess), ...[...steps, ...otherwise].flatMap(stepAccess)];
}

function compareAccess(compare: Compare): KeyAccess {
  return "key" in compare ? keyAccess("read", compare.key) : { access: "read", ...compare.range };
}

function stepAccess(step: TxnStep): KeyAccess | readonly KeyAccess[] {
  switch (step.kind) {
    case "put":
    case "update":
    case "delete":
      return writeAccess(step);
    case "modify":
      return keyAccess("read-write", step.key);
    case "get":
      return keyAccess("read", step.key);
    case "delete-range":
      return { access: "write", start: step.start, end: step.end };
    case "range":
      return { access: "read", start: step.start, end: step.end };
    case "txn":
      return choiceAccess(step);
    default:
      return unreachable(step);
  }
}

/** Whether a step has changed a key. A `modify` always counts, even if it was a no-op. */
export function hasChanged(answer: StepAnswer): boolean {
  if (answer.kind === "txn") return answer.answers.some(hasChanged);
  if (answer.kind === "delete") return answer.deleted;
  return answer.kind === "put" || (answer.kind === "delete-range" && answer.count > 0);
}

/** The revision seen by a transaction's compares, provided that it has no `modify`. */
export function revisionBefore(result: {
  readonly revision: number;
  readonly answers: readonly StepAnswer[];
}): number {
  return result.revision - (result.answers.some(hasChanged) ? 1 : 0);
}
