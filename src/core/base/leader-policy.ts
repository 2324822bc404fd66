import { BOOLEAN, listOf, optional, struct, TEXT } from "./shape.ts";

/** The operator's say in who leads. It is a setting of the cluster. */
export interface LeaderPolicy {
  /** The names of the members that lead whenever they are sound. Empty: any member. */
  readonly preferred: readonly string[];
  /** Whether leadership moves to a member under which writes are much faster. */
  readonly movesForSpeed: boolean;
}

export const DEFAULT_LEADER_POLICY: LeaderPolicy = { preferred: [], movesForSpeed: true };

/** A part that is undefined stays as it is. */
export type LeaderPolicyChange = { readonly [Part in keyof LeaderPolicy]: LeaderPolicy[Part] | undefined };

export const LEADER_POLICY = struct<LeaderPolicy>({ preferred: listOf(TEXT), movesForSpeed: BOOLEAN });
export const LEADER_POLICY_CHANGE = struct<LeaderPolicyChange>({
  preferred: optional(listOf(TEXT)),
  movesForSpeed: optional(BOOLEAN),
});

export function isDefaultPolicy({ preferred, movesForSpeed }: LeaderPolicy): boolean {
  return preferred.length === 0 && movesForSpeed;
}

/** The given parts, with the names and values of `kvadm config`. */
export function policySettings({ preferred, movesForSpeed }: Partial<LeaderPolicyChange>): string[][] {
  return [
    ...(preferred === undefined ? [] : [["leaders", preferred.join(",") || "any"]]),
    ...(movesForSpeed === undefined ? [] : [["speed-moves", movesForSpeed ? "on" : "off"]]),
  ];
}
