import type { Reservation } from "../../../../core/admission/account.ts";
import type { Bounds } from "../../../../core/base/bounds.ts";
import { failure, hasCode, KvdError } from "../../../../core/base/errors.ts";
import type { Timers } from "../../../../core/base/seams.ts";
import { pauseBeforeRetry } from "../../../../core/calls/pause.ts";
import type { EtcdChange } from "../../../../core/wire/clients/etcd-page.ts";
import type { EtcdCall } from "../service.ts";
import { type Cursor, changeBytes, LAG_MS } from "./cursor.ts";
import type { Feed } from "./feed.ts";

/** Catch-up stops adding batches at this size. */
const CATCH_UP_BYTES = 16 * 2 ** 20;

/** Complete revisions that bring the cursor up to, but not including, `next`. */
export interface WatchBatch {
  readonly changes: readonly EtcdChange[];
  readonly next: number;
}

/** The next changes of a due cursor, up to revision `upTo`. Undefined if the feed no longer has them. */
export function recentBatch(
  cursor: Cursor,
  { recent }: Feed,
  upTo: number,
  { etcdBatchBytes }: Bounds,
): WatchBatch | undefined {
  if (cursor.next < recent.oldest) return undefined;
  const last = Math.min(upTo, cursor.last);
  const changes: EtcdChange[] = [];
  let bytes = 0;
  for (const change of recent.between(cursor.interval, cursor.next, last)) {
    if (etcdBatchBytes.isReachedBy(bytes) && change.revision !== changes.at(-1)?.revision)
      return { changes, next: change.revision };
    changes.push(change);
    bytes += changeBytes(change, cursor.scope.previous);
  }
  return { changes, next: last + 1 };
}

interface PastSource {
  readonly call: EtcdCall;
  readonly memory: Reservation;
  readonly timers: Timers;
  readonly revisionBytesMax: number;
}

/** Reads the next batch from the node's history, with the caller's permissions. Rejects with a KvdError. */
export async function pastBatch(
  cursor: Pick<Cursor, "scope" | "next">,
  upTo: number,
  source: PastSource,
): Promise<WatchBatch> {
  const { call, memory, timers, revisionBytesMax } = source;
  const { port, signal } = call;
  const { scope, next: from } = cursor;
  const changes: EtcdChange[] = [];
  let bytes = 0;
  for (let skip = 0; ;) {
    const page = await port
      .with({ signal, memory })
      .follow({ ...scope, from, skip, waits: false })
      .catch((error: unknown) => {
        // With its copies, a revision can exceed the limit of a response first.
        throw hasCode(error, "too_large") ? tooLarge(from, "the memory for one response") : error;
      });
    changes.push(...page.changes);
    if (page.next > from) {
      const next = Math.min(page.next, upTo + 1);
      return { changes: changes.filter(({ revision }) => revision < next), next };
    }
    for (const change of page.changes) bytes += changeBytes(change, scope.previous);
    if (bytes > revisionBytesMax) throw tooLarge(from, `${revisionBytesMax / 2 ** 20} MiB`);
    if (page.changes.length === 0) await pauseBeforeRetry(timers, LAG_MS, signal);
    skip = page.skip;
  }
}

/** Merges batches, because etcd sends large historical events in a single response. */
export async function catchUpBatch(
  { scope, next }: Cursor,
  upTo: number,
  source: PastSource,
): Promise<WatchBatch> {
  const changes: EtcdChange[] = [];
  let bytes = 0;
  for (let from = next; ;) {
    const batch = await pastBatch({ scope, next: from }, upTo, source);
    for (const change of batch.changes) {
      changes.push(change);
      bytes += changeBytes(change, scope.previous);
    }
    from = batch.next;
    const isFull =
      bytes >= CATCH_UP_BYTES || source.call.port.bounds.etcdCatchUpChanges.isReachedBy(changes.length);
    if (isFull || batch.changes.length === 0 || from > upTo) return { changes, next: from };
  }
}

/** Reported as a compaction, so that the client relists and watches from a later revision. */
function tooLarge(revision: number, limit: string): KvdError {
  const message = `the events of revision ${revision} exceed ${limit}; read the keys again`;
  return new KvdError({ ...failure("too_large", "not_applied", message), oldest: revision + 1 });
}
