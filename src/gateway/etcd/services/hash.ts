import { createHash } from "node:crypto";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { HashKVResponse } from "../../../system/etcd-protocol/messages.generated.ts";
import { checkRevision, readable } from "./floor.ts";
import type { EtcdCall } from "./service.ts";
import { View } from "./view.ts";

/**
 * Hashes this member's keys at a revision, or at the current one if it is below 1. etcd also hashes the history, in its
 * own file layout, so it computes a different hash for the same keys.
 */
export async function hashKeys(wanted: number, call: EtcdCall): Promise<HashKVResponse> {
  // A lagging follower would appear to have diverged. It cannot catch up without a leader.
  const revisions = await readable(call, call.serializable.level === "stale" ? call.serializable : undefined);
  checkRevision(wanted, revisions);
  const revision = wanted > 0 ? wanted : revisions.revision;
  const view = new View(call, [{ start: EMPTY_BYTES, end: undefined, revision }]);
  const hash = createHash("sha256");
  for await (const { kvs } of view.scan(false)) {
    call.signal.throwIfAborted();
    hash.update(kvs);
  }
  return {
    header: call.header(revisions.revision),
    hash: hash.digest().readUInt32BE(),
    compactRevision: revisions.oldest || -1,
    hashRevision: revision,
  };
}
