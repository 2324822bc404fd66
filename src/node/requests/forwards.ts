import { failure } from "../../base/errors.ts";
import type { LinkId } from "../../transport/service.ts";
import { encodeRequest } from "../../wire/client-codec.ts";
import type { Reply } from "../../wire/reply-messages.ts";
import type { Request } from "../../wire/request-messages.ts";
import type { GroupContext } from "../group-context.ts";
import type { Origin } from "../replies.ts";

export type MutateRequest = Extract<Request, { kind: "mutate" }>;

/** Requests that wait for the leader's answer; beyond it the node refuses with `overloaded`. */
const FORWARDS_MAX = 65_536;

interface Forward {
  readonly origin: Origin;
  readonly leaderLink: LinkId;
  readonly deadlineMs: number;
}

/** The requests that this node has sent on to the leader, until they are answered. */
export class Forwards {
  readonly #context: GroupContext;
  readonly #byId = new Map<number, Forward>();
  #nextId = 1;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** Forwards a command to the leader on behalf of `principal`, which is undefined for a sender with all rights. */
  send(origin: Origin, { timeoutMs, command }: MutateRequest, principal: string | undefined): void {
    const { clock, transport, replies } = this.#context;
    const leaderLink = this.#leaderLink();
    if (leaderLink === undefined) {
      const message = "no leader is known at this node; try again";
      return replies.refuse(origin, failure("no_leader", "not_applied", message));
    }
    if (this.#byId.size >= FORWARDS_MAX) {
      const message = "too many requests wait for the leader; try again later";
      return replies.refuse(origin, failure("overloaded", "not_applied", message));
    }
    const id = this.#nextId;
    this.#nextId = id >= 0xffff_ffff ? 1 : id + 1;
    const forWhom = principal === undefined ? {} : { principal };
    const request = encodeRequest({ kind: "mutate", id, timeoutMs, command, forwarded: true, ...forWhom });
    if (transport.sendMessage(leaderLink, request)) {
      this.#byId.set(id, { origin, leaderLink, deadlineMs: clock.nowMs() + timeoutMs });
      return;
    }
    const message = "the send queue to the leader is full; try again later";
    replies.refuse(origin, failure("overloaded", "not_applied", message));
  }

  /** The leader has answered; what comes from elsewhere, or too late, is ignored. */
  onReply(link: LinkId, reply: Reply): void {
    const forward = this.#byId.get(reply.id);
    if (forward === undefined || forward.leaderLink !== link) return;
    this.#byId.delete(reply.id);
    this.#context.replies.passOn(forward.origin, reply);
  }

  /** Fails the requests that have timed out, or whose leader has changed or become unreachable. */
  tick(): void {
    if (this.#byId.size === 0) return;
    const nowMs = this.#context.clock.nowMs();
    const leaderNow = this.#leaderLink();
    const reason = failure(
      "timeout",
      "unknown",
      "the request was forwarded to the leader, which has not answered",
    );
    for (const [id, { origin, leaderLink, deadlineMs }] of this.#byId) {
      if (deadlineMs > nowMs && leaderLink === leaderNow) continue;
      this.#byId.delete(id);
      this.#context.replies.refuse(origin, reason);
    }
  }

  #leaderLink(): LinkId | undefined {
    const { peers, consensus } = this.#context;
    return peers.linkTo(consensus.view.leader);
  }
}
