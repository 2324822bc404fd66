import type { PageQueries } from "../../../core/wire/port-codec.ts";
import type { Consistency } from "../../../core/wire/request-messages.ts";
import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import type { EtcdCall } from "./service.ts";

/** The inclusive range of revisions that etcd clients can read. */
export interface Readable {
  /** The higher of the Compact floor and kvd's own compaction revision. */
  readonly oldest: number;
  readonly revision: number;
}

/** Not cached, because another listener may have handled a Compact request. */
export async function readable(call: EtcdCall, consistency?: Consistency, pages?: PageQueries) {
  const answer = await call.port.read({ kind: "floor", consistency }, pages);
  return { ...answer, oldest: Math.max(answer.floor, answer.compacted) };
}

/** Throws unless a caller may read at `wanted`. A number below 1 means the current revision. */
export function checkRevision(wanted: number, { oldest, revision }: Readable): void {
  if (wanted > revision) throw etcdError("futureRevision");
  if (wanted > 0 && wanted < oldest) throw etcdError("compacted");
}
