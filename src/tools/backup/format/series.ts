// Each job numbers its generations from 1, so numbers order only the generations of one job: a series. An off-site copy
// may hold several. A full backup lists the generations that its job had, and these lists tell the series apart.
import { type BackupRecord, continues, markOf } from "./backup-record.ts";
import { committedCount, isClaim } from "./upload-markers.ts";

const GENERATION = /^(\d{6,})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
const FILE = /^(\d{8})\.(json|snap|changes)(?:\.age)?$/;

/** A full backup is consistent only together with its first change file. */
export const COPY_RECORDS = 2;

/** The first and the last readable record, if there is any. */
interface Ends {
  readonly first: BackupRecord | undefined;
  readonly last: BackupRecord | undefined;
}

/** A full backup and the changes that follow it. */
export interface Generation extends Ends {
  readonly name: string;
  readonly number: number;
  /** When its full backup began, rounded down to a second. */
  readonly begunMs: number;
  /** The expected number of records. */
  readonly count: number;
  /** The names of its files; none if the generation is missing. */
  readonly files: ReadonlySet<string>;
}

/** The generations that one job wrote. */
export interface Series extends Ends {
  /** Oldest first. They include missing generations that the newest full backup lists, except those in `removed`. */
  readonly generations: readonly Generation[];
  readonly newest: Generation;
  /** The oldest generations, if deleted. Operators delete them to free space; later ones do not depend on them. */
  readonly removed: readonly string[];
}

export function isGenerationName(name: string): boolean {
  return GENERATION.test(name);
}

/** The index of a record or of its file, or -1 for any other file. */
export function indexOf(file: string): number {
  return Number(FILE.exec(file)?.[1] ?? -1);
}

/** Whether kvd uploaded this generation. It may have been downloaded since. */
export function isUploaded({ files }: Generation): boolean {
  return [...files].some(isClaim);
}

/** Reads only the first and the last record, because a week may have 200,000. `read` returns undefined for a damaged one. */
export function generationOf(
  name: string,
  files: readonly string[] = [],
  read: (index: number) => BackupRecord | undefined = () => undefined,
): Generation {
  const indexes = files
    .filter((file) => FILE.exec(file)?.[2] === "json")
    .map((file) => Number.parseInt(file, 10))
    .sort((left, right) => left - right);
  const firstOf = (order: readonly number[]) =>
    order.reduce<BackupRecord | undefined>((found, index) => found ?? read(index), undefined);
  return {
    name,
    number: Number.parseInt(name, 10),
    begunMs: Date.parse(name.replace(GENERATION, "$2-$3-$4T$5:$6:$7Z")),
    count: Math.max((indexes.at(-1) ?? 0) + 1, committedCount(files)),
    files: new Set(files),
    first: firstOf(indexes),
    last: firstOf(indexes.toReversed()),
  };
}

/** Assigns each generation to exactly one series. */
export function seriesOf(generations: readonly Generation[]): readonly Series[] {
  const groups: [newest: Generation, ...older: Generation[]][] = [];
  for (const generation of generations.toSorted(byNumber).reverse()) {
    const group = groups.find((later) => precedes(generation, later));
    if (group === undefined) groups.push([generation]);
    else group.push(generation);
  }
  const present = new Set(generations.map(({ name }) => name));
  return groups.map(([newest, ...older]) => completed(newest, older, present));
}

/** Splits a series wherever its job went on to back up a cluster that was recreated or rolled back. Oldest first. */
export function splitAtRewinds({ generations, removed }: Series): readonly Series[] {
  const parts: Series[] = [];
  for (const generation of generations) {
    const { first, last } = generation;
    const end = parts.at(-1)?.last;
    const part = first && end && isRewound(end, first) ? undefined : parts.pop();
    parts.push({
      generations: [...(part?.generations ?? []), generation],
      newest: generation,
      removed: part?.removed ?? (parts.length === 0 ? removed : []),
      first: part?.first ?? first,
      last: last ?? part?.last,
    });
  }
  return parts;
}

/** After a gap, a backup sets a new mark. In the same history, that follows every earlier one. */
function isRewound(before: BackupRecord, next: BackupRecord): boolean {
  if (before.side === undefined || next.side === undefined || continues(before, next)) return false;
  const [end, start] = [markOf(before), markOf(next)];
  return start.id <= end.id || start.revision < end.revision;
}

/** Whether the job that wrote `later`, which is sorted newest first, wrote this generation before them. */
function precedes({ name, number, count, first, last }: Generation, later: readonly Generation[]): boolean {
  const next = later.at(-1);
  if (next === undefined || next.number === number) return false;
  if (first && later.some((one) => one.first && one.first.cluster_id !== first.cluster_id)) return false;
  const full = next.first;
  // If the list is lost, the number is the only evidence.
  if (full?.earlier === undefined) return true;
  // After a directory was copied, another job may have continued this generation.
  const outlasts = last && last.until_ms > full.until_ms && last.cluster_time_ms > full.cluster_time_ms;
  const listed = full.earlier[name];
  if (listed === undefined) return false;
  // Jobs that start in the same second use the same name, so the count alone proves nothing.
  const isNamesake = last && isUploaded(next) && full.after_gap !== true && !continues(last, full);
  return !(outlasts && (count > listed || isNamesake));
}

/** Adds the generations and records that should exist. */
function completed(found: Generation, older: readonly Generation[], present: ReadonlySet<string>): Series {
  // The list describes the local directory. A remote gets older generations later, and has its own retention.
  const earlier = (isUploaded(found) ? undefined : found.first?.earlier) ?? {};
  const newest = { ...found, count: Math.max(found.count, provenCount(found.files)) };
  const missing = Object.keys(earlier)
    .filter((name) => isGenerationName(name) && !present.has(name))
    .map((name) => generationOf(name));
  const all = [...older, ...missing]
    .sort(byNumber)
    .map((generation) => ({
      ...generation,
      count: Math.max(generation.count, earlier[generation.name] ?? 0),
    }))
    .concat(newest);
  const start = all.findIndex(({ name }) => present.has(name));
  return {
    generations: all.slice(start),
    newest,
    removed: all.slice(0, start).map(({ name }) => name),
    first: all.find(({ first }) => first)?.first,
    last: all.findLast(({ last }) => last)?.last,
  };
}

/**
 * In the newest generation a change file proves that its record was written, unless that record is still unfinished.
 * Elsewhere it may be left over from interrupted pruning.
 */
function provenCount(files: ReadonlySet<string>): number {
  const unfinished = [...files].filter((name) => name.endsWith(".part"));
  let count = 0;
  for (const name of files) {
    const stem = FILE.exec(name)?.[1];
    if (stem !== undefined && !unfinished.some((part) => part.startsWith(`${stem}.json.`)))
      count = Math.max(count, Number(stem) + 1);
  }
  return count;
}

function byNumber(left: Generation, right: Generation): number {
  return left.number - right.number || left.begunMs - right.begunMs;
}
