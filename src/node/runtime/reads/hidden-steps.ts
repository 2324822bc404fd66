// Decides which revisions a read may see. While a large range delete is in progress, the store's latest revisions still
// have some of its keys (`core/kv/clearings.ts`). Every read is checked here first, and waits if it would return such a
// key. The read path and clients can therefore treat a range delete as atomic.

import { unreachable } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { isOneKey, keyAccess } from "../../../core/kv/access/key-access.ts";
import { isCovered, meetsClearing } from "../../../core/kv/clearings.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import type { State } from "../state/state.ts";
import { revisionAt } from "./time-reads.ts";
import type { ReadRequest } from "./waiting-reads.ts";

type Store = Pick<State, "machine" | "reader">;

/** Whether the read must wait for a range delete in progress. */
export function awaitsSteps(request: ReadRequest, store: Store, clock: Pick<Clock, "wallMs">): boolean {
  const { machine, reader } = store;
  if (machine.clearings.length === 0) return false;
  const revision = revisionShown(request, store, clock.wallMs());
  const begun = machine.clearings.filter((clearing) => clearing.revision <= revision);
  return keysShown(request).some((interval) => {
    if (!isOneKey(interval)) return meetsClearing(begun, interval);
    const head = reader.head(interval.start);
    return head !== undefined && isCovered(begun, interval.start, head);
  });
}

/** The latest revision visible in the result. */
function revisionShown(request: ReadRequest, store: Store, clockMs: number): number {
  if (request.atMs !== undefined) {
    const found = revisionAt(request.atMs, request, store, clockMs);
    return "code" in found ? 0 : found.revision;
  }
  if (request.kind === "history" && request.before > 0) return request.before - 1;
  return ("revision" in request ? request.revision : undefined) ?? store.machine.revision;
}

/** The keys that the result depends on. */
function keysShown(request: ReadRequest): readonly KeyInterval[] {
  switch (request.kind) {
    case "get":
    case "history":
      return [keyAccess("read", request.key)];
    case "range":
      return request.alsoCounts === undefined ? [request] : [request, request.alsoCounts];
    case "watch":
      // A new watch must not report the rest of an earlier delete. A time lookup returns only a revision.
      return request.atMs === undefined ? [request] : [];
    case "leases":
      return [{ start: EMPTY_BYTES, end: undefined }];
    // A shard move omits keys pending deletion, because a lost group never removes them.
    case "copy-page":
    case "floor":
    case "principals":
    case "audit":
    case "side-log":
    case "map":
      return [];
    default:
      return unreachable(request);
  }
}
