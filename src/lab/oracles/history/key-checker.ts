import type { Operation } from "./history.ts";
import type { KeyState } from "./key-state.ts";
import { ABSENT, step } from "./key-state.ts";

/** One possible linearization of the history so far. */
export interface Possibility {
  readonly state: KeyState;
  /** Operations that have taken effect and not returned; those of unknown outcome never return. */
  readonly effective: ReadonlySet<Operation>;
}

export type Verdict =
  | { readonly kind: "linearizable" }
  | {
      readonly kind: "impossible";
      /** The first operation that cannot be linearized. */
      readonly operation: Operation;
      /** The key's possible states just before it. */
      readonly states: readonly KeyState[];
    };

interface Moment {
  readonly kind: "invoked" | "returned";
  readonly at: number;
  readonly operation: Operation;
}

export interface KeyCheckOptions {
  /** The possibilities before the first operation. By default the key was never written. */
  readonly initial?: readonly Possibility[];
  /** Called after the response at position `at`, with all remaining possibilities. There is at least one. */
  readonly onAnswer?: (at: number, possibilities: readonly Possibility[]) => void;
}

export const UNTOUCHED: readonly Possibility[] = [{ state: ABSENT, effective: new Set() }];

/** The check fails above this many possibilities, so a test should leave few outcomes per key unknown. */
const POSSIBILITIES_MAX = 50_000;

/**
 * Checks one key's history for linearizability: each operation must take effect between its invocation and response, in
 * an order consistent with every response. That excludes lost writes, stale reads and double execution.
 *
 * To limit the search space, a write is linearized only when a response requires it. A read is placed as early as
 * possible, which never rules out another order. Source: Lowe, Testing for Linearizability, 2017, just-in-time
 * linearization.
 */
export function checkKey(operations: readonly Operation[], options: KeyCheckOptions = {}): Verdict {
  let possibilities = options.initial ?? UNTOUCHED;
  const pending = new Set<Operation>();
  for (const moment of momentsOf(operations)) {
    const { operation } = moment;
    if (moment.kind === "invoked") {
      pending.add(operation);
      if (operation.action.kind === "get")
        possibilities = unique(possibilities.map((possibility) => withReads(possibility, [operation])));
      continue;
    }
    const next = unique(
      possibilities.flatMap((possibility) => continuations(possibility, operation, pending)),
    );
    if (next.length === 0)
      return { kind: "impossible", operation, states: possibilities.map(({ state }) => state) };
    if (next.length > POSSIBILITIES_MAX)
      throw new Error(`more than ${POSSIBILITIES_MAX} orders are possible: too many unknown outcomes`);
    pending.delete(operation);
    possibilities = next;
    options.onAnswer?.(moment.at, possibilities);
  }
  return { kind: "linearizable" };
}

function momentsOf(operations: readonly Operation[]): readonly Moment[] {
  const moments: Moment[] = [];
  for (const operation of operations) {
    const { outcome, action } = operation;
    if (outcome.kind === "not-applied" || (outcome.kind === "unknown" && action.kind === "get")) continue;
    moments.push({ kind: "invoked", at: operation.invoked, operation });
    if (outcome.kind !== "unknown") moments.push({ kind: "returned", at: operation.returned, operation });
  }
  return moments.sort((left, right) => left.at - right.at);
}

/** All continuations of `possibility` in which `wanted` takes effect, each with as few other effects as possible. */
function continuations(
  possibility: Possibility,
  wanted: Operation,
  pending: ReadonlySet<Operation>,
): readonly Possibility[] {
  if (possibility.effective.has(wanted)) return [without(possibility, wanted)];
  const found: Possibility[] = [];
  for (const operation of pending) {
    if (operation.action.kind === "get" || possibility.effective.has(operation)) continue;
    const state = step(possibility.state, operation);
    if (state === undefined) continue;
    const after = { state, effective: new Set(possibility.effective).add(operation) };
    const reads = [...pending].filter((read) => read.action.kind === "get" && !after.effective.has(read));
    found.push(...continuations(withReads(after, reads), wanted, pending));
  }
  return found;
}

/** Linearizes each of `reads` here if its response matches the current state. */
function withReads(possibility: Possibility, reads: readonly Operation[]): Possibility {
  let { state } = possibility;
  const effective = new Set(possibility.effective);
  for (const read of reads) {
    const after = step(state, read);
    if (after === undefined) continue;
    state = after;
    effective.add(read);
  }
  return { state, effective };
}

function without(possibility: Possibility, operation: Operation): Possibility {
  const effective = new Set(possibility.effective);
  effective.delete(operation);
  return { state: possibility.state, effective };
}

function unique(possibilities: readonly Possibility[]): readonly Possibility[] {
  if (possibilities.length < 2) return possibilities;
  const byText = new Map<string, Possibility>();
  for (const possibility of possibilities) {
    const ids = [...possibility.effective].map(({ invoked }) => invoked).sort((left, right) => left - right);
    const { tag, version, createRevision, modRevision, revisionFloor } = possibility.state;
    byText.set(JSON.stringify([tag, version, createRevision, modRevision, revisionFloor, ids]), possibility);
  }
  return [...byText.values()];
}
