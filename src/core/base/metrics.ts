// A metric is a named number in a node's status. This file declares each name once, with its unit. The
// names are public: `kvadm status -o json` prints them. Any metric may be missing, because the node is older, or lacks
// the part that measures it.

/** A `time` is in Unix milliseconds, and a `flag` is 0 or 1. A `code` is an identifier and cannot be summed. */
export type Unit = "bytes" | "bytes/s" | "ms" | "time" | "count" | "flag" | "code";

const METRICS = {
  // Node and cluster.
  uptime_ms: "ms",
  founded: "flag",
  /** A prefix of the bootstrap id, which distinguishes clusters created from the same files. */
  bootstrap_id: "code",
  /** The number of members in the `kvd start --init` file. Present only while that file could bootstrap a cluster. */
  init_file_founders: "count",
  /** Number of leaders in the last ten minutes. */
  leaders_lately: "count",
  /** How many of those were requested by the operator, through a failover or a leader preference. */
  leaders_wanted: "count",
  leader_age_ms: "ms",
  /** Absent on nodes that predate sharding. */
  groups_max: "count",
  links: "count",
  audit_limit: "count",
  audit_dropped: "count",
  /** Timestamp of the latest change. */
  change_time_ms: "time",
  /** The time up to which the last successful backup is complete. */
  backup_until_ms: "time",
  data_format: "code",
  /** Whether lmdb runs with kvd's patch. Always 1 since 0.13.0, but scripts read it, and an older kvadm takes its absence for 0. */
  engine_mended: "flag",
  /** Whether the host has the directory in which `kvadm cluster secure` stores the admin key and the CA. */
  admin_directory: "flag",
  /** Present while the log holds an `upgrade finish` that may still be chosen. The node must not be downgraded then. */
  finish_pending: "flag",
  /** Present while large range deletes are unfinished. */
  range_deletes: "count",
  snapshot_slot: "code",
  snapshot_bytes: "bytes",
  /** Present while periodic snapshots are paused. */
  snapshot_paused: "flag",

  // Disk.
  disk_total_bytes: "bytes",
  /** Free space on the disk. */
  disk_available_bytes: "bytes",
  /** Free space on the disk plus free space inside the node's files. */
  disk_free_bytes: "bytes",
  /** Writes are rejected when free space falls below this. */
  disk_reserve_bytes: "bytes",
  /** Free space about an hour and a day ago, and the exact ages of these two measurements. */
  disk_free_hour_bytes: "bytes",
  disk_free_hour_age_ms: "ms",
  disk_free_day_bytes: "bytes",
  disk_free_day_age_ms: "ms",
  /** Space used by the log and all states, and the quota for it. */
  disk_used_bytes: "bytes",
  disk_usable_bytes: "bytes",
  /** The size of the data directory, and the space that defragmentation would reclaim. */
  disk_files_bytes: "bytes",
  disk_unused_bytes: "bytes",
  /** Estimated space that defragmentation frees in addition to unused bytes: the log and the history below the floor. */
  disk_expendable_bytes: "bytes",
  /** Disk space used by kvd's own backups. */
  disk_backup_bytes: "bytes",
  /** The oldest restorable time of such a backup. Present only while disk space limits its retention. */
  disk_backup_since_ms: "time",
  /** These six are the fields of `DefragmentProgress`. */
  shrink_phase: "code",
  shrink_copied_bytes: "bytes",
  shrink_total_bytes: "bytes",
  shrink_needed_bytes: "bytes",
  shrink_damaged: "flag",
  shrink_limited: "flag",

  // UDP socket.
  receive_buffer_bytes: "bytes",
  receive_buffer_wanted_bytes: "bytes",
  send_buffer_bytes: "bytes",
  send_buffer_wanted_bytes: "bytes",
  send_errors: "count",
  /** Datagrams dropped by the kernel because the receive buffer was full. */
  receive_drops: "count",
  sent_bytes: "bytes",
  received_bytes: "bytes",

  // Process and host.
  process_cpu_ms: "ms",
  process_rss_bytes: "bytes",
  process_heap_bytes: "bytes",
  /** The longest recent stall of the event loop. */
  loop_delay_ms: "ms",
  host_load: "count",
  host_processors: "count",
  host_memory_bytes: "bytes",
  host_memory_free_bytes: "bytes",

  // TLS files. The checksum of an absent file is 0.
  certificate_expiry_ms: "time",
  authority_expiry_ms: "time",
  /** The CA certificate that a renewal replaced, on which clients may still depend. */
  previous_authority_expiry_ms: "time",
  /** Absent if clients may reach the node by a name in its certificate, which the node cannot check. */
  certificate_fits_address: "flag",
  /** Checksum of the CA's public key, if the node has it. Two CAs may have the same name. */
  authority_checksum: "code",
  issuer_checksum: "code",
  client_authorities_checksum: "code",
  revocations_checksum: "code",

  // Gateway process and etcd listener.
  front_up: "flag",
  front_frozen: "flag",
  front_restarts: "count",
  /** The port of the HTTP interface is in one of these two. */
  http_port: "code",
  https_port: "code",
  door_port: "code",
  door_metrics_port: "code",
  etcd_up: "flag",
  etcd_frozen: "flag",
  etcd_restarts: "count",
  etcd_connections: "count",
  etcd_dropped_connections: "count",
  etcd_open_calls: "count",
  etcd_held_bytes: "bytes",
  /** Present while the node rejects member list requests over JSON that have no login. */
  etcd_member_list_refused: "flag",
  etcd_rss_bytes: "bytes",
  etcd_cpu_ms: "ms",
} as const satisfies Record<string, Unit>;

