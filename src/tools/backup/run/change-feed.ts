import type { Client } from "../../../client/client.ts";
import type { KeyChange } from "../../../client/replies.ts";
import { formatCursor, offsetOf } from "../../../client/watches/watch-cursor.ts";
import { pointOfChange } from "../../../client/watches/watch-poll.ts";
import {
  type Mark,
  nextRevisionOf,
  placedMarks,
  type WatchPosition,
} from "../../../client/watches/watch-position.ts";
import { compareBytes, equalBytes } from "../../../core/base/bytes.ts";
import { hasCode, isStillDeleting } from "../../../core/base/errors.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import type { Job } from "../../../core/base/job.ts";
import type { Position } from "../format/backup-record.ts";
import { encodeBlock, type SavedChange } from "../format/change-file.ts";
import { marksOf, type Place } from "../format/positions.ts";

const BLOCK_BYTES = 256 * 1024;
/** Approximate per-change overhead in a block, excluding the key and value. */
const CHANGE_BYTES = 50;
/**
 * A cursor is expensive to create. So once a group is past its target, the position is only checked after this many changes,
 * or this share of those copied, whichever is less. The share lets a cycle end promptly when writes are infrequent.
 */
const CHECK_GAP = { changes: 1000, share: 0.05 };

/** The cluster cannot supply all changes since a position. The message gives the reason. */
export class HistoryGap extends Error {
  override readonly name = "HistoryGap";
}

/** The source and destination of a backup cycle's changes. */
export interface Feed {
  readonly client: Client;
  readonly job: Job;
  readonly write: (block: Uint8Array) => Promise<void>;
  /** Returns the timestamp to store with a change. */
  readonly corrected: (timeMs: number, place: Place) => number;
}

/** Resolves once no new change can be assigned this timestamp. Returns false if the history begins later. */
export async function passTime(client: Client, wallMs: number, signal: AbortSignal): Promise<boolean> {
  try {
    await client.revisions({ at: new Date(wallMs), signal });
  } catch (error) {
    if (hasCode(error, "compacted")) return false;
    // A cluster whose clocks are wrong refuses a read at a time, and the backup continues anyway.
    if (!hasCode(error, "bad_request")) throw error;
  }
  return true;
}

/** A position after every change acknowledged so far. Waits for any large range delete to finish. */
export async function presentPosition(client: Client, signal: AbortSignal): Promise<Position> {
  for (;;) {
    await using watch = client.watch({ signal });
    try {
      const revision = await watch.started;
      return positionOf(watch.cursor) ?? revision;
    } catch (error) {
      if (!isStillDeleting(error)) throw error;
    }
  }
}

/**
 * The present position, and a `cut` at or before it that has one revision for each group. Both follow every change
 * acknowledged so far.
 */
export async function presentCut(
  client: Client,
  signal: AbortSignal,
): Promise<{ readonly target: Position; readonly cut: Position }> {
  for (;;) {
    const { map } = await client.shards.view({ signal });
    const target = await presentPosition(client, signal);
    if (typeof target === "number") return { target, cut: target };
    // A shard that moved meanwhile may have a revision of either group.
    if ((await client.shards.view({ signal })).map.epoch !== map.epoch) continue;
    const lanes = placedMarks(map, marksOf(target));
    const lowest = new Map<GroupId, number>();
    for (const { group, from } of lanes) lowest.set(group, Math.min(from, lowest.get(group) ?? from));
    const marks = lanes.map((lane) => ({ ...lane, from: lowest.get(lane.group) ?? lane.from }));
    return { target, cut: formatCursor({ marks }) };
  }
}

/** The highest revision before a position, in any group. */
export function revisionBefore(position: Position): number {
  return Math.max(...marksOf(position).map(({ from }) => from)) - 1;
}

/** Whether the position has reached the target for every key. Revisions stay monotonic across shard moves. */
export function hasReached(position: Position, target: Position): boolean {
  return areMarksPast(marksOf(position), marksOf(target));
}

export function areMarksPast(marks: WatchPosition, wanted: WatchPosition): boolean {
  return marks.every((mark) => wanted.every((one) => mark.from >= one.from || !overlap(mark, one)));
}

/**
 * Writes changes in blocks from one position to at least another, and returns the end position. Rejects with
 * HistoryGap, or with a KvdError if the cluster is unavailable.
 */
export async function copyChanges(
  from: Position,
  target: Position,
  { client, job: { signal, onProgress }, write, corrected }: Feed,
): Promise<{ readonly to: Position; readonly count: number }> {
  if (hasReached(from, target)) return { to: from, count: 0 };
  const start = typeof from === "number" ? { from } : { cursor: from };
  const watch = client.watch({ ...start, progress: true, signal, onOutage: rethrow });
  const wanted = marksOf(target);
  let block: SavedChange[] = [];
  let [bytes, count] = [0, 0];
  let nextCheck = 0;
  try {
    for await (const event of watch) {
      if (event.kind !== "progress") {
        const change = savedChange(event, corrected);
        block.push(change);
        count++;
        bytes += CHANGE_BYTES + change.key.length + (change.put?.value.length ?? 0);
        if (bytes >= BLOCK_BYTES) {
          await write(encodeBlock({ changes: block, side: [] }));
          [block, bytes] = [[], 0];
          onProgress(undefined, `${count} changes copied`);
        }
        const beyond = event.endsRevision ? event.revision + 1 - nextRevisionOf(wanted, event.key) : -1;
        // The target's last revision may have no change, so changes beyond it must be checked too.
        if (beyond < 0 || (beyond > 0 && count < nextCheck)) continue;
        nextCheck = count + Math.min(CHECK_GAP.changes, count * CHECK_GAP.share);
      }
      const to = positionOf(watch.cursor) ?? event.revision + 1;
      if (!hasReached(to, target)) continue;
      if (block.length > 0) await write(encodeBlock({ changes: block, side: [] }));
      return { to, count };
    }
  } catch (error) {
    if (!hasCode(error, "compacted")) throw error;
    throw new HistoryGap("the cluster's history no longer has the changes since the last backup", {
      cause: error,
    });
  }
  throw signal.reason;
}

function savedChange(change: KeyChange, corrected: Feed["corrected"]): SavedChange {
  const { key, author } = change;
  const { revision, time } = pointOfChange(change);
  if (time === undefined) throw new HistoryGap("the history has changes without timestamps");
  const timeMs = corrected(time.getTime(), { key, revision });
  const put = change.kind === "delete" ? undefined : { ...change.record, timeLeftMs: change.timeLeftMs };
  return { key, revision, timeMs, author, put };
}

function overlap(left: Mark, right: Mark): boolean {
  const beginsBelowEnd = (one: Mark, { end }: Mark): boolean => !end || compareBytes(one.start, end) < 0;
  if (!beginsBelowEnd(left, right) || !beginsBelowEnd(right, left)) return false;
  if (!left.scope || !right.scope || !equalBytes(left.scope.prefix, right.scope.prefix)) return true;
  return (left.scope.shards & right.scope.shards) !== 0n;
}

/** A backup stores a cursor only where a revision is not enough. */
function positionOf(cursor: string | undefined): Position | undefined {
  return cursor && (offsetOf(cursor)?.from ?? cursor);
}

function rethrow(error: Error): never {
  throw error;
}
