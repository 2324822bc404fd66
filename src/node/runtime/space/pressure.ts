/**
 * All decisions about disk space. `assess` turns measurements into a level of pressure, the node's fitness, and the
 * actions that are due. The other parts only carry the actions out.
 *
 * A node is *at its limit* when a disk has less than its reserve free, or when the quota is used up. A leader is also at
 * its limit when too few followers have space. Writes that need space are then refused before they are proposed, and
 * deletes pass if they fit (`deletes.ts`). Clients do not retry `no_space`, so they are told to wait for as long as the node is freeing space.
 */

import type { GroupId } from "../../../core/base/ids.ts";
import type { Fitness } from "../../../core/paxos/fitness.ts";
import type { SpaceLimits } from "../base/node-options.ts";
import { type GroupSpace, type Measurements, PAGE_FACTOR, RESERVE_BYTES, type Room, roomOf } from "./room.ts";

/** Space is short, and then tight, once log and state use these fractions of their limit. */
export const SHORT_PART = 0.7;
export const TIGHT_PART = 0.85;
/** Below this fraction of the reserve, the rest is for deletes. */
export const CRITICAL_PART = 1 / 2;
/** Below this fraction of the reserve no entry is stored: the rest is for promises, truncation and flushes. */
export const EXHAUSTED_PART = 1 / 4;
/** Hysteresis: a node resumes storing entries at this multiple of that threshold. */
const CLEARANCE = 1.25;
/** Bridges the pauses between the steps that free space: compaction, flush, snapshot and truncation. */
const FREEING_LINGER_MS = 1_000;
/** Writes stop waiting for space if none was freed for this long. */
const FREEING_MS_MAX = 10_000;
/** Writes do not wait for space from a log or flush below this size. */
const FREED_BYTES_MIN = 256 * 1024;
/** Even the smallest flush copies a path of pages in each table. */
const FLUSH_BYTES_MIN = 256 * 1024;
/** Truncating the log may cost a snapshot, so the log must be at least this fraction of the quota. */
const LARGE_LOG_PART = 1 / 16;
/** Fetching a snapshot needs up to twice its size, so votes above a gap may take only this fraction of the free space. */
const OVERSIZED_PART = 1 / 3;
/** A snapshot costs about as much as a log of this many times the state's size, because both ends write it. */
const SNAPSHOT_COST = 2;

/** `short`: the limit is near. `freeing`: the node is at its limit, and expects space back. `full`: it expects none. */
export type Pressure = "none" | "short" | "freeing" | "full";

export type SpaceAction =
  /** Keep only the log's tail for a lagging member. Beyond that, a snapshot is cheaper. */
  | "bound-log"
  /** Keep no log for other members. */
  | "truncate-log"
  /** A single node truncates its log only behind a snapshot, so it makes one. */
  | "snapshot"
  /** If that snapshot does not fit, it truncates anyway, because the log would stop all writes permanently. */
  | "truncate-without-snapshot"
  /** Replace a snapshot that is much larger than the state. */
  | "shrink-snapshot"
  /** Flush now. Pending writes are overestimated, and the log can be truncated only up to the flushed state. */
  | "flush"
  /** Do not write the state, because a failed commit would end the node. The log has every change, and no more arrive. */
  | "hold-state"
  /** Compact the older half of the expendable history, and trim it soon. */
  | "compact"
  /** Compact all of it, because writes are waiting. */
  | "compact-all"
  /** Do not vote far above a gap, so that the snapshot which closes the gap still fits. */
  | "limit-votes";

/** The progress of the node's attempt to free space. */
interface Effort {
  /** When the node was last at its limit with reclaimable space. */
  readonly hopefulMs: number;
  /** When usage last dropped or no write was waiting for space, and the peak usage since then. */
  readonly progressMs: number;
  readonly peakBytes: number;
}

export interface Assessment {
  readonly atMs: number;
  readonly room: Room;
  readonly pressure: Pressure;
  /** Depends only on this node's own space. */
  readonly fitness: Exclude<Fitness, "stalled">;
  readonly due: ReadonlyMap<GroupId, Readonly<Record<SpaceAction, boolean>>>;
  readonly effort: Effort;
}

/** `before` is the previous result, if there is one. */
export function assess(measured: Measurements, limits: SpaceLimits, before?: Assessment): Assessment {
  const { nowMs: atMs, groups } = measured;
  const room = roomOf(measured, limits);
  const facts = { ...measured, limits, room };
  const isFull = room.quotaLeftBytes <= 0 || groups.some(({ group }) => isDiskFull(room, group));
  const isAtLimit = isFull || groups.some(({ isQuorumFull }) => isQuorumFull);
  const effort = effortOf(facts, isAtLimit, before);
  const isFreeing = atMs - effort.hopefulMs < FREEING_LINGER_MS && !hasGivenUp({ atMs, effort });
  const belowLimit = hasUsed(room, SHORT_PART) ? "short" : "none";
  const pressure = !isAtLimit ? belowLimit : isFreeing ? "freeing" : "full";
  const fitness = fitnessOf(facts, isFull, before);
  const due = new Map(groups.map((one) => [one.group, actionsOf(facts, one, { pressure, fitness })]));
  return { atMs, room, pressure, fitness, due, effort };
}

/**
 * Whether a disk lacks the space for this group's writes, after `promisedBytes` more. The free pages of another group may
 * be all the space there is. This group may then use half of the reserve.
 */
export function isDiskFull(
  { tightest, data, groups, unusedBytes }: Room,
  group: GroupId,
  promisedBytes = 0,
): boolean {
  return (
    tightest.freeBytes < tightest.reserveBytes ||
    tightest.freeBytes - promisedBytes < CRITICAL_PART * tightest.reserveBytes ||
    (groups.get(group)?.freeBytes ?? unusedBytes) - promisedBytes < CRITICAL_PART * data.reserveBytes
  );
}

