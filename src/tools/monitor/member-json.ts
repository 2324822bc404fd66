import { metricOf } from "../../core/base/metrics.ts";
import { countOf, quantileMs } from "../../core/base/time-buckets.ts";
import { diskUseOf } from "../../core/wire/disk-metrics.ts";
import type { NodeMeasures, PathStatus } from "../../core/wire/status-messages.ts";
import { copyLeftMs } from "./copy-text.ts";
import type { PolledMember } from "./poll.ts";

/** A member's full status as JSON. Names of times and sizes include their unit. */
export function jsonMember({
  name,
  endpoint,
  status: node,
  cause,
  reachedBy,
  copy,
}: PolledMember): Readonly<Record<string, unknown>> {
  const copying = copy && {
    copy: {
      from: copy.from,
      bytes: copy.sentBytes,
      total_bytes: copy.totalBytes,
      bytes_per_s: copy.bytesPerSecond,
      left_ms: copyLeftMs(copy) ?? null,
    },
  };
  if (node === undefined)
    return {
      node: name,
      endpoint,
      answered: false,
      ...(cause && { cause }),
      ...(reachedBy && { reached_by: reachedBy }),
      ...copying,
    };
  const disk = diskUseOf(node);
  return {
    node: name,
    endpoint,
    answered: true,
    ...copying,
    id: node.id,
    cluster_id: node.clusterId.toHex(),
    role: node.role,
    serving: node.serving,
    ballot: node.ballot,
    leader: node.leader?.name ?? null,
    chosen: node.chosen,
    applied: node.applied,
    state_durable: node.stateDurable,
    first_kept: node.firstKept,
    end: node.end,
    digest: node.digest,
    revision: node.revision,
    keys: node.keys,
    leader_lease_ms: node.leaderLeaseMs,
    leased: node.leased,
    time_ms: node.timeMs,
    log_bytes: node.logBytes,
    state_bytes: node.stateBytes,
    ...(disk && { disk_bytes: disk.filesBytes, disk_unused_bytes: disk.unusedBytes }),
    start_count: node.startCount,
    damaged: node.damaged,
    version: node.version,
    engine: metricOf(node.measures, "engine_mended") === 1 ? "mended" : "unmended",
    ...(node.doorUrl !== undefined && { etcd_url: node.doorUrl }),
    alarms: node.alarms,
    cluster_alarms: node.clusterAlarms ?? [],
    voters: node.voters,
    peers: node.peers.map((peer) => ({
      node: peer.name,
      up: peer.up,
      rtt_ms: peer.rttMs,
      loss: peer.loss,
      ...(peer.path === undefined ? {} : jsonPath(peer.path)),
    })),
    counters: Object.fromEntries(node.counters),
    ...(node.measures === undefined ? {} : jsonMeasures(node.measures)),
  };
}

export function jsonPath(path: PathStatus): Readonly<Record<string, unknown>> {
  const { datagramBytes, acked, lost, windowBytes, queuedBytes, keysAgeMs } = path;
  return {
    datagram_bytes: datagramBytes,
    acked,
    lost,
    window_bytes: windowBytes,
    queued_bytes: queuedBytes,
    ...(keysAgeMs !== undefined && { keys_age_ms: keysAgeMs }),
  };
}

function jsonMeasures({
  wallMs,
  figures: metrics,
  settings,
  timings,
}: NodeMeasures): Readonly<Record<string, unknown>> {
  return {
    wall_ms: wallMs,
    figures: Object.fromEntries(metrics),
    settings: Object.fromEntries(settings),
    times: Object.fromEntries([...timings].map(([what, counts]) => [what, jsonTimes(counts)])),
  };
}

function jsonTimes(counts: readonly number[]): Readonly<Record<string, unknown>> {
  return { count: countOf(counts), p50_ms: quantileMs(counts, 0.5), p99_ms: quantileMs(counts, 0.99) };
}
