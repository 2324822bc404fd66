import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import { firstClientExpiry, metricsIn } from "../../../core/base/metrics.ts";
import {
  exposition,
  histogram,
  type Metric,
  measured,
  type NodeStatus,
  scalar,
  timingOf,
} from "./exposition.ts";
import { healthMetrics } from "./health-metrics.ts";

type GroupStatus = NonNullable<NodeStatus["groups"]>[number];

interface Series<Status = NodeStatus> {
  /** Ends in `_total` for counters. */
  readonly name: string;
  readonly help: string;
  /** Undefined if the node has no such metric. */
  readonly value: (status: Status) => number | undefined;
}

const counted =
  (name: string) =>
  ({ counters }: NodeStatus): number =>
    counters.get(name) ?? 0;

/** The leader reported before `applied` was read, so the time between the two never counts as lag. */
function lagOf({ health }: NodeStatus, id: GroupId, applied: number): number | undefined {
  const chosen = (health?.reports ?? []).flatMap(({ name, replicas }) =>
    replicas.filter(({ group, leader }) => group === id && leader === name).map((one) => one.chosen),
  );
  return chosen.length === 0 ? undefined : Math.max(applied, ...chosen) - applied;
}

const METRICS: readonly Series[] = [
  {
    name: "kvd_is_leader",
    help: "1 if this node is the leader",
    value: ({ role }) => Number(role === "leader"),
  },
  {
    name: "kvd_has_leader",
    help: "1 if this node knows the current leader",
    value: ({ leader }) => Number(leader !== undefined),
  },
  {
    name: "kvd_is_serving",
    help: "1 if this node is the leader and can reach a quorum",
    value: ({ serving }) => Number(serving),
  },
  {
    name: "kvd_ballot_round",
    help: "round number of the current ballot",
    value: ({ ballot }) => Number.parseInt(ballot, 10),
  },
  {
    name: "kvd_starts_total",
    help: "number of times the node has started with this data directory",
    value: ({ startCount }) => startCount,
  },
  {
    name: "kvd_log_first_kept_slot",
    help: "oldest slot retained in the log",
    value: ({ firstKept }) => firstKept,
  },
  {
    name: "kvd_log_chosen_slot",
    help: "first slot not known to be chosen on this node",
    value: ({ chosen }) => chosen,
  },
  { name: "kvd_log_end_slot", help: "one past the highest slot accepted here", value: ({ end }) => end },
  {
    name: "kvd_log_damaged_slots",
    help: "slots with unreadable records",
    value: ({ damaged }) => damaged,
  },
  { name: "kvd_log_bytes", help: "log bytes in use", value: ({ logBytes }) => logBytes },
  { name: "kvd_applied_slot", help: "next slot to apply", value: ({ applied }) => applied },
  {
    name: "kvd_replication_lag_slots",
    help: "chosen slots that this node has yet to apply; absent while it gets no report from the leader",
    value: (status) => lagOf(status, ROOT_GROUP, status.applied),
  },
  {
    name: "kvd_state_durable_slot",
    help: "first slot not yet persisted in the state database",
    value: ({ stateDurable }) => stateDurable,
  },
  {
    name: "kvd_state_bytes",
    help: "bytes in use in all state databases",
    value: ({ stateBytes }) => stateBytes,
  },
  {
    name: "kvd_disk_used_bytes",
    help: "bytes in use in the log and all state databases",
    value: measured("disk_used_bytes"),
  },
  {
    name: "kvd_disk_files_bytes",
    help: "size of the data directory on disk, in bytes",
    value: measured("disk_files_bytes"),
  },
  {
    name: "kvd_disk_unused_bytes",
    help: "bytes that kvadm compact would reclaim",
    value: measured("disk_unused_bytes"),
  },
  {
    name: "kvd_disk_quota_bytes",
    help: "usage in bytes at which writes are rejected: disk.quota, or the disk's capacity",
    value: measured("disk_usable_bytes"),
  },
  {
    name: "kvd_disk_free_bytes",
    help: "free bytes on the disk and inside the node's files",
    value: measured("disk_free_bytes"),
  },
  {
    name: "kvd_disk_reserve_bytes",
    help: "free bytes below which writes are rejected",
    value: measured("disk_reserve_bytes"),
  },
  {
    name: "kvd_backup_time_seconds",
    help: "Unix time up to which the last successful backup is complete",
    value: measured("backup_until_ms"),
  },
  { name: "kvd_keys", help: "number of keys", value: ({ keys }) => keys },
  { name: "kvd_revision", help: "revision of the last change", value: ({ revision }) => revision },
  {
    name: "kvd_cluster_time_seconds",
    help: "cluster time as a Unix timestamp",
    value: ({ timeMs }) => timeMs / 1000,
  },
  { name: "kvd_log_commits_total", help: "number of log commits", value: counted("log_commits") },
  {
    name: "kvd_log_commit_seconds_total",
    help: "time spent committing the log, including fsync",
    value: (status) => counted("log_commit_ms")(status) / 1000,
  },
  {
    name: "kvd_log_slow_commits_total",
    help: "log commits that took longer than 75 ms",
    value: counted("log_commits_slow"),
  },
  {
    name: "kvd_audit_dropped_total",
    help: "audit entries dropped because of the retention limit",
    value: measured("audit_dropped"),
  },
  {
    name: "kvd_front_restarts_total",
    help: "unexpected exits of the gateway process",
    value: measured("front_restarts"),
  },
  {
    name: "kvd_engine_patched",
    help: "1 if the node runs on the patched storage engine",
    value: measured("engine_mended"),
  },
  {
    name: "kvd_alarms",
    help: "active alarms; kvadm status lists them",
    value: ({ alarms }) => alarms.length,
  },
];

