/** The sequential specification of an object. Steps return a new state without mutating the old one. */
export interface ObjectSpec<State, Operation> {
  readonly initial: State;
  /** Returns the next state, or undefined if the operation's observed result is impossible in this state. */
  readonly step: (state: State, operation: Operation) => State | undefined;
  /** Returns a string that uniquely identifies the state. */
  readonly textOf: (state: State) => string;
}

/** An operation and its real-time interval. If `returned` is undefined, it may take effect at any time, or never. */
export interface Call<Operation> {
  readonly operation: Operation;
  readonly invoked: number;
  readonly returned: number | undefined;
}

export type ObjectVerdict<Operation> =
  | { readonly kind: "linearizable" }
  /** `operation` is the furthest one that the search reached but could not linearize. */
  | { readonly kind: "impossible"; readonly operation: Operation }
  /** The search reached its limit, so the result is inconclusive. */
  | { readonly kind: "gave-up"; readonly configurations: number };

interface Moment {
  readonly at: number;
  readonly call: number;
  readonly isReturn: boolean;
}

interface Configuration<State> {
  /** The position of the next event to process. */
  readonly moment: number;
  readonly state: State;
  /** Calls that have taken effect and not returned, ascending. */
  readonly effective: readonly number[];
}

/**
 * Whether the history is linearizable. Uses a depth-first search that linearizes an operation only when a response
 * requires it, and visits each configuration once. Source: Wing and Gong 1993, "Testing and verifying concurrent
 * objects"; Lowe 2017, "Testing for linearizability" (memoized configurations, just-in-time linearization).
 */
export function checkObject<State, Operation>(
  spec: ObjectSpec<State, Operation>,
  calls: readonly Call<Operation>[],
  configurationsMax: number,
): ObjectVerdict<Operation> {
  const moments = momentsOf(calls);
  const pending = pendingAt(moments, calls);

  /**
   * Yields the successors in the order in which to try them: first the effect that is needed, then calls that
   * return soon.
   */
  function* waysOn({ moment, state, effective }: Configuration<State>): Iterator<Configuration<State>> {
    const { call, isReturn } = moments[moment] as Moment;
    if (!isReturn) {
      yield { moment: moment + 1, state, effective };
      return;
    }
    if (effective.includes(call)) {
      yield { moment: moment + 1, state, effective: effective.filter((one) => one !== call) };
      return;
    }
    for (const other of [call, ...(pending[moment] ?? [])]) {
      if (effective.includes(other)) continue;
      const after = spec.step(state, (calls[other] as Call<Operation>).operation);
      if (after === undefined) continue;
      yield { moment, state: after, effective: [...effective, other].sort((left, right) => left - right) };
    }
  }

  const seen = new Set<string>();
  let furthest = 0;
  // Each item yields the successors of one configuration lazily, since the later ones may never be needed.
  const stack: Iterator<Configuration<State>>[] = [];
  let next: Configuration<State> | undefined = { moment: 0, state: spec.initial, effective: [] };
  while (next !== undefined || stack.length > 0) {
    if (next === undefined) {
      const other = stack.at(-1)?.next();
      if (other?.done !== false) stack.pop();
      else next = other.value;
      continue;
    }
    const text = `${next.moment} ${next.effective.join(",")} ${spec.textOf(next.state)}`;
    if (!seen.has(text)) {
      seen.add(text);
      if (next.moment > furthest) furthest = next.moment;
      if (next.moment === moments.length) return { kind: "linearizable" };
      if (seen.size > configurationsMax) {
        return { kind: "gave-up", configurations: seen.size };
      }
      stack.push(waysOn(next));
    }
    next = undefined;
  }
  const failed = moments[furthest] as Moment;
  return { kind: "impossible", operation: (calls[failed.call] as Call<Operation>).operation };
}

function momentsOf(calls: readonly Call<unknown>[]): readonly Moment[] {
  const moments: Moment[] = [];
  for (const [call, { invoked, returned }] of calls.entries()) {
    moments.push({ at: invoked, call, isReturn: false });
    if (returned !== undefined) moments.push({ at: returned, call, isReturn: true });
  }
  return moments.sort((left, right) => left.at - right.at);
}

/** The outstanding operations at each position, ordered by return time. */
function pendingAt(
  moments: readonly Moment[],
  calls: readonly Call<unknown>[],
): readonly (readonly number[])[] {
  const returnOf = (call: number): number => calls[call]?.returned ?? Number.POSITIVE_INFINITY;
  const pending = new Set<number>();
  return moments.map(({ call, isReturn }) => {
    if (!isReturn) {
      pending.add(call);
      return [];
    }
    const now = [...pending].sort((left, right) => returnOf(left) - returnOf(right) || left - right);
    pending.delete(call);
    return now;
  });
}
