import { present } from "../../../core/base/assert.ts";
import type { Job } from "../../../core/base/job.ts";
import { hinted, ProgramError } from "../../../core/base/program-error.ts";
import { asDamage, BackupDamage, type BackupDirectory, orDamage } from "../format/backup-directory.ts";
import { type BackupRecord, continues } from "../format/backup-record.ts";
import { areRelated, newestOf } from "../format/histories.ts";
import type { Generation, Series } from "../format/series.ts";
import { contentsOf, showSpan } from "./contents.ts";
import { eraOf } from "./eras.ts";
import { chooseSeries, type Selection } from "./history-choice.ts";

// A restore builds the state at a point in time from the newest intact full backup before it, and the change files that
// follow that copy. This module selects them by their records, which must be contiguous. replayed-state.ts then applies
// the changes up to the restore point in a temporary directory, and returns the result as a snapshot. Each change
// contains the key's full record, so replaying changes that overlap the full backup is safe. A restore never changes
// the backup.

/** The files that make up the state at a restore point. */
export interface RestorePlan {
  readonly full: BackupRecord;
  /** In order. They may begin before the end of the full backup, and extend past the restore point. They lack the principals. */
  readonly changes: readonly BackupRecord[];
  /** If undefined, all changes are applied. */
  readonly atMs: number | undefined;
  /** The backup's most recent information about the cluster. */
  readonly newest: NewestRecord;
}

interface NewestRecord extends BackupRecord {
  /** A later record is damaged, so this one may list principals that were revoked. */
  readonly laterDamage?: BackupDamage | undefined;
}

/** The restore target. */
interface Target {
  readonly atMs: number | undefined;
  /** Later ones are not needed. */
  readonly generations: readonly Generation[];
  /** The first generation of the restore point's era. Lower-numbered ones precede it, regardless of their timestamps. */
  readonly timedFrom: number;
}

/**
 * Chooses the files for a point in time. Falls back to an earlier full backup if one is corrupt and the intervening
 * changes exist. Rejects with BackupDamage, or if the backup does not cover the time, or the time or history is ambiguous.
 */
export async function planRestore(whole: BackupDirectory, wanted: Selection, job: Job): Promise<RestorePlan> {
  const { atMs, generation: named } = wanted;
  const series = chooseSeries(whole, wanted, job.onNote);
  const directory = whole.only(series);
  const { generations } = directory;
  const era = eraOf(directory, wanted, job.onNote);
  const last = era?.generations.at(-1) ?? generations.find(({ name }) => name === named);
  const target = {
    atMs,
    generations: last === undefined ? generations : generations.slice(0, generations.indexOf(last) + 1),
    timedFrom: era?.generations[0]?.number ?? 0,
  };
  let damage: BackupDamage | undefined;
  for (const generation of target.generations.toReversed()) {
    const isTimed = atMs !== undefined && generation.number >= target.timedFrom;
    const full = orDamage(() => directory.record(generation.name, 0));
    if (full instanceof BackupDamage) {
      if (!isTimed || generation.begunMs <= atMs) damage ??= full;
      continue;
    }
    if (isTimed && full.until_ms > atMs) continue;
    await directory.prefetch([full]);
    const changes = await changesFor(directory, full, target, job);
    // Without an era, the search only determines whether the restore point is in a damaged part.
    if (changes === undefined || (atMs !== undefined && era === undefined)) break;
    await directory.prefetch(changes);
    const flaw = await directory.check(full, job.signal).catch(asDamage);
    if (flaw instanceof BackupDamage) {
      damage ??= flaw;
      continue;
    }
    if (damage !== undefined)
      job.onNote(`'${damage.file}' ${damage.flaw}, so an earlier full backup is used instead`);
    return { ...planOf(directory, { full, changes, atMs }, job), newest: newestFor(whole, series, job) };
  }
  const searched = named === undefined ? whole : directory;
  throw damage ?? uncovered(searched, present(atMs, "the newest full backup reaches the last point in time"));
}