/** One series for each group at the node, the root group as group 0. An unsharded cluster has none of these series. */
const GROUP_METRICS: readonly Series<GroupStatus & { readonly node: NodeStatus }>[] = [
  {
    name: "kvd_group_is_leader",
    help: "1 if this node is the group's leader",
    value: ({ leader, node }) => Number(leader === node.name),
  },
  {
    name: "kvd_group_is_resting",
    help: "1 if the group is quiescent",
    value: ({ resting }) => Number(resting),
  },
  {
    name: "kvd_group_chosen_slot",
    help: "first slot of the group that this node does not know to be chosen",
    value: ({ chosen }) => chosen,
  },
  {
    name: "kvd_group_applied_slot",
    help: "next slot to apply in the group",
    value: ({ applied }) => applied,
  },
  {
    name: "kvd_group_replication_lag_slots",
    help: "chosen slots of the group that this node has yet to apply; absent while it gets no report from the leader",
    value: ({ node, id, applied }) => lagOf(node, id, applied),
  },
  {
    name: "kvd_group_keys",
    help: "keys in the group, including those of a shard being moved",
    value: ({ keys }) => keys,
  },
  {
    name: "kvd_group_state_bytes",
    help: "bytes in use in the group's state database",
    value: ({ stateBytes }) => stateBytes,
  },
  {
    name: "kvd_group_requests_total",
    help: "reads and writes received by the group on this node",
    value: ({ requests }) => requests,
  },
  {
    name: "kvd_group_copied_keys",
    help: "keys received by the group in the current shard move",
    value: ({ copiedKeys }) => copiedKeys,
  },
];

/** A node without an etcd listener has none of these series. */
const ETCD_API_METRICS = [
  { metric: "etcd_up", name: "up", help: "1 if the etcd listener is up and responsive" },
  { metric: "etcd_restarts", name: "restarts_total", help: "unexpected exits of the gateway process" },
  { metric: "etcd_connections", name: "connections", help: "open connections" },
  {
    metric: "etcd_dropped_connections",
    name: "dropped_connections_total",
    help: "connections over the limit",
  },
  { metric: "etcd_open_calls", name: "open_calls", help: "in-flight requests and open streams" },
  {
    metric: "etcd_held_bytes",
    name: "held_bytes",
    help: "bytes held by in-flight requests and responses of the etcd and HTTP APIs",
  },
  { metric: "etcd_rss_bytes", name: "resident_memory_bytes", help: "resident memory of the gateway process" },
  { metric: "etcd_cpu_ms", name: "cpu_seconds_total", help: "CPU time of the gateway process" },
] as const;

