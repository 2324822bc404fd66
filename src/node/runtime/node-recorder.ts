import type { GroupId } from "../../core/base/ids.ts";
import type { Replica } from "../../core/paxos/replica.ts";
import type { LinkId } from "../../core/transport/service.ts";
import type { ReplyBody } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";

export type ReplicaArguments = ConstructorParameters<typeof Replica>;

/** Call with the answer to a request, before that answer leaves. */
export type AnswerObserver = (body: ReplyBody) => void;

/** The recorder as a node uses it. All groups of the node share one. */
export interface NodeRecorder {
  /** Makes the replica of a group, and records its steps. */
  openReplica(group: GroupId, ...made: ReplicaArguments): Replica;
  /** A client's request has arrived. Returns undefined unless the request belongs to the sample. */
  onRequest(group: GroupId, link: LinkId, request: Request): AnswerObserver | undefined;
  /** One page of the recording; undefined when it is gone. */
  page(number: number): Uint8Array | undefined;
}