function planOf(
  directory: BackupDirectory,
  { full, changes, atMs }: Omit<RestorePlan, "newest">,
  { onNote }: Job,
): Omit<RestorePlan, "newest"> {
  const last = changes.at(-1);
  if (last === undefined)
    onNote(
      `no changes follow the full backup ${full.folder}, so writes made while it was taken may be missing`,
    );
  if (atMs === undefined && full.after_gap === true && full.folder !== directory.generations[0]?.name)
    onNote(
      `the latest restore point follows a gap, because ${full.reason}; kvadm backup ls shows earlier ones`,
      "earlier",
    );
  // A file can include changes later than its timestamp. In format 1 these may have been acknowledged before the run.
  const lastMs = last !== undefined && last.format > 1 ? last.until_ms : undefined;
  return { full, changes, atMs: atMs ?? lastMs };
}

/** Clients may have seen the revisions of any related cluster, and the newest one knows which keys were revoked. */
function newestFor(directory: BackupDirectory, series: Series, { onNote }: Job): NewestRecord {
  const related = directory.series.filter((other) => other === series || areRelated(other, series));
  const [newest, rival] = newestOf(related);
  let laterDamage: BackupDamage | undefined;
  const record = directory.only(rival === undefined ? newest : series).newestRecord((damage) => {
    onNote(`'${damage.file}' ${damage.flaw}, but the restored keys do not depend on it`);
    laterDamage = damage;
  });
  const revision = Math.max(...related.map(({ last }) => last?.revision ?? 0));
  return { ...present(record, "the full backup has a record"), revision, laterDamage };
}

/** The point in time that a plan restores. */
export function restorePointMsOf({ full, changes, atMs }: Omit<RestorePlan, "newest">): number {
  return atMs ?? (changes.at(-1) ?? full).until_ms;
}

/** Like `changesUpTo`. At the time of the full backup itself, it skips missing or damaged changes so that the restore still works. */
async function changesFor(
  directory: BackupDirectory,
  full: BackupRecord,
  target: Target,
  { signal }: Job,
): Promise<readonly BackupRecord[] | undefined> {
  if (target.atMs !== full.until_ms) return changesUpTo(directory, full, target);
  try {
    const changes = changesUpTo(directory, full, target) ?? [];
    for (const record of changes) await directory.check(record, signal);
    return changes;
  } catch (error) {
    if (error instanceof BackupDamage) return [];
    throw error;
  }
}

/**
 * Undefined if the changes end, or have a gap, before the restore point. Even a restore to the time of the full backup
 * needs the first file, which has what was written while the backup was taken.
 */
function changesUpTo(
  directory: BackupDirectory,
  full: BackupRecord,
  { atMs, generations, timedFrom }: Target,
): readonly BackupRecord[] | undefined {
  const changes: BackupRecord[] = [];
  for (const { name, number, count } of generations.slice(
    generations.findIndex(({ name }) => name === full.folder),
  )) {
    for (let index = name === full.folder ? 1 : 0; index < count; index++) {
      const record = directory.record(name, index);
      if (!continues(changes.at(-1) ?? full, record)) {
        if (index === 0) return undefined;
        throw directory.brokenChain(record);
      }
      if (index === 0) continue;
      // A day has some 30,000 records, and each may list 1,000 principals.
      changes.push({ ...record, principals: [] });
      if (atMs !== undefined && number >= timedFrom && record.until_ms >= atMs) return changes;
    }
  }
  return atMs === undefined ? changes : undefined;
}

function uncovered(directory: BackupDirectory, atMs: number): Error {
  const { spans } = contentsOf(directory);
  const nearest = [
    spans.filter(({ fromMs }) => fromMs <= atMs).sort((left, right) => right.untilMs - left.untilMs)[0],
    spans.filter(({ fromMs }) => fromMs > atMs).sort((left, right) => left.fromMs - right.fromMs)[0],
  ];
  const offer = nearest.flatMap((span) => (span === undefined ? [] : [showSpan(span)])).join(", and ");
  const message = `the backup lacks ${new Date(atMs).toISOString()}; the nearest available is ${offer}: choose a time that the backup covers`;
  return hinted("last", new ProgramError(message, { reason: "refused", code: "not_covered" }));
}
