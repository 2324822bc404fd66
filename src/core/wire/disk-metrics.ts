import { allMetrics, type MetricEntry, metricOf } from "../base/metrics.ts";
import type { NodeStatus } from "./status-messages.ts";

// Status metrics about the node's files and snapshot transfers.

/** `preparing`: compacted history and truncated slots are being deleted. `waiting`: it is another member's turn. */
export const DEFRAGMENT_PHASES = ["idle", "preparing", "waiting", "copying"] as const;
export type DefragmentPhase = (typeof DEFRAGMENT_PHASES)[number];

/** A node's defragmentation progress. */
export interface DefragmentProgress {
  readonly phase: DefragmentPhase;
  /** Progress through the file being copied. The total is an estimate. */
  readonly copiedBytes: number;
  readonly totalBytes: number;
  /** The free space needed to copy a file that the last defragmentation skipped for lack of space. Otherwise 0. */
  readonly neededBytes: number;
  /** The last defragmentation skipped a file because it is damaged. */
  readonly isDamaged: boolean;
  /** The last defragmentation skipped a file because the process hit a resource limit. */
  readonly isLimited: boolean;
}

export const DEFRAGMENT_LIMITED =
  "its process lacks file descriptors, memory or address space to copy a file; see ulimit -n and -v";

export function defragmentMetrics(progress: DefragmentProgress): readonly MetricEntry[] {
  return [
    ["shrink_phase", DEFRAGMENT_PHASES.indexOf(progress.phase)],
    ["shrink_copied_bytes", progress.copiedBytes],
    ["shrink_total_bytes", progress.totalBytes],
    ["shrink_needed_bytes", progress.neededBytes],
    ["shrink_damaged", Number(progress.isDamaged)],
    ["shrink_limited", Number(progress.isLimited)],
  ];
}

/** A node that does not support defragmentation is always idle. */
export function defragmentationOf({ measures }: NodeStatus): DefragmentProgress {
  const { phase, damaged, limited, ...sizes } = allMetrics(measures, {
    phase: "shrink_phase",
    copiedBytes: "shrink_copied_bytes",
    totalBytes: "shrink_total_bytes",
    neededBytes: "shrink_needed_bytes",
    damaged: "shrink_damaged",
    limited: "shrink_limited",
  }) ?? { phase: 0, copiedBytes: 0, totalBytes: 0, neededBytes: 0, damaged: 0, limited: 0 };
  return {
    ...sizes,
    phase: DEFRAGMENT_PHASES[phase] ?? "copying",
    isDamaged: damaged > 0,
    isLimited: limited > 0,
  };
}

/** The size of a data directory. */
export interface DiskUse {
  /** As reported by `du`. */
  readonly filesBytes: number;
  /** Space that defragmentation would reclaim: free pages and excess snapshot data. */
  readonly unusedBytes: number;
}

export function diskUseOf({ measures }: NodeStatus): DiskUse | undefined {
  const use = allMetrics(measures, { filesBytes: "disk_files_bytes", unusedBytes: "disk_unused_bytes" });
  return use && { ...use, unusedBytes: Math.min(use.filesBytes, use.unusedBytes) };
}

/** Database sizes, using etcd's names. */
export interface DatabaseSizes {
  /** Size on disk. */
  readonly dbSize: number;
  /** Estimated size after defragmentation. */
  readonly dbSizeInUse: number;
  /** etcd's alerts compare it with `dbSize`. So it includes the snapshots and unused pages, which `disk.quota` does not count. */
  readonly dbSizeQuota: number | undefined;
}

export function databaseSizes(status: NodeStatus): DatabaseSizes {
  const { filesBytes = status.logBytes + status.stateBytes, unusedBytes = 0 } = diskUseOf(status) ?? {};
  const quota = allMetrics(status.measures, { used: "disk_used_bytes", usable: "disk_usable_bytes" });
  return {
    dbSize: filesBytes,
    dbSizeInUse: Math.max(
      0,
      filesBytes - unusedBytes - (metricOf(status.measures, "disk_expendable_bytes") ?? 0),
    ),
    dbSizeQuota: quota && filesBytes + Math.max(0, quota.usable - quota.used),
  };
}

/** The progress of a snapshot transfer. The sender reports it, because a new member cannot authenticate operators yet. */
export interface SentCopy {
  readonly sentBytes: number;
  /** An upper bound while the snapshot is being written. */
  readonly totalBytes: number;
  /** 0 until it is known. */
  readonly bytesPerSecond: number;
}

export function copyMetrics(to: string, copy: SentCopy): readonly MetricEntry[] {
  return [
    [`copy_sent_bytes_${to}`, copy.sentBytes],
    [`copy_total_bytes_${to}`, copy.totalBytes],
    [`copy_rate_${to}`, copy.bytesPerSecond],
  ];
}

/** Undefined unless the named member is fetching a snapshot from the node. */
export function copyTo({ measures }: NodeStatus, to: string): SentCopy | undefined {
  return allMetrics(measures, {
    sentBytes: `copy_sent_bytes_${to}`,
    totalBytes: `copy_total_bytes_${to}`,
    bytesPerSecond: `copy_rate_${to}`,
  });
}
