import { createHash } from "node:crypto";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { encode } from "../../../system/etcd-protocol/codec.ts";
import { keyValueOf } from "../../../system/etcd-protocol/key-value.ts";
import type { HashKVResponse } from "../../../system/etcd-protocol/messages.generated.ts";
import { readable, revisionError } from "./floor.ts";
import type { DoorCall } from "./service.ts";
import { View } from "./view.ts";

/**
 * Hashes this member's copy of all keys at a revision, or below 1 at the current one. etcd also hashes the history, in the
 * layout of its own file, so its hash of the same keys is another.
 */
export async function hashKeys(wanted: number, call: DoorCall): Promise<HashKVResponse> {
  // A follower may not know of the last write yet, and would seem to differ. Without a leader it cannot find out.
  const revisions = await readable(call, call.serializable === "stale" ? "stale" : "linearizable");
  const refusal = revisionError(wanted, revisions);
  if (refusal !== undefined) throw refusal;
  const revision = wanted > 0 ? wanted : revisions.revision;
  const view = new View(call, [{ start: EMPTY_BYTES, end: undefined, revision }], "stale");
  const hash = createHash("sha256");
  for await (const items of view.pages(Number.POSITIVE_INFINITY, false)) {
    call.signal.throwIfAborted();
    const kvs = items.map(({ key, record }) => keyValueOf(key, record));
    // Without the frame's prefix, the bytes do not depend on where a page ends.
    hash.update(encode("RangeResponse", { kvs }));
  }
  return {
    header: call.header(revisions.revision),
    hash: hash.digest().readUInt32BE(),
    compactRevision: revisions.oldest || -1,
    hashRevision: revision,
  };
}
