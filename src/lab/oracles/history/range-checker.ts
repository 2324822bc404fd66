import type { Operation, RangeRead } from "./history.ts";
import { ABSENT, type KeyState, step } from "./key-state.ts";
import { type Call, checkObject, type ObjectSpec, type ObjectVerdict } from "./object-checker.ts";

/** Any operation on a group of keys that the checker treats as one object. */
export type GroupOperation = Operation | RangeRead;

/** The state of each key that exists or once had a revision. */
type GroupState = ReadonlyMap<string, KeyState>;

/** The search limit, which is sufficient for any correct history. */
export const CONFIGURATIONS_MAX = 20_000;

/**
 * Whether the combined history of these keys is linearizable. Single-key reads and writes and range reads are treated
 * as operations on one object, and range reads are atomic.
 */
export function checkRanges(
  operations: readonly GroupOperation[],
  configurationsMax = CONFIGURATIONS_MAX,
): ObjectVerdict<GroupOperation> {
  const calls = operations.flatMap((operation) => callOf(operation) ?? []);
  return checkObject(groupSpec(), calls, configurationsMax);
}

export function isRange(operation: GroupOperation): operation is RangeRead {
  return "prefix" in operation;
}

/** Undefined for an operation that definitely had no effect and revealed nothing. */
function callOf(operation: GroupOperation): Call<GroupOperation> | undefined {
  const { invoked, returned } = operation;
  if (isRange(operation)) return { operation, invoked, returned };
  const { outcome, action } = operation;
  if (outcome.kind === "not-applied" || (outcome.kind === "unknown" && action.kind === "get"))
    return undefined;
  return { operation, invoked, returned: outcome.kind === "unknown" ? undefined : returned };
}

function groupSpec(): ObjectSpec<GroupState, GroupOperation> {
  const texts = new WeakMap<GroupState, string>();
  return {
    initial: new Map(),
    step: (state, operation) =>
      isRange(operation) ? stepRange(state, operation) : stepKey(state, operation.key, operation),
    textOf: (state) => texts.getOrInsertComputed(state, () => textOf(state)),
  };
}

function stepKey(
  state: GroupState,
  key: string,
  operation: Pick<Operation, "action" | "outcome">,
): GroupState | undefined {
  const before = state.get(key) ?? ABSENT;
  const after = step(before, operation);
  if (after === undefined) return undefined;
  return after === before ? state : new Map(state).set(key, after);
}

function stepRange(state: GroupState, range: RangeRead): GroupState | undefined {
  let after: GroupState | undefined = state;
  for (const [key, { tag }] of state) {
    const isMissed = tag !== undefined && isIn(range, key) && !range.records.has(key);
    if (isMissed) return undefined;
  }
  for (const [key, record] of range.records) {
    if (after === undefined) return undefined;
    const outcome = { kind: "read", record, revision: range.revision } as const;
    after = stepKey(after, key, { action: { kind: "get" }, outcome });
  }
  return after;
}

function isIn({ prefix, through }: RangeRead, key: string): boolean {
  return key.startsWith(prefix) && (through === undefined || key <= through);
}

function textOf(state: GroupState): string {
  const rows = [...state].map(([key, { tag, version, createRevision, modRevision, revisionFloor }]) =>
    [key, tag, version, createRevision, modRevision, revisionFloor].join(" "),
  );
  return rows.sort().join("\n");
}
