import type { Folder } from "../format/backup-directory.ts";

const DAY_MS = 24 * 3_600_000;
/** 1970 began on a Thursday, and weeks begin on Monday. */
const WEEK_OFFSET_MS = 3 * DAY_MS;

/** What a backup keeps. Days and weeks are those of UTC, and count only if they have a full copy. */
export interface KeepRule {
  /** Every moment that is at most this old. */
  readonly ms: number;
  /** The first full copy of each of the last so many days, and weeks. */
  readonly days: number;
  readonly weeks: number;
}

const DEFAULT_KEEP: KeepRule = { ms: 3 * DAY_MS, days: 7, weeks: 4 };

/** A full copy is exact only together with its first file of changes. */
const COPY_RECORDS = 2;

/** The directory's rule, with the parts that a run names. */
export function keepRuleOf(stored: KeepRule | undefined, named: Partial<KeepRule>): KeepRule {
  return { ...(stored ?? DEFAULT_KEEP), ...named };
}

/**
 * Decides how many records each folder keeps once a new full copy has begun at `nowMs`: all, or COPY_RECORDS.
 * Folders that are to go are left out.
 */
export function keptRecords(
  folders: readonly Pick<Folder, "name" | "begunMs" | "count">[],
  rule: KeepRule,
  nowMs: number,
): Record<string, number> {
  const firstOfEach = (periodMs: number, periods: number): readonly string[] => {
    const periodOf = (ms: number): number => Math.floor((ms + WEEK_OFFSET_MS) / periodMs);
    const firsts = folders.filter(
      ({ begunMs }, at) => periodOf(begunMs) !== periodOf(folders[at - 1]?.begunMs ?? 0),
    );
    return firsts.slice(Math.max(0, firsts.length - periods)).map(({ name }) => name);
  };
  const copies = new Set([...firstOfEach(DAY_MS, rule.days), ...firstOfEach(7 * DAY_MS, rule.weeks)]);
  const kept: Record<string, number> = {};
  for (const [at, { name, count }] of folders.entries()) {
    // A folder's moments end where the next one begins.
    if ((folders[at + 1]?.begunMs ?? nowMs) > nowMs - rule.ms) kept[name] = count;
    else if (copies.has(name)) kept[name] = Math.min(count, COPY_RECORDS);
  }
  return kept;
}
