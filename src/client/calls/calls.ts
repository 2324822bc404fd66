import type { Slot } from "../../core/base/ids.ts";
import type { ClusterTime } from "../../core/calls/cluster-time.ts";
import type { CallOptions } from "./call.ts";
import type { Directory } from "./directory.ts";
import type { QuorumReads } from "./quorum-reads.ts";

/**
 * The transport for all library operations, including the session state learned from responses. `Dispatcher` implements
 * it over UDP, and `gateway/port/library.ts` over the stream between the gateway process and its node.
 */
export interface Calls {
  readonly directory: Directory;
  readonly time: ClusterTime;
  /** The session token: the highest applied slot seen in any response. */
  readonly token: Slot;
  /** Empty before the first reply. */
  readonly clusterId: Uint8Array;
  /** Called when the client's cluster is replaced by a restored one. */
  readonly restoreListeners: Set<() => void>;
  readonly quorumReads?: QuorumReads;
  /** Calls either the `settle` or the `fail` callback, exactly once. */
  start(options: CallOptions): object;
  /** Cancels a call returned by `start`. `reason` is included in the error message. */
  abandon(call: object, reason: string): void;
  /** Records upstream queueing delay for `sender`, which may indicate overload. */
  noteWait(sender: string, waitedMs: number): void;
  close(): void;
}
