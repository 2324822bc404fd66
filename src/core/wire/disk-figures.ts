import type { NodeStatus } from "./status-messages.ts";

// What the figures of a status say about the node's files and their copies. Nodes before 0.6.0 have none of them.

/** `preparing`: compacted history and truncated slots are being deleted. `waiting`: another member has the turn. */
export const SHRINK_PHASES = ["idle", "preparing", "waiting", "copying"] as const;
export type ShrinkPhase = (typeof SHRINK_PHASES)[number];

/** How far a node is in shrinking its files. */
export interface ShrinkProgress {
  readonly phase: ShrinkPhase;
  /** Of the file that is being copied. The total is an estimate. */
  readonly copiedBytes: number;
  readonly totalBytes: number;
  /** The last shrink has left a file as it was, because its copy needs this much free disk space. Otherwise 0. */
  readonly neededBytes: number;
  /** The last shrink has left a file as it was, because that is damaged. */
  readonly isDamaged: boolean;
  /** The same, because the process was at a limit of the machine. */
  readonly isLimited: boolean;
}

export const SHRINK_LIMITED =
  "its process lacks file descriptors, memory or address space for the copy of a file; see ulimit -n and -v";

export function shrinkFigures(progress: ShrinkProgress): readonly (readonly [string, number])[] {
  return [
    ["shrink_phase", SHRINK_PHASES.indexOf(progress.phase)],
    ["shrink_copied_bytes", progress.copiedBytes],
    ["shrink_total_bytes", progress.totalBytes],
    ["shrink_needed_bytes", progress.neededBytes],
    ["shrink_damaged", Number(progress.isDamaged)],
    ["shrink_limited", Number(progress.isLimited)],
  ];
}

export function shrinkOf({ measures }: NodeStatus): ShrinkProgress {
  const figure = (name: string): number => measures?.figures.get(`shrink_${name}`) ?? 0;
  return {
    phase: SHRINK_PHASES[figure("phase")] ?? "copying",
    copiedBytes: figure("copied_bytes"),
    totalBytes: figure("total_bytes"),
    neededBytes: figure("needed_bytes"),
    isDamaged: figure("damaged") > 0,
    isLimited: figure("limited") > 0,
  };
}

/** The size of a data directory. */
export interface DiskUse {
  /** As `du` counts it. */
  readonly filesBytes: number;
  /** The part that a shrink would return: free pages, and what a snapshot has too much. */
  readonly unusedBytes: number;
}

export function diskUseOf({ measures }: NodeStatus): DiskUse | undefined {
  const [filesBytes, unusedBytes] = ["files", "unused"].map((name) =>
    measures?.figures.get(`disk_${name}_bytes`),
  );
  if (filesBytes === undefined || unusedBytes === undefined) return undefined;
  return { filesBytes, unusedBytes: Math.min(filesBytes, unusedBytes) };
}

/** The sizes as etcd names them. */
export interface DatabaseSizes {
  /** On disk. */
  readonly dbSize: number;
  /** The most that a defragmentation leaves. */
  readonly dbSizeInUse: number;
  /** etcd's alerts compare it with `dbSize`. So it includes the snapshots and unused pages, which `disk.quota` does not count. */
  readonly dbSizeQuota: number | undefined;
}

export function databaseSizes(status: NodeStatus): DatabaseSizes {
  const { filesBytes = status.logBytes + status.stateBytes, unusedBytes = 0 } = diskUseOf(status) ?? {};
  const [usedBytes = 0, usableBytes] = ["used", "usable"].map((name) =>
    status.measures?.figures.get(`disk_${name}_bytes`),
  );
  return {
    dbSize: filesBytes,
    dbSizeInUse: filesBytes - unusedBytes,
    dbSizeQuota: usableBytes === undefined ? undefined : filesBytes + Math.max(0, usableBytes - usedBytes),
  };
}

/** How far another member has fetched a snapshot. Its sender reports that, because a new member knows no operator's key yet. */
export interface SentCopy {
  readonly sentBytes: number;
  /** An upper bound while the snapshot is being written. */
  readonly totalBytes: number;
  /** 0 until it is known. */
  readonly bytesPerSecond: number;
}

export function copyFigures(to: string, copy: SentCopy): readonly (readonly [string, number])[] {
  return [
    [`copy_sent_bytes_${to}`, copy.sentBytes],
    [`copy_total_bytes_${to}`, copy.totalBytes],
    [`copy_rate_${to}`, copy.bytesPerSecond],
  ];
}

/** Undefined unless the member of this name is fetching a snapshot from the node. */
export function copyTo({ measures }: NodeStatus, to: string): SentCopy | undefined {
  const [sentBytes, totalBytes = 0, bytesPerSecond = 0] = ["sent_bytes", "total_bytes", "rate"].map((name) =>
    measures?.figures.get(`copy_${name}_${to}`),
  );
  return sentBytes === undefined ? undefined : { sentBytes, totalBytes, bytesPerSecond };
}
