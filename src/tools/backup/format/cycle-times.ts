// How backups treat time. Changes and restore points are dated by the cluster's wall clock, which may be wrong. A clock
// counts as wrong only if that was observed:
//
// - A leader noted a jump in the audit trail, or a timestamp was impossible by the job's monotonic clock. The job records
//   the affected times (run/clocks.ts), and a restore refuses them.
// - The clock was set back between two records. A new generation then begins, and times may repeat (restore/eras.ts).
//
// Cluster time never jumps, so it measures retention and TTLs. But it stops during an outage, so a wall clock that gains on
// it is no evidence of an error.
import type { TimeSpan } from "../../../core/kv/audit/clock-uncertainty.ts";
import { type BackupRecord, markOf } from "./backup-record.ts";

/** The maximum skew between two correct clocks. */
export const CLOCK_ERROR_MS = 5_000;
/** Well below the skew at which timestamps are replaced, because two marks are not set at the same time. */
const GROUP_SKEW_MS_MAX = 2_000;

type Clocks = Pick<BackupRecord, "until_ms" | "cluster_time_ms">;

/** Times within one backup cycle. Releases up to 0.9.0 also recorded outages, for which `isSure` is false. */
interface BackupClockUncertainty extends TimeSpan {
  readonly isSure: boolean;
}

const SURE = "the cluster's clock was wrong";

/** Whether the cluster did not run at some of the times between two records: it was down, or its clock skipped them. */
export function skipsTime(before: Clocks, record: Clocks): boolean {
  const ranMs = record.cluster_time_ms - before.cluster_time_ms;
  return record.until_ms - before.until_ms > ranMs + CLOCK_ERROR_MS;
}

export function isSetBack(before: Pick<Clocks, "until_ms">, clockMs: number): boolean {
  return before.until_ms - clockMs > CLOCK_ERROR_MS;
}

/** Whether change timestamps differed from the cluster's clock when this backup cycle ended. */
export function isMistimed(record: BackupRecord): boolean {
  const { wallMs } = markOf(record);
  // Releases up to 0.9.0 lack the field. A mark is set before a full backup, but after an incremental one.
  return (
    record.mistimed ??
    (record.index === 0 ? wallMs > record.until_ms + CLOCK_ERROR_MS : wallMs < record.until_ms)
  );
}

/** Whether some group's timestamps were ahead of the record's clock. They then do not show what preceded its time. */
export function isAhead(record: BackupRecord): boolean {
  if (record.clock_ahead !== undefined) return record.clock_ahead;
  // Releases up to 0.12.0 lack the field. They set the root group's mark after those of the other groups.
  const limitMs = markOf(record).wallMs + GROUP_SKEW_MS_MAX;
  const isGroupAhead =
    record.group_logs === undefined
      ? record.index > 0 && typeof record.to === "string"
      : Object.values(record.group_logs.at).some(
          (to) => markOf({ ...record, side: { from: to, to } }).wallMs > limitMs,
        );
  return isGroupAhead || isMistimed(record) || uncertaintyIn(record)?.untilMs === record.until_ms;
}

/** The fields of a change file's record. 0.13.0, to which a cluster may be downgraded, reads the times from `reason`. */
export function uncertaintyFields({ fromMs, untilMs }: TimeSpan): Pick<BackupRecord, "uncertain" | "reason"> {
  const reason = `${SURE}: ${new Date(fromMs).toISOString()} to ${new Date(untilMs).toISOString()}`;
  return { uncertain: { from_ms: fromMs, until_ms: untilMs }, reason };
}

export function uncertaintyIn({
  index,
  uncertain,
  reason = "",
}: BackupRecord): BackupClockUncertainty | undefined {
  if (uncertain !== undefined)
    return { isSure: true, fromMs: uncertain.from_ms, untilMs: uncertain.until_ms };
  // Releases up to 0.13.0 lack the field.
  const [, cause, from = "", until = ""] = /^(.*): (\S+) to (\S+)$/.exec(reason) ?? [];
  if (index === 0 || cause === undefined) return undefined;
  return { isSure: cause === SURE, fromMs: Date.parse(from), untilMs: Date.parse(until) };
}
