import { present } from "../../base/assert.ts";
import { EXIT_CODES } from "../../base/exit-codes.ts";
import type { Job } from "../../base/job.ts";
import { ProgramError } from "../../base/program-error.ts";
import { BackupDamage, type BackupDirectory, type Folder, orDamage } from "../format/backup-directory.ts";
import type { BackupRecord } from "../format/backup-record.ts";

/** The files that make up the state of one moment. */
export interface RestorePlan {
  readonly full: BackupRecord;
  /** In order. They may begin before the end of the full copy, and go on beyond the moment. They lack the principals. */
  readonly changes: readonly BackupRecord[];
  /** Undefined: all changes count. */
  readonly atMs: number | undefined;
  /** The last that the backup knows of the cluster. */
  readonly newest: BackupRecord;
}

/** A stretch of time in which the backup has every moment. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

/**
 * Chooses the files for a moment, by default for the last one. A damaged full copy is replaced by an earlier one, if
 * the changes in between are there. Rejects with BackupDamage, or if the backup lacks the moment.
 */
export async function planRestore(
  directory: BackupDirectory,
  atMs: number | undefined,
  { signal, onNote }: Job,
): Promise<RestorePlan> {
  let damage: BackupDamage | undefined;
  for (const folder of directory.folders.toReversed()) {
    if (atMs !== undefined && folder.begunMs > atMs) continue;
    const full = directory.record(folder.name, 0);
    if (atMs !== undefined && full.until_ms > atMs) continue;
    const changes = changesAfter(directory, full, atMs);
    if (changes === undefined) break;
    try {
      await directory.check(full, signal);
    } catch (error) {
      if (!(error instanceof BackupDamage)) throw error;
      damage ??= error;
      continue;
    }
    if (damage !== undefined)
      onNote(`'${damage.file}' ${damage.flaw}, so an earlier full copy takes its place`);
    const newest = directory.newestRecord(({ file, flaw }) => onNote(`'${file}' ${flaw}, but is not needed`));
    return { full, changes, atMs, newest: present(newest, "the full copy has a record") };
  }
  throw damage ?? uncovered(directory, present(atMs, "the newest full copy reaches the last moment"));
}

/** The moment that a plan restores. */
export function momentMsOf({ full, changes, atMs }: Omit<RestorePlan, "newest">): number {
  return atMs ?? (changes.at(-1) ?? full).until_ms;
}

/** The moments that the backup has, oldest first, judged by the first and the last record of each folder. */
export function spansOf(directory: BackupDirectory): readonly Span[] {
  const spans: Span[] = [];
  let before: BackupRecord | undefined;
  for (const folder of directory.folders) {
    const ends = endsOf(directory, folder);
    if (ends instanceof BackupDamage) continue;
    const { full, last } = ends;
    const joined = before?.to === full.from && last.index > 0 ? spans.pop() : undefined;
    spans.push({ fromMs: joined?.fromMs ?? full.until_ms, untilMs: last.until_ms });
    before = last;
  }
  return spans;
}

/** The first and the last record of a folder. */
export function endsOf(
  directory: BackupDirectory,
  { name, count }: Folder,
): { readonly full: BackupRecord; readonly last: BackupRecord } | BackupDamage {
  return orDamage(() => ({ full: directory.record(name, 0), last: directory.record(name, count - 1) }));
}

export function showSpan({ fromMs, untilMs }: Span): string {
  const [from, until] = [fromMs, untilMs].map((ms) => new Date(ms).toISOString());
  return fromMs === untilMs ? `${from}` : `${from} to ${until}`;
}

/** Undefined if the changes end, or have a gap, before the moment. */
function changesAfter(
  directory: BackupDirectory,
  full: BackupRecord,
  atMs: number | undefined,
): readonly BackupRecord[] | undefined {
  const changes: BackupRecord[] = [];
  const isReached = (): boolean => atMs !== undefined && (changes.at(-1) ?? full).until_ms >= atMs;
  const { folders } = directory;
  for (const { name, count } of folders.slice(folders.findIndex(({ name }) => name === full.folder))) {
    for (let index = 0; index < count && !isReached(); index++) {
      const record = directory.record(name, index);
      if (record.from !== (changes.at(-1) ?? full).to) {
        if (index === 0) return undefined;
        throw brokenChain(directory, record);
      }
      // A day has some 30,000 records, and each may list 1,000 principals.
      if (index > 0) changes.push({ ...record, principals: [] });
    }
  }
  return atMs === undefined || isReached() ? changes : undefined;
}

export function brokenChain(directory: BackupDirectory, record: BackupRecord): BackupDamage {
  return new BackupDamage(directory.pathOf(record), "does not continue the file before it");
}

function uncovered(directory: BackupDirectory, atMs: number): ProgramError {
  const spans = spansOf(directory);
  const nearest = [spans.findLast(({ fromMs }) => fromMs <= atMs), spans.find(({ fromMs }) => fromMs > atMs)];
  const offer = nearest.flatMap((span) => (span === undefined ? [] : [showSpan(span)])).join(", and ");
  const message = `the backup lacks ${new Date(atMs).toISOString()}; the nearest that it has is ${offer}: name such a moment, or leave out --at for the last one`;
  return new ProgramError(message, { exitCode: EXIT_CODES.refused, code: "not_covered" });
}
