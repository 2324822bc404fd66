import { metricOf } from "../../../core/base/metrics.ts";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { ShardMap } from "../../../core/kv/shards/map.ts";
import { diskUseOf } from "../../../core/wire/disk-metrics.ts";
import type { NodeStatus } from "../../../core/wire/status-messages.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { activityOf, type NodeActivity } from "../../../tools/monitor/activity.ts";
import { backupAges, showAge } from "../../../tools/monitor/backup-findings.ts";
import { findingsOf } from "../../../tools/monitor/cluster-probe.ts";
import { copyText } from "../../../tools/monitor/copy-text.ts";
import { answeredOf, type Finding, worstFirst } from "../../../tools/monitor/findings.ts";
import type { GroupPoll, PolledGroup } from "../../../tools/monitor/group-poll.ts";
import { groupName, isSharded } from "../../../tools/monitor/group-poll.ts";
import { groupState, shardCount } from "../../../tools/monitor/group-table.ts";
import { verdictOf } from "../../../tools/monitor/health-poll.ts";
import { memberNamed, type PolledMember } from "../../../tools/monitor/poll.ts";
import { etcdListenerOf, formatBytes } from "../../../tools/monitor/status-table.ts";
import type { ClusterReport, GroupReport, MemberReport } from "../../console/reports.ts";
import type { PollPair } from "./shared-poll.ts";

const NO_TOKEN: Finding = {
  severity: "warning",
  subject: "console",
  evidence:
    "the cluster is encrypted, and this node's HTTP interface has no token to query the other members with",
  consequence: "the console shows only this node and its network links",
  remedy: "set http.auth: token and restart this node, or use kvadm status",
};

/** Combines the metrics of `kvadm top` and the problems found by `kvadm doctor`. */
export function clusterReport({ earlier, later, groups }: PollPair): ClusterReport {
  const { leader, ledMs, keys, revisions, nodes } = activityOf(earlier, later);
  const { state, readOutage, writeOutage, toleratedFailures } = verdictOf(later, groups);
  return {
    verdict: state,
    leader,
    ledFor: ledMs === undefined ? undefined : showDuration(Math.ceil(ledMs / 1_000) * 1_000),
    outage: readOutage?.text,
    spareVoters: writeOutage === undefined ? toleratedFailures : undefined,
    keys: isSharded(later) ? keysOfAll(groups) : keys,
    groups: groups?.groups.map((group) => groupReport(groups.map, group)) ?? [],
    backups: backupAges(answeredOf(later)).map((backup) => ({
      name: backup.name,
      age: showAge(backup),
      isLate: backup.isLate,
    })),
    revisionsPerSecond: revisions,
    members: nodes.map((node) => memberReport(memberNamed(later, node.name), node)),
    findings: findingsOf(earlier, later, groups),
  };
}

/** The report of a node that cannot ask the others. It draws no conclusions about them. */
export function loneReport(status: NodeStatus, address: Address): ClusterReport {
  const { name, endpoint, leader, keys } = status;
  const alone = [{ name, endpoint, address, status }];
  const own = findingsOf(alone, alone).filter(({ subject }) => subject === name);
  const report = clusterReport({ earlier: alone, later: alone });
  return {
    ...report,
    verdict: undefined,
    leader: leader?.name,
    outage: leader === undefined ? `${name} has no known leader` : undefined,
    spareVoters: undefined,
    keys: isSharded(alone) ? undefined : keys,
    findings: worstFirst([NO_TOKEN, ...own]),
  };
}

/** Undefined while a group is silent, and during a shard move, when two groups count the same keys. */
function keysOfAll(poll: GroupPoll | undefined): number | undefined {
  if (poll === undefined || poll.map.move !== undefined || poll.groups.some(({ best }) => best === undefined))
    return undefined;
  return poll.groups.reduce((sum, { best }) => sum + (best?.keys ?? 0), 0);
}

function groupReport(map: ShardMap, group: PolledGroup): GroupReport {
  const { id, replicas, leader, best } = group;
  return {
    name: groupName(id),
    members: replicas.map(({ name }) => name),
    leader,
    state: groupState(map, group).replace("_", " "),
    shards: shardCount(map, id),
    keys: best?.keys,
  };
}

/** A listener on loopback is of use only if the whole cluster is on one machine. */
function consoleUrlOf({ listeners, measures }: NodeStatus, address: Address): string | undefined {
  const listener = listeners?.find(({ api, state }) => api === "http" && state === "serving");
  const tlsPort = metricOf(measures, "https_port");
  const port = tlsPort ?? metricOf(measures, "http_port");
  if (listener === undefined || port === undefined) return undefined;
  if (listener.scope !== "network" && !isLoopback(address)) return undefined;
  return `${tlsPort === undefined ? "http" : "https"}://${formatEndpoint({ ...address, port })}/`;
}

function memberReport(
  { name, endpoint, address, status, copy }: PolledMember,
  { role, lag, rates }: NodeActivity,
): MemberReport {
  const disk = status && diskUseOf(status);
  const consoleUrl = status && consoleUrlOf(status, address);
  return {
    name,
    endpoint,
    role,
    ...(consoleUrl !== undefined && { consoleUrl }),
    ...(copy && { copy: copyText(copy) }),
    figures: status && {
      lagSlots: lag,
      writesPerSecond: rates?.writes,
      readsPerSecond: rates?.reads,
      writeP99Ms: rates?.writeTimes.p99Ms,
      syncP99Ms: rates?.syncTimes.p99Ms,
      stored: formatBytes(status.logBytes + status.stateBytes),
      ...(disk && { onDisk: formatBytes(disk.filesBytes) }),
      version: status.version,
      ...(status.doorUrl !== undefined && { door: etcdListenerOf(status) }),
    },
    paths: (status?.peers ?? []).map(({ name: to, up, rttMs, loss }) => ({ to, up, rttMs, loss })),
  };
}
