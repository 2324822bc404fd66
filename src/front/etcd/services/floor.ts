import type { PageQueries } from "../../../core/wire/port-codec.ts";
import type { Consistency } from "../../../core/wire/request-messages.ts";
import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import type { EtcdCall } from "./service.ts";

/** The revisions that a caller of the listener may read, inclusive. */
export interface Readable {
  /** The floor that Compact has set, or the end of kvd's own compaction if that is higher. */
  readonly oldest: number;
  readonly revision: number;
}

/** Asks the store each time, because a Compact may have come through another listener. */
export async function readable(call: EtcdCall, consistency?: Consistency, pages?: PageQueries) {
  const answer = await call.port.read({ kind: "floor", consistency }, pages);
  return { ...answer, oldest: Math.max(answer.floor, answer.compacted) };
}

/** Throws unless a caller may read at `wanted`. A number below 1 means the current revision. */
export function checkRevision(wanted: number, { oldest, revision }: Readable): void {
  if (wanted > revision) throw etcdError("futureRevision");
  if (wanted > 0 && wanted < oldest) throw etcdError("compacted");
}
