import { IN_FLIGHT_SLOTS_MAX } from "../../core/base/limits.ts";
import { CONDITIONS, groupViews } from "../../core/health/group-view.ts";
import { weaknessOf } from "../../core/health/tolerance.ts";
import { isUnfit } from "../../core/paxos/fitness.ts";
import { bestInformed, factsOf, type PolledMember } from "./poll.ts";

/** What in a member's own state keeps it from becoming the leader. Undefined if nothing does, or its state is unknown. */
export function takeoverObstacle(members: readonly PolledMember[], name: string): string | undefined {
  const { status, copy } = members.find((member) => member.name === name) ?? {};
  if (copy !== undefined) return `${name} is still catching up from a snapshot of ${copy.from}`;
  const replica = groupViews(factsOf(members))[0]?.replicas.find((one) => one.name === name);
  if (status === undefined || replica === undefined) return undefined;
  if (!replica.isVoter) return `${name} is not a voter`;
  const condition = replica.condition === "files_lost" ? undefined : replica.condition;
  if (isUnfit(replica.disk)) return weaknessOf({ ...replica, condition });
  if (condition !== undefined && condition !== "behind") return `${name} ${CONDITIONS[condition]}`;
  const lag = (bestInformed(members) ?? status).chosen - status.chosen;
  if (condition === undefined && lag <= IN_FLIGHT_SLOTS_MAX) return undefined;
  return `${name} is still catching up${lag > 1 ? `, ${lag} log entries behind` : ""}`;
}
