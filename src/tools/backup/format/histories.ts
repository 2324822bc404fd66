// One series supersedes another if it reaches further in the same history, or if its cluster was restored after the
// other's last backup. This is a partial order: it leaves out unrelated clusters, related ones that ran at the same time,
// and a cluster that was recreated or rolled back. It uses only fields that released versions record, and only the first
// and last record of each generation, so that a remote backup can be ordered without downloading it.
import { CLUSTER_LATEST } from "../../../core/base/cluster-version.ts";
import { shareLineage } from "../../../core/base/lineage.ts";
import { SKEW_MS_MAX } from "../../../core/kv/history/revision-at.ts";
import { firstUnusedAt } from "../../../core/kv/operations/advance-revision.ts";
import { type BackupRecord, markOf } from "./backup-record.ts";
import { CLOCK_ERROR_MS } from "./cycle-times.ts";
import type { Series } from "./series.ts";

/** The series that no other one supersedes. If there are several, only the operator can choose. */
export function newestOf(all: readonly Series[]): readonly Series[] {
  const newest = all.filter((one) => !all.some((other) => other !== one && supersedes(other, one)));
  return newest.length > 0 ? newest : all;
}

/** The newest come last, and the others are sorted by time. */
export function oldestFirst(all: readonly Series[]): readonly Series[] {
  const newest = newestOf(all);
  const rank = (series: Series): number => Number(newest.includes(series));
  return all.toSorted(
    (left, right) => rank(left) - rank(right) || (left.last?.until_ms ?? 0) - (right.last?.until_ms ?? 0),
  );
}

export function supersedes(later: Series, earlier: Series): boolean {
  if (later.first === undefined || later.last === undefined) return false;
  if (earlier.last === undefined) return later.last.until_ms > earlier.newest.begunMs;
  if (!isSameHistory(later, earlier))
    return areRelated(later, earlier) && isRestoredAfter(later.first, earlier.last);
  const aheadMs = reachMs(later.last) - reachMs(earlier.last);
  return aheadMs === 0 ? later.newest.name > earlier.newest.name : aheadMs > 0;
}

/** Whether both have the same cluster, or clusters that descend from the same one. */
export function areRelated({ first: left }: Series, { first: right }: Series): boolean {
  if (left === undefined || right === undefined) return false;
  return shareLineage(Buffer.from(left.cluster_id, "hex"), Buffer.from(right.cluster_id, "hex"));
}

/** The id alone proves nothing, because a cluster keeps it when it is recreated or rolled back. */
export function isSameHistory(left: Series, right: Series): boolean {
  if (left === right) return true;
  return left.first?.cluster_id === right.first?.cluster_id && !rewinds(left, right) && !rewinds(right, left);
}

/** Whether a series has a mark that is later than the other's last one in cluster time, but earlier by another measure. */
function rewinds({ generations }: Series, other: Series): boolean {
  if (other.last === undefined) return true;
  const end = markOf(other.last);
  return generations
    .flatMap(({ first, last }) => (first && last ? [markOf(first), markOf(last)] : []))
    .filter(({ timeMs }) => timeMs > end.timeMs)
    .some(({ id, revision, wallMs }) => id <= end.id || revision < end.revision || wallMs < end.wallMs);
}

/** The cluster time up to which a record has every change. A full backup is complete only up to its mark. */
function reachMs(record: BackupRecord): number {
  return Math.min(record.cluster_time_ms, markOf(record).timeMs);
}

/**
 * A restored cluster takes its first revision from the clock, so revisions show when it was created, even if its backups
 * began later. If the clocks are demonstrably wrong, only cluster time is left, which continues from the restore point.
 */
function isRestoredAfter(first: BackupRecord, last: BackupRecord): boolean {
  const revisionAt = (wallMs: number): number => firstUnusedAt(wallMs, 0, CLUSTER_LATEST);
  if (first.revision <= last.revision || first.revision < revisionAt(0)) return false;
  const isLater = first.until_ms > last.until_ms;
  const isClockBehind = [first, last].some((one) => one.until_ms < one.cluster_time_ms - CLOCK_ERROR_MS);
  const wasClockAhead = !isLater && last.revision > revisionAt(first.until_ms + SKEW_MS_MAX);
  if (isClockBehind || wasClockAhead) return first.cluster_time_ms >= last.cluster_time_ms;
  return isLater && first.revision >= revisionAt(last.until_ms);
}
