import { BOOLEAN, listOf, optional, struct, TEXT } from "./shape.ts";

/** The cluster-wide leader placement setting. */
export interface LeaderPolicy {
  /** Names of the nodes preferred as leader while they are healthy. Empty means no preference. */
  readonly preferred: readonly string[];
  /** Whether to transfer leadership automatically to a member that would make writes much faster. */
  readonly movesForSpeed: boolean;
}

export const DEFAULT_LEADER_POLICY: LeaderPolicy = { preferred: [], movesForSpeed: true };

/** Undefined fields are left unchanged. */
export type LeaderPolicyChange = { readonly [Part in keyof LeaderPolicy]: LeaderPolicy[Part] | undefined };

export const LEADER_POLICY = struct<LeaderPolicy>({ preferred: listOf(TEXT), movesForSpeed: BOOLEAN });
export const LEADER_POLICY_CHANGE = struct<LeaderPolicyChange>({
  preferred: optional(listOf(TEXT)),
  movesForSpeed: optional(BOOLEAN),
});

export function isDefaultPolicy({ preferred, movesForSpeed }: LeaderPolicy): boolean {
  return preferred.length === 0 && movesForSpeed;
}

/** The given fields as `kvadm config` names and values. */
export function policySettings({ preferred, movesForSpeed }: Partial<LeaderPolicyChange>): string[][] {
  return [
    ...(preferred === undefined ? [] : [["leaders", preferred.join(",") || "any"]]),
    ...(movesForSpeed === undefined ? [] : [["speed-moves", movesForSpeed ? "on" : "off"]]),
  ];
}
