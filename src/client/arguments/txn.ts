import { assert } from "../../core/base/assert.ts";
import { prefixEnd } from "../../core/base/bytes.ts";
import { KvdError } from "../../core/base/errors.ts";
import { TXN_DEPTH_MAX } from "../../core/base/limits.ts";
import { parseDecimal } from "../../core/kv/arguments/decimal.ts";
import { invalidWideIdReason } from "../../core/kv/arguments/invalid-reasons.ts";
import type {
  Choice,
  Compare,
  RecordTest,
  Relation,
  TxnStep,
} from "../../core/kv/arguments/operation-parts.ts";
import type { OperationOf } from "../../core/kv/command.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { type LeaseIds, wideIdOf } from "../../core/kv/lease-id.ts";
import { NESTED_TOO_DEEPLY } from "../../core/kv/operations/txn/invalid-txn-reason.ts";
import type { Bytes, IntervalOptions, LifetimeOptions } from "../options.ts";
import { bytesOf, intervalOf } from "./key-bytes.ts";
import { listOf, misuse, type Names, objectOf, shown, validateOptions, wholeNumber } from "./misuse.ts";
import { changeOf, decimalOf, lifetimeOf, type Modification, newTtlOf } from "./operations.ts";
import { refuseDroppedSafeguard } from "./safeguards.ts";

/**
 * A condition on one key, or on every key of a range. `is` defaults to `=`, and `revision` is that of the last change.
 * For an absent key all numbers are 0, and a value compare holds only with `!=`. An empty range counts as one absent key.
 * With `<` and `>`, a `value` that is a number compares numerically, and the key must hold an integer. Text compares as bytes.
 */
export type TxnCompare = ({ readonly key: Bytes } | { readonly range: IntervalOptions }) & TxnTest;

export type TxnTest =
  | { readonly exists: boolean }
  | { readonly value: Bytes | number | bigint; readonly is?: Relation }
  | { readonly version: number; readonly is?: Relation }
  | { readonly revision: number; readonly is?: Relation }
  | { readonly createRevision: number; readonly is?: Relation }
  | (LeaseIds & { readonly is?: Relation });

/** One operation of a transaction. The executed branch may not modify a key twice. Reads see earlier writes. */
export type TxnDo =
  | ({
      readonly put: Bytes;
      readonly previous?: boolean;
      /** Like `keepTtl`, but the transaction fails with `condition_failed` if the key is absent. */
      readonly keepLease?: boolean;
    } & LifetimeOptions &
      /** With `keepValue`, the transaction also fails if the key is absent. */
      ({ readonly value: Bytes } | { readonly keepValue: true }))
  /** Returns the same result as a put; add a get to read the new value. `ttlMs` applies only if this creates the key. */
  | ({ readonly modify: Bytes; readonly previous?: boolean; readonly ttlMs?: number } & Modification)
  | { readonly delete: Bytes; readonly previous?: boolean }
  | { readonly deletePrefix: Bytes }
  | { readonly deleteRange: Pick<IntervalOptions, "start" | "end"> }
  | { readonly get: Bytes }
  /** `limit` may be 0. `count` also counts the keys past the limit. */
  | {
      readonly range: IntervalOptions;
      readonly limit?: number;
      readonly keysOnly?: boolean;
      readonly count?: boolean;
    }
  /** Its compares see the store as it was before the outermost transaction. */
  | { readonly txn: TxnRequest };

/** Runs `do` if all compares hold, otherwise `else`. At most 1,000 entries and 4 MiB of keys and values. */
export interface TxnRequest {
  readonly if?: readonly TxnCompare[];
  readonly do?: readonly TxnDo[];
  readonly else?: readonly TxnDo[];
}

