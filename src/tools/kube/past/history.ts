import { misuse } from "../../../client/arguments/misuse.ts";
import { hasCode, KvdError } from "../../../core/base/errors.ts";
import type { DirectoryBackup } from "../../history/backup.ts";
import { type Taker, type Window, writeOf } from "../../history/writes.ts";
import type { Cluster } from "./registry.ts";

/** A cluster's retained history and backup. */
export interface Past {
  /** The oldest retained revision, and the time of the first Kubernetes write since; 0 if that write was made in etcd. */
  readonly first: number;
  readonly firstMs: number;
  /** The backup, or why there is none. */
  readonly backup: DirectoryBackup | string;
}

export async function pastOf(cluster: Cluster, backup: Past["backup"], nowMs: number): Promise<Past> {
  const { client, root, signal } = cluster;
  const first = await revisionAfter(cluster, 0);
  const newest = first > 0 ? await client.revisions({ prefix: root, signal }) : undefined;
  // A page is empty if it scanned only non-matching keys, and may then end within its first revision.
  for (let from = first; typeof newest === "number" && from <= newest;) {
    const page = await client.changes({ prefix: root, from, signal }).catch(unlessCompacted);
    if (page === undefined) break;
    const [change] = page.changes;
    if (change !== undefined) return { first, firstMs: change.time?.getTime() ?? 0, backup };
    from = page.next;
  }
  return { first, firstMs: nowMs, backup };
}

/** Whether the history is complete from this time onward. */
function isInHistory({ first, firstMs }: Past, timeMs: number): boolean {
  return first <= 1 || timeMs >= firstMs;
}

/** Describes the time range covered by the history and backup. */
export function reachText(past: Past): string {
  const { first, firstMs, backup } = past;
  const time = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, "");
  if (firstMs === 0) return "the history has every change since the migration from etcd";
  const history = `the history reaches back to ${time(firstMs)}`;
  if (first <= 1) return `${history}, when the cluster was created`;
  if (typeof backup === "string") return `${history}, and ${backup}`;
  const start = `${history}, and the backup in ${backup.path}`;
  const earliestMs = Math.min(...backup.copiesMs);
  const earlier = earliestMs < backup.fromMs ? `, with gaps to ${time(earliestMs)}` : "";
  const span =
    backup.next >= first
      ? `to ${time(backup.fromMs)}`
      : `has only ${time(backup.fromMs)} to ${time(backup.untilMs)}`;
  return `${start} ${span}${earlier}`;
}

/** Pages through the writes in a window, oldest first: from the backup, then from the history. */
export async function visitWrites(cluster: Cluster, past: Past, window: Window, take: Taker): Promise<void> {
  const { client, root, signal, onProgress } = cluster;
  const { backup } = past;
  const newest = await client.revisions({ prefix: root, signal });
  if (typeof newest !== "number") throw misuse(`${root} is sharded, so its changes have no total order`);
  const last = Math.min(newest, window.last ?? newest);
  let first = 0;
  if (typeof backup !== "string" && !isInHistory(past, window.sinceMs)) {
    // The start of the history keeps advancing, so the backup is read to its end.
    await backup.visit(cluster, window, (writes) =>
      take(writes.filter(({ revision }) => revision <= (window.last ?? revision))),
    );
    if (backup.next <= newest + 1) first = backup.next;
  }
  first = Math.max(first, await revisionAfter(cluster, window.sinceMs - 1));
  for (let from = first, skip = 0; from <= last;) {
    onProgress((from - first) / (last + 1 - first), "reading the history");
    const page = await client.changes({ prefix: root, from, skip, previous: true, signal });
    const writes = page.changes.map(writeOf);
    await take(
      writes.filter(({ key, revision }) => revision >= first && revision <= last && window.wants(key)),
    );
    [from, skip] = [page.next, page.skip];
  }
}

/** The first revision after a time, falling back to the oldest retained one. 0 if the keys are sharded. */
async function revisionAfter({ client, root, signal }: Cluster, timeMs: number): Promise<number> {
  try {
    return (await client.revisionAt(new Date(Math.max(1, timeMs)), { prefix: root, signal })).revision + 1;
  } catch (error) {
    if (error instanceof KvdError && error.failure.oldest !== undefined) return error.failure.oldest;
    if (hasCode(error, "cross_shard")) return 0;
    throw error;
  }
}

export function unlessCompacted(error: unknown): undefined {
  if (hasCode(error, "compacted")) return undefined;
  throw error;
}
