import { present } from "../../../core/base/assert.ts";
import type { Job } from "../../../core/base/job.ts";
import { hinted, ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { BackupDirectory } from "../format/backup-directory.ts";
import { continues } from "../format/backup-record.ts";
import { isSameHistory, newestOf } from "../format/histories.ts";
import type { Series } from "../format/series.ts";

/** Defaults to the latest restore point of the newest history. */
export interface Selection {
  readonly atMs?: number | undefined;
  /** A generation. It selects the series, the clock, and the default restore point. */
  readonly folder?: string | undefined;
  /** The running cluster that will receive the keys, in hex. No other cluster can have replaced it. */
  readonly clusterId?: string | undefined;
}

/** The series to restore from. Warns if there are other histories, and throws if the choice is ambiguous. */
export function chooseSeries(
  directory: BackupDirectory,
  { atMs, folder, clusterId }: Selection,
  onNote: Job["onNote"],
): Series {
  const { path, series: all } = directory;
  if (folder !== undefined) return seriesWith(directory, folder);
  const running = all.filter(({ first }) => first !== undefined && first.cluster_id === clusterId);
  const newest = [...new Set([...newestOf(all), ...newestOf(running)])];
  const covering = atMs === undefined ? undefined : seriesAt(directory, atMs);
  // A time settles an ambiguity, unless another history merely has a gap there, or a running cluster would get foreign keys.
  const isSettled =
    covering !== undefined &&
    (clusterId === undefined || running.includes(covering)) &&
    all.every((one) => isSameHistory(covering, one) || !mayHaveRun(one, atMs ?? 0));
  const fallback = isSettled ? covering : onlyOne(path, newest);
  const chosen = covering ?? fallback;
  if (!all.every((other) => isSameHistory(chosen, other)))
    onNote(`'${path}' has several histories (see kvadm backup ls); using ${showSeries(chosen)}`);
  return chosen;
}

/** Whether a series has the changes around this time, unless its files are damaged. */
export function covers({ folders }: Series, atMs: number): boolean {
  return folders.some(({ first, last }, at) => {
    if (first === undefined || last === undefined) return false;
    const before = folders[at - 1]?.last;
    return (before && continues(before, first) ? before : first).until_ms <= atMs && atMs <= last.until_ms;
  });
}

function mayHaveRun({ first, last }: Series, atMs: number): boolean {
  return (first?.until_ms ?? atMs) <= atMs && atMs <= (last?.until_ms ?? atMs);
}

export function showSeries({ newest, first, last }: Series): string {
  if (first === undefined || last === undefined) return `${newest.name}: no readable record`;
  const [from, until] = [first, last].map(({ until_ms }) => new Date(until_ms).toISOString());
  return `${newest.name}: cluster ${first.cluster_id.slice(0, 16)}, ${from} to ${until}, revision ${last.revision}`;
}

function seriesWith({ path, series }: BackupDirectory, folder: string): Series {
  const found = series.find(({ folders }) => folders.some(({ name }) => name === folder));
  if (found !== undefined) return found;
  throw usageError(`'${path}' has no generation '${folder}'; list generations with kvadm backup ls`);
}

function seriesAt({ path, series }: BackupDirectory, atMs: number): Series | undefined {
  const histories = series
    .filter((one) => covers(one, atMs))
    .filter((one, at, all) => !all.slice(at + 1).some((later) => isSameHistory(one, later)));
  return histories.length === 0 ? undefined : onlyOne(path, histories);
}

function onlyOne(path: string, choices: readonly Series[]): Series {
  if (choices.length <= 1) return present(choices[0], "a backup has a generation");
  const message = [
    `'${path}' has the backups of unrelated clusters, or of histories that diverged:`,
    ...choices.map((series) => `  ${showSeries(series)}`),
    "move the unwanted generations to another directory (see kvadm backup ls), or specify one of these",
  ].join("\n");
  const details = { folders: choices.map(({ newest }) => newest.name) };
  throw hinted(
    "folder",
    new ProgramError(message, { reason: "refused", code: "ambiguous_history", details }),
  );
}
