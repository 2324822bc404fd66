// Successful uploads do not prove that a restore would work: another cluster may use the same path, or the files may be
// damaged or unreadable. So whenever the set of generations changes, and every few hours, a job compares its newest generation
// with the remote's, and takes the first steps of a restore.
import type { Obstacle } from "../../../core/kv/watched-backups.ts";
import { BackupDirectory } from "../format/backup-directory.ts";
import { isSameHistory, newestOf } from "../format/histories.ts";
import { type Generation, generationOf, type Series } from "../format/series.ts";
import { checkedName, SYNCED } from "../format/upload-markers.ts";
import { setAsideCommand, showSeries, unreadableRivals } from "../restore/history-choice.ts";
import { checkGeneration } from "./generation-check.ts";
import { GenerationUpload, type Uploading } from "./generation-upload.ts";
import { byGeneration, type Listing, RemoteRefusal } from "./remote.ts";
import { withRemoteDisk } from "./remote-backup.ts";

const PERIOD_MS = 6 * 3_600_000;

export interface RestoreProblem {
  readonly obstacle: Obstacle;
  readonly message: string;
}

/** What would stop a restore of this job's history. `listing` has its newest generation before this upload. Rejects in an outage. */
export async function checkRestore(
  uploading: Uploading,
  newest: Generation,
  listing: Listing,
): Promise<RestoreProblem | undefined> {
  const { remote, job } = uploading;
  const nowMs = newest.last?.until_ms ?? newest.begunMs;
  const markerOf = (names: readonly string[]) => checkedName(names, Math.floor(nowMs / PERIOD_MS));
  try {
    const names = await remote.generations(job.signal);
    if (listing.has(markerOf(names))) return undefined;
    await new GenerationUpload(uploading, newest).repair(listing);
    const generations = byGeneration(await remote.list(undefined, job.signal));
    const { directory, problem } = await withRemoteDisk({ remote, generations, job }, async (disk) => {
      const directory = new BackupDirectory(remote.name, disk).byHistory();
      const problem = problemIn(directory, newest.name, uploading);
      const latest = directory.series.at(-1)?.newest;
      if (problem === undefined && latest?.first !== undefined)
        await checkGeneration(uploading, directory, latest, generations.get(latest.name));
      return { directory, problem };
    });
    // An unfinished upload may yet turn out to be another cluster's.
    const isPending = (name: string) =>
      !directory.generations.some((one) => one.name === name) &&
      generationOf(name).begunMs > nowMs - PERIOD_MS;
    if (problem === undefined && !names.some(isPending))
      await remote.touch(`${newest.name}/${markerOf(names)}`, job.signal);
    return problem;
  } catch (error) {
    if (error instanceof RemoteRefusal) return { obstacle: "unreadable", message: error.message };
    throw error;
  }
}

function problemIn(
  directory: BackupDirectory,
  generation: string,
  { remote, job }: Uploading,
): RestoreProblem | undefined {
  const { series, unreadable } = directory;
  const own = series.find(({ generations }) => generations.some(({ name }) => name === generation));
  const [blocked] = unreadableRivals(directory);
  if (blocked !== undefined || own === undefined) {
    const name = blocked ?? generation;
    return {
      obstacle: "unreadable",
      message: `${name}: ${unreadable.get(name)?.message ?? "its files are missing"}`,
    };
  }
  const isForeign = (other: Series) => !isSameHistory(own, other);
  const rival = newestOf(series).find(isForeign);
  if (rival !== undefined) {
    const message =
      `it also has another history (${showSeries(rival)}); give each cluster its own path, ` +
      `and set each unwanted generation aside (see kvadm backup ls): ${setAsideCommand(directory)}`;
    return { obstacle: "conflict", message };
  }
  // Only the operator can tell a drill from a real recovery.
  const replaced = series.findLast((other) => other.first !== undefined && isForeign(other));
  if (replaced !== undefined && !own.generations.some(({ files }) => files.has(SYNCED)))
    job.onNote(
      `restores from '${remote.name}' now use this cluster instead of its predecessor (${showSeries(replaced)}); ` +
        `if this is a drill, stop this job, and set ${generation} aside: ${setAsideCommand(directory)}`,
    );
  return undefined;
}
