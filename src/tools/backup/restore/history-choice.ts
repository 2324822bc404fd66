import { present } from "../../../core/base/assert.ts";
import type { Job } from "../../../core/base/job.ts";
import { hinted, ProgramError, usageError } from "../../../core/base/program-error.ts";
import { printable } from "../../../system/text/key-text.ts";
import type { BackupDirectory } from "../format/backup-directory.ts";
import { continues } from "../format/backup-record.ts";
import { isSameHistory, newestOf } from "../format/histories.ts";
import { type Generation, generationOf, type Series } from "../format/series.ts";

/** How long an unreadable generation is assumed to have lasted at most. By default, a job starts one every day. */
const GENERATION_MS_MAX = 7 * 24 * 3_600_000;

/** Defaults to the latest restore point of the newest history. */
export interface Selection {
  readonly atMs?: number | undefined;
  /** A generation. It selects the series, the clock, and the default restore point. */
  readonly generation?: string | undefined;
  /** The running cluster that will receive the keys, in hex. No other cluster can have replaced it. */
  readonly clusterId?: string | undefined;
}

/** The series to restore from. Warns if there are other histories, and throws if the choice is ambiguous. */
export function chooseSeries(
  directory: BackupDirectory,
  { atMs, generation, clusterId }: Selection,
  onNote: Job["onNote"],
): Series {
  const { path, series: all } = directory;
  if (generation !== undefined) return seriesWith(directory, generation);
  const running = all.filter(({ first }) => first !== undefined && first.cluster_id === clusterId);
  const newest = [...new Set([...newestOf(all), ...newestOf(running)])];
  const covering = atMs === undefined ? undefined : seriesAt(directory, atMs);
  // A time settles an ambiguity, unless another history merely has a gap there, or a running cluster would get foreign keys.
  const isSettled =
    covering !== undefined &&
    (clusterId === undefined || running.includes(covering)) &&
    all.every((one) => isSameHistory(covering, one) || !mayHaveRun(one, atMs ?? 0));
  const fallback = isSettled ? covering : onlyOne(directory, newest);
  const chosen = covering ?? fallback;
  const rivals = unreadableRivals(directory, chosen);
  if (rivals.length > 0)
    throw ambiguous(
      [chosen],
      [
        `'${path}' may have a newer backup in ${rivals.join(", ")}, which cannot be read. The readable choice is:`,
        `  ${showSeries(chosen)}`,
        "make the others readable, or specify this generation",
      ],
    );
  if (!all.every((other) => isSameHistory(chosen, other)))
    onNote(`'${path}' has several histories (see kvadm backup ls); using ${showSeries(chosen)}`);
  return chosen;
}

/** The unreadable generations outside a series that may be newer than it, because no readable one is known to follow them. */
export function unreadableRivals(
  { unreadable, generations, series }: BackupDirectory,
  chosen?: Series,
): readonly string[] {
  const isFollowed = (name: string) => generations.some(({ first }) => first?.earlier?.[name] !== undefined);
  const newest = (chosen ?? series.at(-1))?.newest;
  return [...unreadable.keys()].filter(
    (name) => name !== chosen?.newest.name && !isFollowed(name) && !isLongBefore(name, newest),
  );
}

/** No record lists an expired generation or a lost cluster's, so only its name dates it. */
function isLongBefore(name: string, newest: Generation | undefined): boolean {
  const { number, begunMs } = generationOf(name);
  // The next generation looks old if the clock was set back.
  if (newest?.first === undefined || number === newest.number + 1) return false;
  return begunMs + GENERATION_MS_MAX < Math.min(newest.begunMs, newest.first.cluster_time_ms);
}

/** The command that hides a generation from restores without deleting it. */
export function setAsideCommand({ path, isRemote }: BackupDirectory): string {
  const root = `'${path.replaceAll("'", "'\\''")}'${isRemote && path.endsWith(":") ? "" : "/"}`;
  const paths = `${root}GENERATION ${root}aside-GENERATION`;
  return isRemote ? `rclone move --s3-no-check-bucket ${paths}` : `mv ${paths}`;
}

/** Whether a series has the changes around this time, unless its files are damaged. */
export function covers({ generations }: Series, atMs: number): boolean {
  return generations.some(({ first, last }, at) => {
    if (first === undefined || last === undefined) return false;
    const before = generations[at - 1]?.last;
    return (before && continues(before, first) ? before : first).until_ms <= atMs && atMs <= last.until_ms;
  });
}

function mayHaveRun({ first, last }: Series, atMs: number): boolean {
  return (first?.until_ms ?? atMs) <= atMs && atMs <= (last?.until_ms ?? atMs);
}

export function showSeries({ newest, first, last }: Series): string {
  if (first === undefined || last === undefined) return `${newest.name}: no readable record`;
  const [from, until] = [first, last].map(({ until_ms }) => new Date(until_ms).toISOString());
  const writer = newest.first?.job === undefined ? "" : `, written by ${printable(newest.first.job)}`;
  return `${newest.name}: cluster ${first.cluster_id.slice(0, 16)}, ${from} to ${until}, revision ${last.revision}${writer}`;
}

function seriesWith({ path, series, unreadable }: BackupDirectory, generation: string): Series {
  const found = series.find(({ generations }) => generations.some(({ name }) => name === generation));
  if (found !== undefined) return found;
  throw (
    unreadable.get(generation) ??
    usageError(`'${path}' has no generation '${generation}'; list generations with kvadm backup ls`)
  );
}

function seriesAt(directory: BackupDirectory, atMs: number): Series | undefined {
  const histories = directory.series
    .filter((one) => covers(one, atMs))
    .filter((one, at, all) => !all.slice(at + 1).some((later) => isSameHistory(one, later)));
  return histories.length === 0 ? undefined : onlyOne(directory, histories);
}

function onlyOne(directory: BackupDirectory, choices: readonly Series[]): Series {
  if (choices.length <= 1) return present(choices[0], "a backup has a generation");
  throw ambiguous(choices, [
    `'${directory.path}' has the backups of unrelated clusters, or of histories that diverged:`,
    ...choices.map((series) => `  ${showSeries(series)}`),
    "a restored test cluster has a higher revision than production, so compare the times and hosts",
    `set each unwanted generation aside (see kvadm backup ls): ${setAsideCommand(directory)}`,
    "or specify one of these",
  ]);
}

function ambiguous(choices: readonly Series[], lines: readonly string[]): Error {
  const details = { folders: choices.map(({ newest }) => newest.name) };
  return hinted(
    "generation",
    new ProgramError(lines.join("\n"), { reason: "refused", code: "ambiguous_history", details }),
  );
}
