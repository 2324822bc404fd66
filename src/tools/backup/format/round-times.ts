// Each record stores two cluster clocks: the wall clock, which may jump, and cluster time, which never jumps but stops
// while the cluster is down. Their difference is constant between cycles unless there was a jump or an outage.
import type { TimeSpan } from "../../../core/kv/audit/clock-uncertainty.ts";
import type { BackupRecord } from "./backup-record.ts";

/** The maximum skew between two correct clocks. */
export const CLOCK_ERROR_MS = 5_000;

type Clocks = Pick<BackupRecord, "until_ms" | "cluster_time_ms">;

/** Times within one backup cycle. Unless `isSure`, they are uncertain only if the clock turns out to have been wrong. */
export interface BackupClockUncertainty extends TimeSpan {
  readonly isSure: boolean;
}

const SURE = "the cluster's clock was wrong";
const UNSURE = "the cluster was down, or its clock was wrong";

/** Wall clock drift relative to cluster time. */
export function leapMs(before: Clocks, record: Clocks): number {
  return record.until_ms - before.until_ms - (record.cluster_time_ms - before.cluster_time_ms);
}

export function isSetBack(before: Pick<Clocks, "until_ms">, clockMs: number): boolean {
  return before.until_ms - clockMs > CLOCK_ERROR_MS;
}

/** The change timestamp and cluster time at the mark that ended a backup cycle. */
export function markOf({ side }: Pick<BackupRecord, "side">): Clocks | undefined {
  const [, , until_ms, cluster_time_ms] = side?.to.split(":").map(Number) ?? [];
  return until_ms === undefined || cluster_time_ms === undefined ? undefined : { until_ms, cluster_time_ms };
}

/** Whether change timestamps differed from the cluster's clock when this backup cycle ended. */
export function isMistimed(record: Clocks & Pick<BackupRecord, "side" | "index">): boolean {
  const mark = markOf(record) ?? record;
  // A full backup has the mark of an earlier backup cycle. Any other mark follows its record, unless the leader's clock is behind.
  return (
    Math.abs(leapMs(mark, record)) > CLOCK_ERROR_MS || (record.index > 0 && mark.until_ms < record.until_ms)
  );
}

/** The `reason` of a change file. Earlier releases ignore it. */
export function uncertaintyText({ isSure, fromMs, untilMs }: BackupClockUncertainty): string {
  return `${isSure ? SURE : UNSURE}: ${new Date(fromMs).toISOString()} to ${new Date(untilMs).toISOString()}`;
}

export function uncertaintyIn({ index, reason = "" }: BackupRecord): BackupClockUncertainty | undefined {
  const [, cause, from = "", until = ""] = /^(.*): (\S+) to (\S+)$/.exec(reason) ?? [];
  if (index === 0 || cause === undefined) return undefined;
  return { isSure: cause === SURE, fromMs: Date.parse(from), untilMs: Date.parse(until) };
}
