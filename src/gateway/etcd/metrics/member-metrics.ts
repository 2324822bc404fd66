import { allMetrics, hasMetric } from "../../../core/base/metrics.ts";
import { Durations } from "../../../core/base/time-buckets.ts";
import { databaseSizes } from "../../../core/wire/disk-metrics.ts";
import type { NodeStatus, PeerStatus } from "../../../core/wire/status-messages.ts";
import { histogram, type Metric, measured, scalar, timingOf } from "../../http-api/monitoring/exposition.ts";

/** The member's state at scrape time. */
export interface MemberFacts {
  /** Includes the node's metrics. */
  readonly status: NodeStatus;
  readonly hasLeader: boolean;
  readonly members: readonly { readonly id: number; readonly name: string; readonly isLearner: boolean }[];
  /** The etcd version that the listener reports. */
  readonly version: string;
  readonly roundTrips: RoundTrips;
}

/** Samples of the node's smoothed round trip to each other member. */
export class RoundTrips {
  #byName = new Map<string, { readonly acked: number | undefined; readonly durations: Durations }>();

  /** Skips links with no new acknowledgment, because their round-trip time is stale. */
  sample(peers: readonly PeerStatus[]): void {
    this.#byName = new Map(
      peers.map(({ name, rttMs, path }) => {
        const durations = this.to(name);
        if (rttMs > 0 && path?.acked !== this.#byName.get(name)?.acked) durations.add(rttMs);
        return [name, { acked: path?.acked, durations }];
      }),
    );
  }

  to(name: string): Durations {
    return this.#byName.get(name)?.durations ?? new Durations();
  }
}

export function memberMetrics(facts: MemberFacts): readonly Metric[] {
  return [...serverMetrics(facts), ...storeMetrics(facts), ...peerMetrics(facts), ...processMetrics(facts)];
}

function serverMetrics({ status, hasLeader, members, version }: MemberFacts): readonly Metric[] {
  const { id, role, counters, chosen, applied } = status;
  const isLearner = members.some((member) => member.id === id && member.isLearner);
  const leaders = (counters.get("following") ?? 0) + (counters.get("serving") ?? 0);
  return [
    scalar("etcd_server_id", "always 1; the label is the member's id", [[{ server_id: id.toString(16) }, 1]]),
    scalar("etcd_server_version", "always 1; the label is etcd.version", [[{ server_version: version }, 1]]),
    scalar("etcd_server_has_leader", "1 while this member has a leader", Number(hasLeader)),
    scalar("etcd_server_is_leader", "1 if this member is the leader", Number(hasLeader && role === "leader")),
    scalar("etcd_server_is_learner", "1 if this member is a learner", Number(isLearner)),
    scalar("etcd_server_leader_changes_seen_total", "leader changes seen by this member", leaders),
    scalar("etcd_server_proposals_committed_total", "chosen slots; each holds a batch of writes", chosen),
    scalar("etcd_server_proposals_applied_total", "applied slots", applied),
  ];
}

function storeMetrics({ status }: MemberFacts): readonly Metric[] {
  const sizes = hasMetric(status.measures, "disk_used_bytes") ? databaseSizes(status) : undefined;
  return [
    scalar("etcd_mvcc_db_total_size_in_bytes", "size of the data directory in bytes", sizes?.dbSize),
    scalar(
      "etcd_mvcc_db_total_size_in_use_in_bytes",
      "size in bytes after defragmentation",
      sizes?.dbSizeInUse,
    ),
    scalar(
      "etcd_server_quota_backend_bytes",
      "the total size, plus the space still available under disk.quota or on the disk",
      sizes?.dbSizeQuota,
    ),
    // Named like a counter, but the value can decrease.
    { ...scalar("etcd_debugging_mvcc_keys_total", "number of keys", status.keys), type: "untyped" },
    scalar("etcd_debugging_mvcc_current_revision", "revision of the last change", status.revision),
    histogram(
      "etcd_disk_wal_fsync_duration_seconds",
      "log commit latency, including fsync",
      timingOf(status, "log_commit"),
    ),
    histogram(
      "etcd_disk_backend_commit_duration_seconds",
      "state database commit latency, including fsync",
      timingOf(status, "state_commit"),
    ),
  ];
}

function peerMetrics({ status, members, roundTrips }: MemberFacts): readonly Metric[] {
  const peers = members.filter(({ id }) => id !== status.id);
  const counter = (what: string, label: "To" | "From", help: string): Metric =>
    scalar(
      `etcd_network_peer_${what}_total`,
      help,
      peers.map(({ id, name }) => [
        { [label]: id.toString(16) },
        status.counters.get(`peer_${what}_${name}`),
      ]),
    );
  return [
    counter("sent_bytes", "To", "bytes of consensus and snapshot traffic sent to a member"),
    counter("received_bytes", "From", "bytes of consensus and snapshot traffic received from a member"),
    counter("sent_failures", "To", "messages dropped for lack of a connection to the member"),
    histogram(
      "etcd_network_peer_round_trip_time_seconds",
      "smoothed round-trip time to a member, sampled at least every 15 s while the link is in use",
      peers.map(({ id, name }) => [{ To: id.toString(16) }, roundTrips.to(name)]),
    ),
  ];
}

function processMetrics({ status }: MemberFacts): readonly Metric[] {
  const memory = allMetrics(status.measures, { node: "process_rss_bytes", gateway: "etcd_rss_bytes" });
  return [
    scalar(
      "process_resident_memory_bytes",
      "resident memory of the node and its gateway process",
      memory && memory.node + memory.gateway,
    ),
    // A sum would drop when only the listener restarts, causing Prometheus to double-count the node's time.
    scalar("process_cpu_seconds_total", "CPU time of the node and its gateway process", [
      [{ process: "node" }, measured("process_cpu_ms")(status)],
      [{ process: "door" }, measured("etcd_cpu_ms")(status)],
    ]),
  ];
}
