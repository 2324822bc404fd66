/** A member's state hash at the compared slot. */
export interface HashedMember {
  readonly name: string;
  /** Undefined if the member reported no hash for that slot. */
  readonly hash: number | undefined;
}

/**
 * `equal` and `differs` are relative to the majority's hash. `unconfirmed`: no hash has a majority. `unknown`: the
 * member reported none.
 */
export type Verdict = "equal" | "differs" | "unconfirmed" | "unknown";

export interface Comparison {
  readonly verdicts: ReadonlyMap<string, Verdict>;
  /** Whether any two members have different hashes. */
  readonly differs: boolean;
  /** Whether a majority agrees and every member reported a hash. */
  readonly isComplete: boolean;
}

/** Compares the members' hashes at one slot. */
export function compareStates(members: readonly HashedMember[]): Comparison {
  const counts = new Map<number, number>();
  for (const { hash } of members) if (hash !== undefined) counts.set(hash, (counts.get(hash) ?? 0) + 1);
  const majority = [...counts].find(([, count]) => 2 * count > members.length)?.[0];
  const verdictOf = (hash: number | undefined): Verdict => {
    if (hash === undefined) return "unknown";
    if (majority !== undefined) return hash === majority ? "equal" : "differs";
    return "unconfirmed";
  };
  const verdicts = new Map(members.map(({ name, hash }) => [name, verdictOf(hash)]));
  const isComplete = majority !== undefined && members.every(({ hash }) => hash !== undefined);
  return { verdicts, differs: counts.size > 1, isComplete };
}
