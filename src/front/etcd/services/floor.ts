import type { ReadLevel } from "../../../client/options.ts";
import { type EtcdError, etcdError } from "../../../system/etcd-protocol/errors.ts";
import type { DoorCall } from "./service.ts";

/** The revisions that a caller of the door may read, both included. */
export interface Readable {
  /** The floor that Compact has set, or the end of kvd's own compaction if that is higher. */
  readonly oldest: number;
  readonly revision: number;
}

/** Asks the store each time, because a Compact may have come through another door. */
export async function readable(call: DoorCall, consistency: ReadLevel = "linearizable"): Promise<Readable> {
  const { floor, compacted, revision } = await call.client.floor({ ...call.options, consistency });
  return { oldest: Math.max(floor, compacted), revision };
}

/** Why a read at `wanted` is refused. A number below 1 means the current revision. */
export function revisionError(wanted: number, { oldest, revision }: Readable): EtcdError | undefined {
  if (wanted > revision) return etcdError("futureRevision");
  return wanted > 0 && wanted < oldest ? etcdError("compacted") : undefined;
}
