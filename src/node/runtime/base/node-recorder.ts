import type { GroupId } from "../../../core/base/ids.ts";
import type { Replica } from "../../../core/paxos/replica.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { Request } from "../../../core/wire/request-messages.ts";

export type ReplicaArguments = ConstructorParameters<typeof Replica>;

/** Call with a request's reply before sending it. */
export type AnswerObserver = (body: ReplyBody) => void;

/** The node's interface to the recorder, which all its groups share. */
export interface NodeRecorder {
  /** Creates a group's replica, and records its steps. */
  openReplica(group: GroupId, ...made: ReplicaArguments): Replica;
  /** Call when a client request arrives. Returns undefined unless the request is sampled. */
  onRequest(group: GroupId, link: LinkId, request: Request): AnswerObserver | undefined;
  /** Returns one page of the recording, or undefined if it was evicted. */
  page(number: number): Uint8Array | undefined;
}
