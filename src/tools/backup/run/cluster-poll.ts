import { failure, KvdError } from "../../../core/base/errors.ts";
import { metricOf, metricsIn } from "../../../core/base/metrics.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { EMPTY_MAP, type ShardMap } from "../../../core/kv/shards/map.ts";
import type { NodeMeasures } from "../../../core/wire/status-messages.ts";
import { awaitMembers, hasLeader, leaderOf, noLeaderError, type PolledMember } from "../../monitor/poll.ts";
import { type BackupRecord, principalTag } from "../format/backup-record.ts";
import { CLOCK_ERROR_MS } from "../format/cycle-times.ts";
import type { BackupContext } from "./backup-context.ts";
import type { BackupWriter } from "./backup-writer.ts";
import { believedMs } from "./clocks.ts";
import type { KeepRule } from "./thinning.ts";

/** The fields of a record that describe the cluster at one point in time. */
type Facts = Pick<
  BackupRecord,
  | "cluster_id"
  | "until_ms"
  | "cluster_time_ms"
  | "principals"
  | "leader_lease_ms"
  | "backups"
  | "keep"
  | "shared_disk"
>;

/** What a backup learns about the cluster before it writes a file. */
export interface ClusterPoll {
  readonly facts: Facts;
  readonly leader: PolledMember;
  /** When the poll began, by the monotonic clock. */
  readonly startMs: number;
  /** The cluster's wall clock. */
  readonly clockMs: number;
  /** The latest change timestamp. */
  readonly changesMs: number;
  /** The shard map, if the cluster has ever had groups. */
  readonly map: ShardMap | undefined;
}

/** Rejects if the cluster has no leader, or if the directory belongs to another cluster. `keep` is copied into the facts. */
export async function pollCluster(context: BackupContext, keep: KeepRule): Promise<ClusterPoll> {
  const { client, clock, timeoutMs, job, writer, settings, room } = context;
  // This request waits for an election to end.
  await client.operator.watermark({ signal: job.signal });
  const startMs = clock.nowMs();
  const members = await awaitMembers(client, timeoutMs, hasLeader);
  const leader = leaderOf(members);
  const status = leader?.status;
  if (leader === undefined || status?.measures === undefined)
    throw noLeaderError(members, (why) => new KvdError(failure("no_leader", "not_applied", why)));
  const clusterId = status.clusterId.toHex();
  bindToCluster(writer, clusterId);
  room?.onPoll(members);
  const { principals } = await client.principals({ signal: job.signal });
  const { map } = await client.shards.view({ signal: job.signal });
  const { clockMs, changesMs, untilMs } = timesOf(status.measures, members);
  const facts = {
    cluster_id: clusterId,
    until_ms: untilMs,
    cluster_time_ms: Math.floor(status.timeMs),
    principals: principals.map(({ id, role, prefix, keyTag = "", passwordTag = "" }) =>
      principalTag(id, role, prefix, keyTag + passwordTag),
    ),
    leader_lease_ms: status.leaderLeaseMs,
    backups: backupNames(status.measures, settings.name),
    keep,
    ...(room?.shared && { shared_disk: room.shared }),
  };
  return {
    facts,
    leader,
    startMs,
    clockMs,
    changesMs,
    map: map.nextGroup > EMPTY_MAP.nextGroup ? map : undefined,
  };
}

function bindToCluster(writer: BackupWriter, clusterId: string): void {
  writer.clusterId ??= clusterId;
  if (clusterId === writer.clusterId) return;
  const message = `'${writer.path}' has the backup of another cluster (a restored cluster has a new identity): specify a new directory`;
  throw new ProgramError(message, { reason: "unsafe", code: "foreign_cluster" });
}

function timesOf(
  leader: NodeMeasures,
  members: readonly PolledMember[],
): { readonly clockMs: number; readonly changesMs: number; readonly untilMs: number } {
  const clocksMs = members.flatMap(({ status }) => status?.measures?.wallMs ?? []);
  const clockMs = believedMs(leader.wallMs, clocksMs);
  // An earlier leader, or another group's leader, may have stamped changes with a clock that is a little ahead.
  const stampsMs = members.flatMap(({ status }) => metricOf(status?.measures, "change_time_ms") ?? []);
  return {
    clockMs,
    changesMs: Math.max(0, ...stampsMs),
    untilMs: Math.max(clockMs, ...stampsMs.filter((ms) => ms <= clockMs + CLOCK_ERROR_MS)),
  };
}

/** The backups that the cluster monitors, and this one, which may not have reported yet. */
function backupNames(measures: NodeMeasures, ownName: string | undefined): string[] {
  const names = metricsIn(measures, "backup_until_ms:*").map(([name]) => name);
  return [...new Set(names.concat(ownName ?? []))].sort();
}
