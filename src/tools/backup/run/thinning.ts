import { BackupDamage, type BackupDirectory, orDamage } from "../format/backup-directory.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import { COPY_RECORDS, type Generation } from "../format/series.ts";

const DAY_MS = 24 * 3_600_000;
/** 1970 began on a Thursday, and weeks begin on Monday. */
const WEEK_OFFSET_MS = 3 * DAY_MS;

/** The retention policy. Days and weeks are in UTC, and count only if they have a full backup. */
export interface KeepRule {
  /** The window for point-in-time recovery. */
  readonly ms: number;
  /** The first full backup of each of the last N days and weeks. */
  readonly days: number;
  readonly weeks: number;
}

const DEFAULT_KEEP: KeepRule = { ms: 3 * DAY_MS, days: 7, weeks: 4 };

/** The directory's retention policy, with the run's overrides applied. */
export function keepRuleOf(stored: KeepRule | undefined, named: Partial<KeepRule>): KeepRule {
  return { ...(stored ?? DEFAULT_KEEP), ...named };
}

/** The age beyond which a policy keeps nothing, given a full backup every day. */
export function longestKeptMs({ ms, days, weeks }: KeepRule): number {
  return Math.max(ms, days * DAY_MS, weeks * 7 * DAY_MS);
}

type Copy = Pick<BackupRecord, "until_ms" | "cluster_time_ms" | "revision">;

/** A generation, and the record of its full backup unless that is damaged. */
export type DatedGeneration = Pick<Generation, "name" | "begunMs" | "count"> & {
  readonly copy: Copy | undefined;
};

export function withCopies(
  directory: BackupDirectory,
  generations: readonly Generation[],
): readonly DatedGeneration[] {
  return generations.map((generation) => {
    const copy = orDamage(() => directory.record(generation.name, 0));
    return { ...generation, copy: copy instanceof BackupDamage ? undefined : copy };
  });
}

/**
 * Decides how many records each generation keeps once there is a new full backup: all, or COPY_RECORDS. Generations to be
 * deleted are omitted.
 */
export function keptRecords(
  generations: readonly DatedGeneration[],
  rule: KeepRule,
  newest: Copy,
): Record<string, number> {
  const agesMs = agesOf(generations, newest);
  const firstOfEach = (periodMs: number, periods: number): readonly string[] => {
    const periodOf = (ms: number): number => Math.floor((ms + WEEK_OFFSET_MS) / periodMs);
    const firsts = generations.flatMap(({ name, begunMs }, at) =>
      periodOf(begunMs) === periodOf(generations[at - 1]?.begunMs ?? 0)
        ? []
        : { name, ageMs: agesMs[at] ?? 0 },
    );
    // Each clock jump starts a spurious period, which must not evict a real one.
    return firsts
      .filter(({ ageMs }, at) => at >= firsts.length - periods || ageMs < (periods - 1) * periodMs)
      .map(({ name }) => name);
  };
  const copies = new Set([...firstOfEach(DAY_MS, rule.days), ...firstOfEach(7 * DAY_MS, rule.weeks)]);
  const kept: Record<string, number> = {};
  for (const [at, { name, count }] of generations.entries()) {
    // A generation's restore window ends where the next one begins.
    if ((agesMs[at + 1] ?? 0) < rule.ms) kept[name] = count;
    else if (copies.has(name)) kept[name] = Math.min(count, COPY_RECORDS);
  }
  return kept;
}

/** The minimum age of each full backup. One with a damaged record is given the age of the next. */
function agesOf(generations: readonly DatedGeneration[], newest: Copy): readonly number[] {
  let [ageMs, later] = [0, newest];
  return generations
    .toReversed()
    .map(({ copy = later }) => {
      ageMs += passedMs(copy, later);
      later = copy;
      return ageMs;
    })
    .reverse();
}

/** Cluster time never jumps, so a wrong clock cannot age a backup. It only stops while the cluster is down. */
export function passedMs(earlier: Copy, later: Copy): number {
  // A recreated cluster initializes its cluster time from the wall clock.
  if (later.revision < earlier.revision) return 0;
  const [wallMs, clusterMs] = [
    later.until_ms - earlier.until_ms,
    later.cluster_time_ms - earlier.cluster_time_ms,
  ];
  // Cluster time runs slightly fast while catching up after an outage.
  return Math.max(0, wallMs > 0 ? Math.min(wallMs, clusterMs) : clusterMs);
}