/** Metric families. A label replaces the `*` in each name. */
const FAMILIES = {
  /** Per latency histogram: the sum of its durations. */
  "*_sum_ms": "ms",
  /** Per member that is fetching a snapshot from this node. */
  "copy_sent_bytes_*": "bytes",
  "copy_total_bytes_*": "bytes",
  "copy_rate_*": "bytes/s",
  /** Per data subdirectory: the file system id, so that a backup can detect that it shares the disk. */
  "disk_id_*": "code",
  /** Per gRPC method and per status code. */
  "etcd_calls_*": "count",
  "etcd_failures_*": "count",
  /** Per monitored backup: the time up to which it has all changes. */
  "backup_until_ms:*": "time",
  /** Per off-site copy that cannot be restored: the number of its problem. */
  "backup_problem:*": "code",
  /** Earliest expiry of the client certificates in use, by common name. */
  "client_expiry_ms:*": "time",
} as const satisfies Record<string, Unit>;

export type SingleMetric = keyof typeof METRICS;
export type MetricFamily = keyof typeof FAMILIES;
type NameIn<Family> = Family extends `${infer Head}*${infer Tail}` ? `${Head}${string}${Tail}` : never;
export type MetricName = SingleMetric | NameIn<MetricFamily>;

export type MetricEntry = readonly [name: MetricName, value: number];
export type Metrics = ReadonlyMap<MetricName, number>;

/** The metrics in a status, if any. A newer node may send names that are not declared here. */
type Measured = { readonly figures: ReadonlyMap<string, number> } | undefined;

export function unitOf(name: SingleMetric): Unit {
  return METRICS[name];
}

export function metricOf(measures: Measured, name: MetricName): number | undefined {
  return measures?.figures.get(name);
}

export function hasMetric(measures: Measured, name: MetricName): boolean {
  return metricOf(measures, name) !== undefined;
}

/** Returns a set of related metrics, keyed by the caller's names. Undefined if any of them is missing. */
export function allMetrics<Key extends string>(
  measures: Measured,
  names: Readonly<Record<Key, MetricName>>,
): Readonly<Record<Key, number>> | undefined {
  const found = Object.entries<MetricName>(names).map(([key, name]) => [key, metricOf(measures, name)]);
  return found.some(([, value]) => value === undefined) ? undefined : Object.fromEntries(found);
}

/** The metrics of a family, each with its label. */
export function metricsIn(measures: Measured, family: MetricFamily): (readonly [string, number])[] {
  const [head = "", tail = ""] = family.split("*");
  return [...(measures?.figures ?? [])]
    .filter(([name]) => name.startsWith(head) && name.endsWith(tail))
    .map(([name, value]) => [name.slice(head.length, name.length - tail.length), value]);
}

/** Lists the metrics that have a value. */
export function knownMetrics(
  values: { readonly [Name in SingleMetric]?: number | undefined },
): MetricEntry[] {
  return Object.entries(values).filter((entry): entry is [SingleMetric, number] => entry[1] !== undefined);
}

/** Returns the earliest-expiring client certificate in use on a node. */
export function firstClientExpiry(
  measures: Measured,
): { readonly name: string; readonly expiryMs: number } | undefined {
  const [first] = metricsIn(measures, "client_expiry_ms:*").sort((one, other) => one[1] - other[1]);
  return first && { name: first[0], expiryMs: first[1] };
}