const REQUEST: Names<TxnRequest> = { if: true, do: true, else: true };
/** The properties of a key that can be compared. */
const TARGETS = {
  exists: "flag",
  value: true,
  version: true,
  revision: true,
  createRevision: true,
  leaseId: true,
} as const;
const SUBJECTS = { key: true, range: true } as const;
const COMPARE = { ...SUBJECTS, is: true, ...TARGETS, wideLeaseId: true } as const;
const RELATIONS: readonly Relation[] = ["=", "!=", "<", ">"];
const INTERVAL: Names<Pick<IntervalOptions, "start" | "end">> = { start: true, end: true };
const RANGE: Names<IntervalOptions> = { ...INTERVAL, prefix: true };
/** The properties that select an operation. */
const WORD = {
  put: true,
  delete: true,
  deletePrefix: true,
  deleteRange: true,
  get: true,
  modify: true,
  range: true,
  txn: true,
} as const;
/** The allowed properties of each operation. Other selectors may be present if they are undefined. */
const STEPS = {
  put: {
    ...WORD,
    value: true,
    previous: "flag",
    ttlMs: true,
    leaseId: true,
    keepTtl: "flag",
    keepValue: "flag",
    keepLease: "flag",
  },
  modify: { ...WORD, op: true, argument: true, expected: true, previous: "flag", ttlMs: true },
  delete: { ...WORD, previous: "flag" },
  deletePrefix: WORD,
  deleteRange: WORD,
  get: WORD,
  range: { ...WORD, limit: true, keysOnly: "flag", count: "flag" },
  txn: WORD,
} as const;

export function txnOperation(request: TxnRequest): OperationOf<"txn"> {
  return { kind: "txn", ...choiceOf(request, 0) };
}

function choiceOf(request: TxnRequest, depth: number): Choice {
  if (depth > TXN_DEPTH_MAX) throw new KvdError(NESTED_TOO_DEEPLY);
  validateOptions("part of a transaction", request, REQUEST);
  refuseDroppedSafeguard(request);
  return {
    compares: listOf(request.if ?? [], "if").map(compareOf),
    steps: listOf(request.do ?? [], "do").map((step) => stepOf(step, depth)),
    otherwise: listOf(request.else ?? [], "else").map((step) => stepOf(step, depth)),
  };
}

/** Returns the one name that has a defined value. Throws unless there is exactly one. */
function oneOf<Name extends string>(
  given: unknown,
  names: Readonly<Record<Name, unknown>>,
  what: string,
): Name {
  const values = objectOf(given, what);
  const all = Object.keys(names) as Name[];
  const named = all.filter((name) => values[name] !== undefined);
  const [first] = named;
  if (first !== undefined && named.length === 1) return first;
  const found = named.length === 0 ? "got none" : `got ${named.join(" and ")}`;
  throw misuse(`${what} requires exactly one of ${all.join(", ")}; ${found}`);
}

interface CompareParts extends Partial<LeaseIds> {
  readonly key?: Bytes;
  readonly range?: IntervalOptions;
  readonly exists?: boolean;
  readonly value?: Bytes | number | bigint;
  readonly version?: number;
  readonly revision?: number;
  readonly createRevision?: number;
  readonly is?: Relation;
}

function compareOf(compare: CompareParts): Compare {
  validateOptions("part of a compare", compare, COMPARE);
  oneOf(compare, TARGETS, "a compare");
  if ("is" in compare && compare.exists === undefined) refuseDroppedSafeguard({ is: compare.is });
  const { key, range } = compare;
  if (range === undefined) return { key: bytesOf(key), ...testOf(compare) };
  oneOf(compare, SUBJECTS, "a compare");
  return { range: rangeOf(range), ...testOf(compare) };
}

/** What a compare tests, without its keys. Throws `bad_request` if it is malformed. */
export function testOf(compare: CompareParts): RecordTest {
  const { exists, value, version, revision, createRevision, leaseId, is: relation = "=" } = compare;
  if (!RELATIONS.includes(relation))
    throw misuse(`a compare's 'is' is ${shown(relation)}; expected one of ${RELATIONS.join(" ")}`);
  if (exists !== undefined) {
    if (compare.is !== undefined) throw misuse("a compare cannot have both 'exists' and 'is'");
    return { target: "exists", exists };
  }
  if (typeof value === "number" || typeof value === "bigint") return integerTest(value, relation);
  if (value !== undefined) return { target: "value", relation, value: bytesOf(value) };
  if (version !== undefined) return { target: "version", relation, number: wholeNumber(version, "version") };
  if (revision !== undefined)
    return { target: "mod-revision", relation, number: wholeNumber(revision, "revision") };
  if (leaseId !== undefined) {
    const invalid = invalidWideIdReason({ ...compare, leaseId });
    if (invalid !== undefined) throw misuse(invalid.message);
    return { target: "lease", relation, number: wholeNumber(leaseId, "leaseId"), ...wideIdOf(compare) };
  }
  assert(createRevision !== undefined, "one of a compare's targets is named");
  return { target: "create-revision", relation, number: wholeNumber(createRevision, "createRevision") };
}

