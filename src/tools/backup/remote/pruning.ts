// The remote is pruned by what its own records say, never by comparing it with the local directory. A generation that
// is missing locally may have been lost, or removed by --keep-size, and the remote has the only copy.
import { HOLD_MS } from "../../../core/kv/backup-holds.ts";
import { BackupDirectory } from "../format/backup-directory.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import { areRelated, supersedes } from "../format/histories.ts";
import { folderOf, indexOf, isUploaded, type Series } from "../format/series.ts";
import { claimName, committedBy, isClaim } from "../format/upload-markers.ts";
import { keepRuleOf, keptRecords, longestKeptMs, passedMs } from "../run/thinning.ts";
import type { Uploading } from "./generation-upload.ts";
import { byFolder } from "./remote.ts";
import { withRemoteDisk } from "./remote-backup.ts";

/** A generation, and how many of its records remain. */
type Cut = readonly [folder: string, count: number];

/** Applies the retention policy of the generation `newest`, which must be committed. */
export async function prune(uploading: Uploading, newest: string): Promise<void> {
  const { remote, job } = uploading;
  const folders = byFolder(await remote.list(undefined, job.signal));
  if (folders.size <= 1) return;
  const all = await withRemoteDisk(
    { remote, folders, job },
    async (disk) => new BackupDirectory(remote.name, disk).series,
  );
  const own = all.find((series) => series.newest.name === newest);
  if (own?.first === undefined || own.last === undefined) return;
  if (all.some((other) => other.first !== undefined && !areRelated(own, other)))
    job.onNote(
      `'${remote.name}' also has the backup of an unrelated cluster, so a restore must choose between them; give each cluster its own path`,
    );
  const visible = new Set(all.flatMap((series) => series.folders.map(({ name }) => name)));
  const abandonedMs = Math.min(own.first.until_ms, own.last.until_ms - lifetimeMs(own.last));
  const abandoned = [...folders.keys()].filter(
    (name) => !visible.has(name) && folderOf(name, [], () => undefined).begunMs < abandonedMs,
  );
  const expired = all
    .filter((other) => hasExpired(other, own))
    .flatMap((other) => other.folders.filter(isUploaded).map(({ name }) => name));
  for (const cut of [...ownCuts(own, uploading), ...[...expired, ...abandoned].map((name): Cut => [name, 0])])
    await shorten(cut, [...(folders.get(cut[0])?.keys() ?? [])], uploading);
}

/** The job's own generations are thinned like local ones. What it still has locally stays, or it would be uploaded again. */
function ownCuts({ folders, newest: { first: full } }: Series, { owner, local }: Uploading): readonly Cut[] {
  if (full?.keep === undefined) return [];
  const older = folders
    .slice(0, -1)
    .filter(({ first, files }) => first && files.has(claimName(owner, first)))
    .map((folder) => ({ ...folder, copy: folder.first }));
  const kept = keptRecords(older, full.keep, full);
  const localCounts = new Map(local.folders.map(({ name, count }) => [name, count]));
  return older.map(({ name }) => [name, Math.max(kept[name] ?? 0, localCounts.get(name) ?? 0)]);
}

/**
 * Whether the generations of a lost directory or a discontinued job may go. Both policies must have expired all of them, and
 * the pruning job must already offer a whole recovery window in their place.
 */
export function hasExpired(other: Series, own: Series): boolean {
  const { first, last } = own;
  if (other.last === undefined || first === undefined || last?.keep === undefined) return false;
  return (
    supersedes(own, other) &&
    passedMs(first, last) >= last.keep.ms &&
    passedMs(other.last, last) > Math.max(lifetimeMs(other.last), lifetimeMs(last))
  );
}

/** However short the retention is, a job may still be running until the cluster gives up on it. */
function lifetimeMs({ keep }: BackupRecord): number {
  return Math.max(HOLD_MS, longestKeptMs(keepRuleOf(keep, {})));
}

/** Reverses the steps of an upload, so readers take an interrupted removal for an interrupted upload. */
async function shorten(
  [folder, count]: Cut,
  files: readonly string[],
  { remote, job }: Uploading,
): Promise<void> {
  const commits = files.filter((file) => committedBy(file) > count);
  const content = files.filter((file) =>
    count > 0 ? indexOf(file) >= count : !isClaim(file) && committedBy(file) === 0,
  );
  for (const step of [commits, content, count > 0 ? [] : files.filter(isClaim)])
    if (step.length > 0)
      await remote.remove(
        step.map((file) => `${folder}/${file}`),
        job.signal,
      );
  if (count === 0) await remote.removeFolder(folder, job.signal);
}
