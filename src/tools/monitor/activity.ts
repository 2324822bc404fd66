import { type MetricName, metricOf } from "../../core/base/metrics.ts";
import { countOf, countsSince, countsTogether, quantileMs } from "../../core/base/time-buckets.ts";
import type { NodeMeasures, NodeStatus } from "../../core/wire/status-messages.ts";
import { absenceOf, leaderOf, outageOf, type PolledMember } from "./poll.ts";
import { roleOf } from "./status-table.ts";

/** Per-second rates between two samples of a node's counters, by the node's own clock. */
export interface Rates {
  /** Client requests served by this node. A forwarded request counts at the node that forwarded it. */
  readonly writes: number;
  readonly reads: number;
  /** Reads and writes that failed. */
  readonly failures: number;
  readonly applied: number;
  readonly chosen: number;
  readonly revisions: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** CPU use, where 1 is one full core. */
  readonly processor: number;
  readonly writeTimes: Times;
  readonly readTimes: Times;
  /** Log commit times, including the sync. */
  readonly syncTimes: Times;
}

/** Latencies between two samples. Undefined if there were no requests. */
export interface Times {
  readonly p50Ms: number | undefined;
  readonly p99Ms: number | undefined;
}

/** A node's load. */
export interface NodeActivity {
  readonly name: string;
  /** `no answer` or `no path` for an unreachable node, for which only the leader's link statistics are known. */
  readonly role: string;
  /** Undefined for the first sample, after a restart, or if the node reports no measurements. */
  readonly rates: Rates | undefined;
  readonly lag: number | undefined;
  readonly logBytes: number | undefined;
  readonly stateBytes: number | undefined;
  readonly memoryBytes: number | undefined;
  /** Measured on the leader's link to this node, if there is one. */
  readonly rttMs: number | undefined;
  readonly loss: number | undefined;
  readonly alarms: readonly string[];
}

/** A cluster's load. */
export interface Activity {
  readonly leader: string | undefined;
  /** Time since the leader was elected. */
  readonly ledMs: number | undefined;
  readonly ballot: string | undefined;
  /** Slots and key changes per second. */
  readonly chosen: number | undefined;
  readonly revisions: number | undefined;
  readonly keys: number | undefined;
  /** The reason the cluster is unavailable, if it is. */
  readonly outage: string | undefined;
  /** In poll order. */
  readonly nodes: readonly NodeActivity[];
}

/** The cluster's activity between two polls. Without an earlier poll there are no rates. */
export function activityOf(earlier: readonly PolledMember[], later: readonly PolledMember[]): Activity {
  const leader = leaderOf(later)?.status;
  const newest = Math.max(0, ...later.map(({ status }) => status?.chosen ?? 0));
  const nodes = later.map((member) => {
    const before = earlier.find(({ name }) => name === member.name)?.status;
    return nodeActivity(member, { before, leader, newest });
  });
  const rates = nodes.find(({ name }) => name === leader?.name)?.rates;
  return {
    leader: leader?.name,
    ledMs: metricOf(leader?.measures, "leader_age_ms"),
    ballot: leader?.ballot,
    chosen: rates?.chosen,
    revisions: rates?.revisions,
    keys: leader?.keys,
    outage: outageOf(later),
    nodes,
  };
}

interface Beside {
  readonly before: NodeStatus | undefined;
  readonly leader: NodeStatus | undefined;
  readonly newest: number;
}

function nodeActivity(member: PolledMember, { before, leader, newest }: Beside): NodeActivity {
  const { name, status } = member;
  const path = leader?.peers.find((peer) => peer.name === name);
  return {
    name,
    role: status === undefined ? absenceOf(member) : roleOf(status),
    rates: before && status && ratesOf(before, status),
    lag: status && Math.max(0, newest - status.applied),
    logBytes: status?.logBytes,
    stateBytes: status?.stateBytes,
    memoryBytes: metricOf(status?.measures, "process_rss_bytes"),
    rttMs: path?.up === true && path.rttMs > 0 ? path.rttMs : undefined,
    loss: path?.up === true ? path.loss : undefined,
    alarms: status?.alarms ?? [],
  };
}

/** The kinds of request whose latency is measured. */
const WRITES = ["mutate"];
const READS = ["get", "range", "leases", "history"];

/** The rates between two statuses of one node. Undefined across a restart, or without metrics. */
export function ratesOf(before: NodeStatus, status: NodeStatus): Rates | undefined {
  if (before.measures === undefined || status.measures === undefined) return undefined;
  const { measures: earlier } = before;
  const { measures: later } = status;
  const seconds = (metric(later, "uptime_ms") - metric(earlier, "uptime_ms")) / 1_000;
  if (before.startCount !== status.startCount || seconds <= 0) return undefined;
  const perSecond = (of: (measures: NodeMeasures, status: NodeStatus) => number): number =>
    Math.max(0, of(later, status) - of(earlier, before)) / seconds;
  const counted = (kinds: readonly string[]): readonly number[] =>
    countsTogether(
      kinds.map((kind) => countsSince(later.timings.get(kind) ?? [], earlier.timings.get(kind) ?? [])),
    );
  const writes = counted(WRITES);
  const reads = counted(READS);
  return {
    writes: countOf(writes) / seconds,
    reads: countOf(reads) / seconds,
    failures: perSecond((_, { counters }) => failuresIn(counters)),
    applied: perSecond((_, { applied }) => applied),
    chosen: perSecond((_, { chosen }) => chosen),
    revisions: perSecond((_, { revision }) => revision),
    sentBytes: perSecond((measures) => metric(measures, "sent_bytes")),
    receivedBytes: perSecond((measures) => metric(measures, "received_bytes")),
    processor: perSecond((measures) => metric(measures, "process_cpu_ms")) / 1_000,
    writeTimes: timesOf(writes),
    readTimes: timesOf(reads),
    syncTimes: timesOf(counted(["log_commit"])),
  };
}

/** Only a simulated node lacks these totals, because it has no socket and no process. */
function metric(measures: NodeMeasures, name: MetricName): number {
  return metricOf(measures, name) ?? 0;
}

function failuresIn(counters: NodeStatus["counters"]): number {
  let sum = 0;
  for (const [name, count] of counters) if (name.startsWith("request_failed_")) sum += count;
  return sum;
}

function timesOf(counts: readonly number[]): Times {
  return { p50Ms: quantileMs(counts, 0.5), p99Ms: quantileMs(counts, 0.99) };
}
