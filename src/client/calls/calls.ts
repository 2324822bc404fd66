import type { Slot } from "../../core/base/ids.ts";
import type { ClusterTime } from "../../core/calls/cluster-time.ts";
import type { CallOptions } from "./call.ts";
import type { Directory } from "./directory.ts";
import type { QuorumReads } from "./quorum-reads.ts";

/**
 * The transport for all library operations, including the session state learned from responses. `Dispatcher` implements
 * it over UDP, and `front/port/library.ts` over the stream between the gateway process and its node.
 */
export interface Calls {
  readonly directory: Directory;
  readonly time: ClusterTime;
  /** The session's token: the highest applied slot in any answer. */
  readonly token: Slot;
  /** Empty before the first reply. */
  readonly clusterId: Uint8Array;
  /** Each is called when a restored cluster has replaced the one that this client has used. */
  readonly restoreListeners: Set<() => void>;
  readonly quorumReads?: QuorumReads;
  /** Calls `settle` or `fail` of the options, exactly once. */
  start(options: CallOptions): object;
  /** Cancels a call returned by `start`. `reason` is included in the error message. */
  abandon(call: object, reason: string): void;
  /** A request of `sender` has waited before it became a call, which may be a sign of overload. */
  noteWait(sender: string, waitedMs: number): void;
  close(): void;
}