/** Whether the node has tried for too long to free space. */
export function hasGivenUp({ atMs, effort }: Pick<Assessment, "atMs" | "effort">): boolean {
  return atMs - effort.progressMs >= FREEING_MS_MAX;
}

interface Facts extends Measurements {
  readonly limits: SpaceLimits;
  readonly room: Room;
}

function fitnessOf(
  { room, lackedBytes = 0 }: Facts,
  isFull: boolean,
  before?: Assessment,
): Assessment["fitness"] {
  const { freeBytes, reserveBytes } = room.tightest;
  const clearance = before?.fitness === "exhausted" ? CLEARANCE : 1;
  if (freeBytes - lackedBytes < clearance * EXHAUSTED_PART * reserveBytes) return "exhausted";
  if (freeBytes < CRITICAL_PART * reserveBytes) return "critical";
  if (isFull) return "full";
  return hasUsed(room, TIGHT_PART) && room.marginBytes < RESERVE_BYTES ? "tight" : "fit";
}

function actionsOf(
  facts: Facts,
  group: GroupSpace,
  { pressure, fitness }: Pick<Assessment, "pressure" | "fitness">,
): Record<SpaceAction, boolean> {
  const { logBytes, stateBytes, room } = facts;
  const isShort = pressure !== "none";
  const isAtLimit = pressure === "freeing" || pressure === "full";
  const isLogTooLong = logStrainsQuota(facts) || logStrainsDisk(room);
  return {
    "bound-log": isShort || isLogTooLong || logBytes > SNAPSHOT_COST * stateBytes,
    "truncate-log":
      logStrainsQuota(facts) ||
      onlyLogLacksSpace(facts, group) ||
      // Defragmenting then frees enough to store entries again.
      (fitness === "exhausted" && logBytes > room.log.reserveBytes),
    snapshot: isLogTooLong,
    "truncate-without-snapshot": onlyLogLacksSpace(facts, group),
    "shrink-snapshot": isAtLimit,
    flush:
      (isShort && logStrainsQuota(facts)) ||
      // Begin before the limit, because a node that overshoots it holds its state.
      ((pressure === "short" || pressure === "freeing") &&
        group.unflushedBytes > Math.max(FREED_BYTES_MIN, isAtLimit ? 0 : room.marginBytes)),
    "hold-state": fitness === "exhausted" && !fitsFlush(facts, group),
    compact: isShort,
    "compact-all": isAtLimit,
    "limit-votes": logBytes > OVERSIZED_PART * room.tightest.freeBytes,
  };
}

/** Once writes are refused, only a compaction makes them wait again, since flushes and snapshots run all the time. */
function effortOf(facts: Facts, isAtLimit: boolean, before?: Assessment): Effort {
  const { nowMs, groups, room } = facts;
  const last = before?.effort ?? { hopefulMs: Number.NEGATIVE_INFINITY, progressMs: nowMs, peakBytes: 0 };
  const canFree =
    isAtLimit &&
    (groups.some(({ reclaimer }) => reclaimer.canFree) ||
      (before?.pressure !== "full" && canFreeFiles(facts)));
  const hopefulMs = canFree ? nowMs : last.hopefulMs;
  const isWaiting = isAtLimit && nowMs - hopefulMs < FREEING_LINGER_MS;
  if (!isWaiting || room.usedBytes < last.peakBytes - FREED_BYTES_MIN)
    return { hopefulMs, progressMs: nowMs, peakBytes: room.usedBytes };
  return { hopefulMs, progressMs: last.progressMs, peakBytes: Math.max(last.peakBytes, room.usedBytes) };
}

/** Pending writes are overestimated, a new snapshot replaces the old one, and the log can be truncated. */
function canFreeFiles(facts: Facts): boolean {
  if (facts.room.quotaLeftBytes <= 0) return logStrainsQuota(facts);
  return facts.groups.some((one) => {
    const truncatedBytes = onlyLogLacksSpace(facts, one) ? facts.logBytes : 0;
    return one.snapshotBytes > 0 || one.proposedBytes + one.unflushedBytes + truncatedBytes > FREED_BYTES_MIN;
  });
}

/** Pages that a flush rewrites are counted only on a disk without any space, since it rarely rewrites all of them. */
function fitsFlush({ disk }: Facts, { spareBytes, unflushedBytes, rewrittenBytes }: GroupSpace): boolean {
  const overheadBytes = FLUSH_BYTES_MIN + (disk.freeBytes < FLUSH_BYTES_MIN ? rewrittenBytes : 0);
  return disk.freeBytes + spareBytes >= PAGE_FACTOR * unflushedBytes + overheadBytes;
}

function hasUsed({ usedBytes, marginBytes }: Room, part: number): boolean {
  return usedBytes >= part * (usedBytes + marginBytes);
}

function logStrainsQuota({ logBytes, room, limits }: Facts): boolean {
  return logBytes > Math.max(room.quotaLeftBytes, (limits.quotaBytes ?? 0) * LARGE_LOG_PART, FREED_BYTES_MIN);
}

function logStrainsDisk({ log }: Room): boolean {
  return log.freeBytes < 2 * log.reserveBytes;
}

/** Whether truncating the log would let the writes to this group continue. */
function onlyLogLacksSpace({ room, disk }: Facts, { group }: GroupSpace): boolean {
  const hasStateRoom = (room.groups.get(group)?.spareBytes ?? 0) > room.data.reserveBytes;
  return logStrainsDisk(room) && (hasStateRoom || disk.logDisk !== undefined);
}
