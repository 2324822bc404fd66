import { type Failure, failure } from "../../../core/base/errors.ts";
import type { CommandOutcome } from "../../../core/kv/outcome.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import { encodeReply } from "../../../core/wire/client-codec.ts";
import type { Freshness, Reply, ReplyBody } from "../../../core/wire/reply-messages.ts";
import { OWN_LINK } from "../access/link-rights.ts";
import type { Refusals } from "../access/refusals.ts";
import type { AnswerObserver } from "../base/node-recorder.ts";
import type { Survey } from "../leading/survey.ts";
import type { Timed } from "../leading/traffic-meter.ts";
import type { Bootstrapper } from "../members/bootstrapper.ts";
import type { Meter } from "../metrics/load.ts";
import type { NodeBase, ReplyHead } from "../replica/context.ts";
import type { GatewayCall } from "./gateway-port.ts";

/** Where to send a reply: a link and the sender's request id. */
export interface Origin {
  readonly link: LinkId;
  readonly id: number;
  readonly timed?: Timed;
  /** Receives the reply to an internal request, or to one that the recorder has sampled. */
  readonly onAnswer?: AnswerObserver | undefined;
  /** Counts the reply's bytes, if the request came directly from a client. */
  readonly meter?: Meter | undefined;
  /** Set for requests from the gateway. Receives the reply. */
  readonly call?: GatewayCall | undefined;
  /** If set, events are sent only after this confirms that the client is still authorized to read them. */
  readonly confirmRights?: (report: (refusal: Failure | undefined) => void) => void;
  /** Set once a read has the state that it needs, and only waits for this node's time. */
  isAnswerable?: boolean;
  /** Admission control sets this while it holds the request. It receives the reply, and its encoded size. */
  onReplied?: ((reply: Reply, bytes: number) => void) | undefined;
  /** Admission control sets this too. Call when a read begins to wait for a revision, to free its capacity for others. */
  onBlocked?: (() => void) | undefined;
  /** Set at the leader while memory for stored results is short. It receives the outcome of a write. */
  onApplied?: (outcome: CommandOutcome) => void;
}

const UNDELIVERABLE = failure(
  "overloaded",
  "unknown",
  "too many earlier replies are still waiting for delivery; try again later",
);

interface Context extends Pick<NodeBase, "counters" | "measures" | "name" | "transport"> {
  readonly bootstrapper: Pick<Bootstrapper, "reason">;
  readonly refusals: Refusals;
  readonly survey: Survey;
}

/** Sends the replies for one group. */
export class Replies {
  readonly #context: Context;
  readonly head: ReplyHead;

  constructor(context: Context, head: ReplyHead) {
    this.#context = context;
    this.head = head;
  }

  /** `freshness` is attached to read replies. `head` names the state that was read, if it is not the current one. */
  answer(origin: Origin, body: ReplyBody, freshness?: Freshness, head?: ReplyHead): void {
    if (body.kind === "failure") return this.refuse(origin, body.failure);
    this.#measure(origin, body);
    this.#send(origin, body, freshness, head);
  }

  refuse(origin: Origin, reason: Failure): void {
    const { refusals, bootstrapper } = this.#context;
    // Waiting for a leader is pointless until the cluster is bootstrapped.
    const bootstrapWait = reason.code === "no_leader" ? bootstrapper.reason : undefined;
    const explained = bootstrapWait === undefined ? reason : { ...reason, message: bootstrapWait };
    const body: ReplyBody = { kind: "failure", failure: explained };
    this.#measure(origin, body);
    // A request that outlives its link loses its permissions, which is not worth reporting.
    if (this.#send(origin, body) && reason.code === "forbidden") refusals.add(reason.message);
  }

  /** Sends a client an unsolicited notice, which is neither acknowledged nor retransmitted. */
  notify(link: LinkId, body: ReplyBody): void {
    const { name: servedBy, transport } = this.#context;
    transport.sendDatagram(link, encodeReply({ ...this.head, id: 0, body, servedBy }));
  }

  /** Relays the leader's reply to a forwarded request. */
  passOn(origin: Origin, { body, applied, revision, leader, freshness }: Reply): void {
    const { name: servedBy } = this.#context;
    this.#measure(origin, body);
    this.#deliver(origin, { id: origin.id, body, applied, revision, leader, servedBy, freshness });
  }

  #send(origin: Origin, body: ReplyBody, freshness?: Freshness, { applied, revision } = this.head): boolean {
    const { leader } = this.head;
    const { name: servedBy } = this.#context;
    return this.#deliver(origin, { id: origin.id, body, applied, revision, leader, servedBy, freshness });
  }

  /** Returns false if no reply can be sent on the link. */
  #deliver(origin: Origin, reply: Reply): boolean {
    const { body } = reply;
    if (origin.confirmRights === undefined || body.kind !== "events" || body.events.length === 0)
      return this.#deliverNow(origin, reply);
    origin.confirmRights((refusal) =>
      refusal ? this.refuse(origin, refusal) : this.#deliverNow(origin, reply),
    );
    return true;
  }

  #deliverNow(origin: Origin, reply: Reply): boolean {
    if (origin.link === OWN_LINK || this.#transmit(origin, reply)) return true;
    this.#context.counters.add("reply_undeliverable");
    // A link that has no room for a long reply may still accept a short one.
    return this.#transmit(origin, {
      ...reply,
      body: { kind: "failure", failure: UNDELIVERABLE },
      freshness: undefined,
    });
  }

  /** Returns false if the link is full or closed. */
  #transmit(origin: Origin, reply: Reply): boolean {
    if (origin.call !== undefined) return origin.call.answer(reply, (bytes) => onSent(origin, reply, bytes));
    const payload = encodeReply(reply);
    const priority = reply.body.kind === "chunk" ? "background" : "prompt";
    const isSent = this.#context.transport.sendMessage(origin.link, payload, undefined, priority);
    onSent(origin, reply, payload.length);
    return isSent;
  }

  #measure({ timed, onAnswer }: Origin, body: ReplyBody): void {
    onAnswer?.(body);
    if (timed === undefined) return;
    const { measures, counters, survey } = this.#context;
    const tookMs = measures.answered(timed.kind, timed.sinceMs);
    if (timed.bytes > 0) survey.onAnswered(timed, tookMs, body.kind === "failure");
    if (body.kind === "failure") counters.add(`request_failed_${body.failure.code}`);
  }
}

function onSent({ meter, onReplied }: Origin, reply: Reply, bytes: number): void {
  meter?.addBytes(bytes);
  onReplied?.(reply, bytes);
}
