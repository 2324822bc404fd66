/** The operator's say in who leads. It is a setting of the cluster. */
export interface LeaderPolicy {
  /** The names of the members that lead whenever they are sound. Empty: any member. */
  readonly preferred: readonly string[];
  /** Whether the lead moves to a member under which writes are much faster. */
  readonly movesForSpeed: boolean;
}

export const DEFAULT_LEADER_POLICY: LeaderPolicy = { preferred: [], movesForSpeed: true };