const ETCD_API_FAMILIES = [
  { family: "etcd_calls_*", name: "calls_total", help: "requests, by method", label: "method" },
  {
    family: "etcd_failures_*",
    name: "failures_total",
    help: "failed requests, by gRPC status code",
    label: "code",
  },
] as const;

/**
 * Families of counters: the beginning of a counter's name decides its family, and the rest becomes the
 * label's value. The counters of the log are in METRICS.
 */
const FAMILIES = [
  {
    prefix: "dropped_",
    name: "kvd_dropped_packets_total",
    help: "packets dropped, by reason",
    label: "reason",
  },
  {
    prefix: "request_failed_",
    name: "kvd_request_failures_total",
    help: "failed requests, by error code",
    label: "code",
  },
  { prefix: "request_kind_", name: "kvd_requests_total", help: "requests over UDP, by kind", label: "kind" },
  ...(["reads", "writes", "bytes"] as const).map((what) => ({
    prefix: `principal_${what}_`,
    name: `kvd_principal_${what}_total`,
    help: `${what} of this node's clients, by principal; all but the first 32 are grouped as (others), as are all for a scrape without a token`,
    label: "principal",
  })),
  {
    prefix: "overloaded_seconds_",
    name: "kvd_overloaded_seconds_total",
    help: "seconds of excessive queueing delay, by busiest principal or address; (others) for a scrape without a token",
    label: "sender",
  },
  ...[
    { what: "sent_bytes", help: "bytes of consensus and snapshot traffic sent to this member" },
    { what: "received_bytes", help: "bytes of consensus and snapshot traffic received from this member" },
    { what: "sent_failures", help: "messages dropped for lack of a connection to this member" },
  ].map(({ what, help }) => ({
    prefix: `peer_${what}_`,
    name: `kvd_peer_${what}_total`,
    help,
    label: "peer",
  })),
  { prefix: "", name: "kvd_events_total", help: "node lifecycle events, by name", label: "event" },
] as const;

/**
 * These are reported from the start, with 0. Prometheus sees no increase in a counter that appears with its first
 * event.
 */
const EVENTS = [
  "alarm",
  "became_candidate",
  "became_leader",
  "change_dropped",
  "disagreement",
  "following",
  "membership_changed",
  "membership_settled",
  "membership_void",
  "serving",
  "lead_moved",
  "slow_disk",
  "stepped_down",
  "steps_aside",
];

/** Adds the counters of each principal and client address to those of `(others)`. */
export function withoutClientNames(status: NodeStatus): NodeStatus {
  const named = FAMILIES.filter(({ label }) => label === "principal" || label === "sender");
  const counters = new Map<string, number>();
  for (const [key, count] of status.counters) {
    const family = named.find(({ prefix }) => key.startsWith(prefix));
    const name = family === undefined ? key : `${family.prefix}(others)`;
    counters.set(name, (counters.get(name) ?? 0) + count);
  }
  return { ...status, counters };
}