/** An integer has one decimal form, so equality needs no parsing, and works with any value. */
function integerTest(number: number | bigint, relation: Relation): RecordTest {
  const value = decimalOf(number);
  if (parseDecimal(value) === undefined) throw misuse(`${number} is not a signed 64-bit integer`);
  return { target: relation === "<" || relation === ">" ? "integer" : "value", relation, value };
}

interface StepParts extends LifetimeOptions {
  readonly put?: Bytes;
  readonly value?: Bytes;
  readonly previous?: boolean;
  readonly modify?: Bytes;
  readonly op?: Modification["op"];
  readonly argument?: Bytes | bigint | number;
  readonly expected?: Bytes;
  readonly delete?: Bytes;
  readonly deletePrefix?: Bytes;
  readonly deleteRange?: Pick<IntervalOptions, "start" | "end">;
  readonly get?: Bytes;
  readonly keepValue?: boolean;
  readonly keepLease?: boolean;
  readonly range?: IntervalOptions;
  readonly limit?: number;
  readonly keysOnly?: boolean;
  readonly count?: boolean;
  readonly txn?: TxnRequest;
}

function stepOf(step: StepParts, depth: number): TxnStep {
  const word = oneOf(step, WORD, "an operation of a transaction");
  validateOptions(`part of a ${word}`, step, STEPS[word]);
  if (word === "put" || word === "modify") refuseDroppedSafeguard(step);
  const { put, modify, get, deletePrefix, deleteRange, previous = false } = step;
  if (get !== undefined) return { kind: "get", key: bytesOf(get) };
  if (step.txn !== undefined) return { kind: "txn", ...choiceOf(step.txn, depth + 1) };
  if (step.range !== undefined) return rangeStep(step.range, step);
  if (deletePrefix !== undefined) {
    const start = bytesOf(deletePrefix);
    return { kind: "delete-range", start, end: prefixEnd(start) };
  }
  if (deleteRange !== undefined) {
    validateOptions("part of a deleteRange", deleteRange, INTERVAL);
    if (deleteRange.start === undefined && deleteRange.end === undefined)
      throw misuse("no range specified; pass a start or an end (deletePrefix '' matches every key)");
    refuseDroppedSafeguard(deleteRange);
    return { kind: "delete-range", ...intervalOf(deleteRange) };
  }
  if (put !== undefined) return putStep(bytesOf(put), step);
  if (modify !== undefined) {
    const { op, argument, expected } = step;
    // `changeOf` validates these parts.
    const change = changeOf({
      op,
      ...(argument === undefined ? {} : { argument }),
      ...(expected === undefined ? {} : { expected }),
    } as Modification);
    return { kind: "modify", key: bytesOf(modify), change, previous, newTtlMs: newTtlOf(step.ttlMs) };
  }
  return { kind: "delete", key: bytesOf(step.delete), previous };
}

function putStep(key: Uint8Array, step: StepParts): TxnStep {
  const { value, keepValue, keepLease, previous = false } = step;
  if (!keepValue && !keepLease)
    return { kind: "put", key, value: bytesOf(value), previous, ...lifetimeOf(step) };
  if (keepValue && value !== undefined) throw misuse("a put cannot have both 'value' and 'keepValue'");
  if (keepLease && (step.leaseId !== undefined || step.ttlMs !== undefined))
    throw misuse("a put with 'keepLease' cannot have 'leaseId' or 'ttlMs'");
  const lifetime = lifetimeOf(keepLease ? { keepTtl: true } : step);
  return { kind: "update", key, value: keepValue ? undefined : bytesOf(value), previous, ...lifetime };
}

function rangeStep(range: IntervalOptions, step: StepParts): TxnStep {
  const { limit = Number.MAX_SAFE_INTEGER, keysOnly = false, count: counts = false } = step;
  return { kind: "range", ...rangeOf(range), limit: wholeNumber(limit, "limit"), keysOnly, counts };
}

function rangeOf(range: IntervalOptions): KeyInterval {
  validateOptions("part of a range", range, RANGE);
  return intervalOf(range);
}
