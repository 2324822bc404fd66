import { ROOT_GROUP } from "../base/ids.ts";
import { CANDIDATE_LAG_SLOTS_MAX, IN_FLIGHT_SLOTS_MAX } from "../base/limits.ts";
import { allMetrics, metricOf } from "../base/metrics.ts";
import type { Fitness } from "../paxos/fitness.ts";
import { ownAlarmsOf } from "../wire/alarm.ts";
import type { HealthReport } from "../wire/health-messages.ts";
import type { NodeStatus } from "../wire/status-messages.ts";

/**
 * Members report at slightly different times, so lag is measured against what a member has already written to its state, or
 * dropped from its log.
 */
export function oldSlotsBelow({
  stateDurable,
  firstKept,
}: Pick<NodeStatus, "stateDurable" | "firstKept">): number {
  return Math.max(stateDurable - IN_FLIGHT_SLOTS_MAX, firstKept);
}

/** Approximates a member's report from its status. */
export function reportFromStatus(status: NodeStatus, reaches: readonly string[]): HealthReport {
  const { name, role, serving, groups = [] } = status;
  const unknown = {
    round: 0,
    isBehind: false,
    isDamaged: false,
    isChangingMembers: false,
    isQuorumFull: false,
  };
  const ownClaim = serving ? name : "";
  const root = {
    ...unknown,
    group: ROOT_GROUP,
    leader: role === "leader" ? ownClaim : (status.leader?.name ?? ""),
    round: Number.parseInt(status.ballot, 10),
    chosen: status.chosen,
    oldBelow: oldSlotsBelow(status),
    isDamaged: status.damaged > 0,
  };
  const others = groups
    .filter(({ id }) => id !== ROOT_GROUP)
    .map(({ id, leader, chosen }) => ({
      ...unknown,
      group: id,
      leader,
      chosen,
      oldBelow: chosen - CANDIDATE_LAG_SLOTS_MAX,
    }));
  return {
    name,
    reaches,
    disk: diskOf(status),
    alarms: ownAlarmsOf(status),
    awaitsBootstrap: metricOf(status.measures, "founded") === 0,
    replicas: [root, ...others],
    listeners: status.listeners,
  };
}

function diskOf(status: NodeStatus): Fitness {
  const kinds = ownAlarmsOf(status).map(({ kind }) => kind);
  if (kinds.includes("disk_stalled")) return "stalled";
  if (!kinds.includes("disk_full")) return kinds.includes("quota_full") ? "full" : "fit";
  const disk = allMetrics(status.measures, { free: "disk_free_bytes", reserve: "disk_reserve_bytes" });
  return disk !== undefined && 2 * disk.free >= disk.reserve ? "full" : "critical";
}