/** A node's metrics in the Prometheus text format. Durations are seconds, sizes bytes. */
export function nodeMetrics(status: NodeStatus): Promise<string> {
  const { name: node, version, clusterId, groups = [] } = status;
  const client = firstClientExpiry(status.measures);
  return exposition([
    scalar("kvd_info", "always 1; the labels identify the node", [
      [{ node, version, cluster: clusterId.toHex() }, 1],
    ]),
    ...METRICS.map(({ name, help, value }) => scalar(name, help, value(status))),
    scalar(
      "kvd_certificate_expiry_seconds",
      "Unix time at which the node certificate, the CA certificate or the earliest client certificate expires",
      [
        [{ of: "node" }, measured("certificate_expiry_ms")(status)],
        [{ of: "authority" }, measured("authority_expiry_ms")(status)],
        [{ of: "client" }, client && client.expiryMs / 1000],
      ],
    ),
    scalar(
      "kvd_certificate_checksum",
      "identifies the name of the certificate's issuer (0 without a certificate), and the CA's key",
      (["issuer", "authority"] as const).map((of) => [{ of }, measured(`${of}_checksum`)(status)]),
    ),
    scalar(
      "kvd_certificate_fits_address",
      "1 if the node's certificate is valid for its address",
      measured("certificate_fits_address")(status),
    ),
    scalar(
      "kvd_backup_until_seconds",
      "Unix time up to which each monitored backup is complete",
      metricsIn(status.measures, "backup_until_ms:*").map(([backup, untilMs]) => [
        { backup },
        untilMs / 1000,
      ]),
    ),
    ...GROUP_METRICS.map(({ name, help, value }) =>
      scalar(
        name,
        help,
        groups.map((group) => [{ group: `${group.id}` }, value({ ...group, node: status })]),
      ),
    ),
    ...healthMetrics(status),
    clusterAlarmMetric(status),
    ...histograms(status),
    ...etcdApiMetrics(status),
    ...peerMetrics(status),
    ...counterFamilies(status),
  ]);
}

/** Alarms of one kind can share their labels, as those about several links do, so each series is a count. */
function clusterAlarmMetric({ clusterAlarms = [] }: NodeStatus): Metric {
  const series = new Map<string, readonly [Record<string, string>, number]>();
  for (const { member, kind, severity } of clusterAlarms) {
    const key = `${member} ${kind}`;
    series.set(key, [{ member, kind, severity }, (series.get(key)?.[1] ?? 0) + 1]);
  }
  return scalar("kvd_cluster_alarms", "active alarms on all members reachable from this node", [
    ...series.values(),
  ]);
}

function histograms(status: NodeStatus): readonly Metric[] {
  const kinds = [...(status.measures?.timings.keys() ?? [])].filter((name) => !name.includes("_commit"));
  return [
    histogram(
      "kvd_request_duration_seconds",
      "latency of reads and writes",
      kinds.map((kind) => [{ kind }, timingOf(status, kind)]),
    ),
    histogram(
      "kvd_disk_commit_duration_seconds",
      "commit latency of the log and the state database, including fsync",
      ["log", "state"].map((of) => [{ of }, timingOf(status, `${of}_commit`)]),
    ),
  ];
}

function etcdApiMetrics(status: NodeStatus): readonly Metric[] {
  return [
    ...ETCD_API_METRICS.map(({ metric, name, help }) =>
      scalar(`kvd_etcd_${name}`, help, measured(metric)(status)),
    ),
    ...ETCD_API_FAMILIES.map(({ family, name, help, label }) =>
      scalar(
        `kvd_etcd_${name}`,
        help,
        metricsIn(status.measures, family).map(([key, count]) => [{ [label]: key }, count]),
      ),
    ),
  ];
}

function peerMetrics({ peers }: NodeStatus): readonly Metric[] {
  const linked = peers.filter(({ up }) => up);
  return [
    scalar(
      "kvd_peer_up",
      "1 if connected to this member",
      peers.map(({ name, up }) => [{ peer: name }, Number(up)]),
    ),
    scalar(
      "kvd_peer_rtt_seconds",
      "smoothed round-trip time to this member",
      linked.map(({ name, rttMs }) => [{ peer: name }, rttMs / 1000]),
    ),
    scalar(
      "kvd_peer_loss_ratio",
      "recent packet loss ratio for this member",
      linked.map(({ name, loss }) => [{ peer: name }, loss]),
    ),
  ];
}

function counterFamilies({ counters }: NodeStatus): readonly Metric[] {
  const counts = [...new Map([...EVENTS.map((name) => [name, 0] as const), ...counters])];
  const familyOf = (key: string) =>
    key.startsWith("log_") ? undefined : FAMILIES.find(({ prefix }) => key.startsWith(prefix));
  return FAMILIES.map((family) => {
    const { prefix, name, help, label } = family;
    const own = counts.filter(([key]) => familyOf(key) === family);
    return scalar(
      name,
      help,
      own.map(([key, count]) => [{ [label]: key.slice(prefix.length) }, count]),
    );
  });
}
