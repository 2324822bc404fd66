// A restore applies a prefix of each group's log. The files alone are no such prefix: a watch reads the key ranges of a
// group separately, and the side log is copied after the keys, so each of them ends at another revision.
//
// The cut has a floor and a ceiling, which are positions and depend on no clock. Between them, a change is included if its
// timestamp is at most the restore point. That also selects a prefix, because a group's timestamps never decrease. A backup
// replaces the timestamps of a clock that is ahead, which destroys their order, but such changes are below the floor or
// above the ceiling whenever the restore point reaches their new timestamps.
import type { WatchPosition } from "../../../client/watches/watch-position.ts";
import { type BackupRecord, markOf } from "../format/backup-record.ts";
import type { Block } from "../format/change-file.ts";
import { isAhead } from "../format/cycle-times.ts";
import { isBefore, marksOf, type Place, placeOf, rootRevisionOf } from "../format/positions.ts";
import type { RestorePlan } from "./restore-plan.ts";

type Plan = Omit<RestorePlan, "newest">;

/** Returns what is restored of a block, given the index of its file among the plan's changes. */
export function cutOf(plan: Plan): (block: Block, index: number) => Block {
  const { full, changes, atMs = Number.POSITIVE_INFINITY } = plan;
  const floorIndex = floorIndexOf(plan, atMs);
  const record = changes[floorIndex];
  // The root group's changes must keep up with its side log. Format 1 has none, and its revision may be another group's.
  const floor = record && endOf(record, record.side && markOf(record).revision + 1);
  const ceiling = endOf(changes.at(-1) ?? full);
  const includes = (place: Place, timeMs: number, below: WatchPosition | undefined): boolean =>
    isBefore(place, ceiling) && (timeMs <= atMs || (below !== undefined && isBefore(place, below)));
  return (block, index) => {
    if (index < floorIndex) return block;
    // Side log entries share the revision of the change before them, so one in a later file may seem to be below the floor.
    const sideFloor = index === floorIndex ? floor : undefined;
    return {
      changes: block.changes.filter((change) => includes(change, change.timeMs, floor)),
      side: block.side.filter((entry) => includes(placeOf(entry), entry.wallMs, sideFloor)),
    };
  };
}

/** The last file that is restored whatever its timestamps, or -1. */
function floorIndexOf({ full, changes }: Plan, atMs: number): number {
  return changes.findLastIndex((record, index) => {
    // The snapshot cannot be cut, and only the first file is known to reach its end.
    if (index === 0 && (full.clock_ahead ?? [full, record].some(isAhead))) return true;
    const wasAhead = [changes[index - 1] ?? full, record].some(isAhead);
    if (index === changes.length - 1) return wasAhead && record.until_ms <= atMs;
    // A file has no change from after the next record. It is dated after the restore point if the clock was then set back.
    return wasAhead || index < changes.length - 2 || record.until_ms > atMs;
  });
}

/** A position up to which a record has every change. Releases up to 0.12.0 did not record which shards share a group. */
function endOf({ cut, to }: BackupRecord, rootRevision?: number): WatchPosition {
  const marks = marksOf(cut ?? to);
  const from = rootRevision ?? rootRevisionOf(marks);
  return marks.map((mark) => (mark.scope === undefined ? { ...mark, from } : mark));
}
