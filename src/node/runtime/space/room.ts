// Disk space accounting. LMDB reuses a file's free pages, so they count as free, but only for that file. Pending writes count
// as already written.

import type { GroupId } from "../../../core/base/ids.ts";
import type { DiskSpace } from "../../../core/base/seams.ts";
import type { SpaceLimits } from "../base/node-options.ts";

/** A value takes up to twice its size in LMDB, since one just above half a page gets a whole page. */
export const PAGE_FACTOR = 2;
/** The default disk reserve, except on small disks. */
export const RESERVE_BYTES = 256 * 1024 * 1024;
const RESERVE_PART = 1 / 20;
/** A flush takes its space at once, and has to leave enough for the log. So a configured reserve covers this many. */
const RESERVE_FLUSHES = 2;

/** A group's disk usage and pending writes. */
export interface GroupSpace {
  readonly group: GroupId;
  /** Free space inside the state file. */
  readonly spareBytes: number;
  /** The number of bytes that one flush may rewrite. */
  readonly rewrittenBytes: number;
  /** Admitted or accepted, but not yet applied. */
  readonly proposedBytes: number;
  /** The part of `proposedBytes` that this node admitted as the leader. */
  readonly admittedBytes?: number;
  /** Applied, but not yet flushed. */
  readonly unflushedBytes: number;
  /** What the flush of the applied deletes may take. */
  readonly deletingBytes?: number;
  /** The watermark of the state on disk. */
  readonly flushed?: number;
  /** The unwritten remainder of a snapshot in progress. */
  readonly snapshotBytes: number;
  /** Whether this leader depends on a follower that has space only for deletes and compactions. */
  readonly isQuorumFull: boolean;
  /** Whether expendable history still uses space. Checking may cost a read, so it is done only at the limit. */
  readonly reclaimer: { readonly canFree: boolean };
}

export interface Measurements {
  readonly nowMs: number;
  readonly disk: DiskSpace;
  /** Used space inside the files. */
  readonly logBytes: number;
  readonly stateBytes: number;
  readonly groups: readonly GroupSpace[];
  /** The space needed for replicated entries that this node had to drop. */
  readonly lackedBytes?: number;
}

/** The space on one disk. */
export interface SeenSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** The space to keep free. */
  readonly reserveBytes: number;
}

export interface Room {
  /** The maximum space available to any group. */
  readonly data: SeenSpace;
  /** The space available to the log alone. */
  readonly log: SeenSpace;
  /** The disk that reaches its reserve first. */
  readonly tightest: SeenSpace;
  /** Free file system space. Negative if the pending writes might not fit. */
  readonly unusedBytes: number;
  /** The space available to each group, and how much of it is inside its state file. */
  readonly groups: ReadonlyMap<GroupId, { readonly freeBytes: number; readonly spareBytes: number }>;
  readonly usedBytes: number;
  /** Infinite without a quota. */
  readonly quotaLeftBytes: number;
  /** The space remaining before a reserve or the quota is reached. */
  readonly marginBytes: number;
}

/** The space that is left once all pending writes are done. */
export function roomOf({ disk, logBytes, stateBytes, groups }: Measurements, limits: SpaceLimits): Room {
  const { logDisk } = disk;
  const seen = (freeBytes: number, totalBytes: number, flushBytes = 0): SeenSpace => ({
    freeBytes,
    totalBytes,
    reserveBytes:
      limits.reserveBytes === undefined
        ? Math.min(RESERVE_BYTES, totalBytes * RESERVE_PART + flushBytes)
        : Math.max(limits.reserveBytes, Math.min(RESERVE_BYTES, RESERVE_FLUSHES * flushBytes)),
  });
  // Pending writes use a file's free pages first. The file grows if those are not enough.
  const logLeft =
    Math.max(0, disk.logFileBytes - logBytes) - PAGE_FACTOR * sum(groups, (one) => one.proposedBytes);
  const logGrowth = logDisk === undefined ? Math.max(0, -logLeft) : 0;
  const unusedBytes =
    disk.freeBytes - logGrowth - sum(groups, (one) => one.snapshotBytes + Math.max(0, -stateLeftBytes(one)));
  // A write needs space in the log too. The log is truncated as it grows, so it needs only half as much.
  const loggedBytesMax = logDisk
    ? Number.POSITIVE_INFINITY
    : 2 * Math.max(0, logLeft) + Math.max(0, unusedBytes);
  const ofGroups = groups.map((one) => {
    const spareBytes = Math.max(0, stateLeftBytes(one));
    return [
      one.group,
      { spareBytes, freeBytes: unusedBytes + Math.min(spareBytes, loggedBytesMax) },
    ] as const;
  });

  const mostBytes = Math.max(0, ...ofGroups.map(([, { freeBytes }]) => freeBytes));
  const data = seen(
    mostBytes,
    disk.totalBytes,
    sum(groups, (one) => one.rewrittenBytes),
  );
  const log = logDisk
    ? seen(Math.max(0, logDisk.freeBytes + logLeft), logDisk.totalBytes)
    : { ...data, freeBytes: unusedBytes + Math.max(0, logLeft) };
  const tightest =
    logDisk && log.freeBytes * data.reserveBytes < data.freeBytes * log.reserveBytes ? log : data;
  const usedBytes = logBytes + stateBytes;
  const quotaLeftBytes = (limits.quotaBytes ?? Number.POSITIVE_INFINITY) - usedBytes;
  const marginBytes = Math.min(tightest.freeBytes - tightest.reserveBytes, quotaLeftBytes);
  return {
    data,
    log,
    tightest,
    unusedBytes,
    groups: new Map(ofGroups),
    usedBytes,
    quotaLeftBytes,
    marginBytes,
  };
}

/** The maximum file growth from pending writes. */
export function pendingBytesOf(groups: readonly GroupSpace[]): number {
  return sum(groups, (one) => PAGE_FACTOR * one.proposedBytes + Math.max(0, -stateLeftBytes(one)));
}

function stateLeftBytes({ spareBytes, proposedBytes, unflushedBytes }: GroupSpace): number {
  return spareBytes - PAGE_FACTOR * (proposedBytes + unflushedBytes);
}

function sum(groups: readonly GroupSpace[], bytesOf: (group: GroupSpace) => number): number {
  return groups.reduce((bytes, group) => bytes + bytesOf(group), 0);
}
