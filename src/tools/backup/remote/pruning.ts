// The remote is pruned by what its own records say, never by comparing it with the local directory. A generation that
// is missing locally may have been lost, or removed by --keep-size, and the remote has the only copy.
import { HOLD_MS } from "../../../core/kv/backup-holds.ts";
import { BackupDirectory } from "../format/backup-directory.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import { supersedes } from "../format/histories.ts";
import { type Generation, generationOf, indexOf, isUploaded, type Series } from "../format/series.ts";
import { claimName, committedBy, isClaim } from "../format/upload-markers.ts";
import { keepRuleOf, keptRecords, longestKeptMs, passedMs } from "../run/thinning.ts";
import { checkGeneration } from "./generation-check.ts";
import type { Uploading } from "./generation-upload.ts";
import { byGeneration } from "./remote.ts";
import { withRemoteDisk } from "./remote-backup.ts";

/** A generation, and how many of its records remain. */
type Cut = readonly [generation: string, count: number];

/**
 * Applies the retention policy of the local generation `newest`. If that is not on the remote yet, the job's last uploaded
 * generation stays, whatever its age. Unreadable generations always stay. Rejects if the one that stays is damaged.
 */
export async function prune(uploading: Uploading, newest: Generation): Promise<void> {
  const { remote, job } = uploading;
  const generations = byGeneration(await remote.list(undefined, job.signal));
  if (generations.size <= 1) return;
  const { all, unreadable, own } = await withRemoteDisk({ remote, generations, job }, async (disk) => {
    const directory = new BackupDirectory(remote.name, disk);
    const { series: all, unreadable } = directory;
    const own =
      all.find((series) => series.newest.name === newest.name) ??
      all.findLast((series) => isPredecessor(series.newest, newest, uploading.owner));
    if (own !== undefined)
      await checkGeneration(uploading, directory, own.newest, generations.get(own.newest.name));
    return { all, unreadable, own };
  });
  if (own?.first === undefined || own.last === undefined) return;
  const visible = new Set(all.flatMap((series) => series.generations.map(({ name }) => name)));
  const abandonedMs = Math.min(own.first.until_ms, own.last.until_ms - lifetimeMs(own.last));
  const abandoned = [...generations.keys()].filter(
    (name) => !visible.has(name) && generationOf(name).begunMs < abandonedMs,
  );
  const expired = all
    .filter((other) => hasExpired(other, own))
    .flatMap((other) => other.generations.filter(isUploaded).map(({ name }) => name));
  for (const cut of [
    ...ownCuts(own, newest, uploading),
    ...[...expired, ...abandoned].map((name): Cut => [name, 0]),
  ])
    if (!unreadable.has(cut[0])) await shorten(cut, [...(generations.get(cut[0])?.keys() ?? [])], uploading);
}

/** A job whose directory was lost numbers its generations from 1 again, so it does not inherit the old ones. */
function isPredecessor({ number, first, files }: Generation, next: Generation, owner: string): boolean {
  if (first === undefined || first.cluster_id !== next.first?.cluster_id) return false;
  return number < next.number && files.has(claimName(owner, first));
}

/** The job's own generations are thinned like local ones. What it still has locally stays, or it would be uploaded again. */
function ownCuts(
  { generations, newest: uploaded }: Series,
  newest: Generation,
  { owner, local }: Uploading,
): readonly Cut[] {
  const full = newest.first;
  if (full?.keep === undefined) return [];
  const older = generations
    .filter(({ name, first, files }) => name !== newest.name && first && files.has(claimName(owner, first)))
    .map((generation) => ({ ...generation, copy: generation.first }));
  const kept = keptRecords(older, full.keep, full);
  const localCounts = new Map(local.generations.map(({ name, count }) => [name, count]));
  return older
    .filter(({ name }) => name !== uploaded.name)
    .map(({ name }) => [name, Math.max(kept[name] ?? 0, localCounts.get(name) ?? 0)]);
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
  [generation, count]: Cut,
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
        step.map((file) => `${generation}/${file}`),
        job.signal,
      );
  if (count === 0) await remote.removeGeneration(generation, job.signal);
}
