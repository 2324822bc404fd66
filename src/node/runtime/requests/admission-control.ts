import { wasServed } from "../../../core/admission/cost.ts";
import { FairQueue, type Job, type Ticket } from "../../../core/admission/fair-queue.ts";
import { assert } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Command } from "../../../core/kv/command.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { Reply } from "../../../core/wire/reply-messages.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import type { NodeBase } from "../replica/context.ts";
import { CALLER_GONE } from "../replies/gateway-port.ts";
import type { Origin } from "../replies/replies.ts";
import { Overload } from "./overload.ts";
import type { Relay } from "./relay.ts";

/** The maximum number of retries that share one write's reply. Further retries are queued. */
const REPEATS_MAX = 4;

/** The gateway's request limit. The queue must reject a heavy sender before it is reached. */
const GATEWAY_CALLS_MAX = 16_384;
/** The memory of queued requests. One sender may use only half. */
const WAITING_BYTES_MAX = 96 * 2 ** 20;
/** Backpressure: while the gateway has this many unread bytes, its answered requests still count as in flight. */
const UNREAD_BYTES_MAX = 2 ** 20;

const DROPPED = failure(
  "unavailable",
  "not_applied",
  "the first attempt of this request was abandoned; try again",
);

/** A data request in the fair queue. */
export interface RequestJob extends Job {
  readonly origin: Origin;
  readonly request: Request;
  /** The decoded command of a write. */
  readonly command: Command | undefined;
  /** The write's principal and its serial. Only retries by the same principal may share the reply. */
  readonly author: string | undefined;
}

/** A pending request, tracked from arrival to reply. */
interface OpenRequest {
  readonly ticket: Ticket<RequestJob>;
  /** Retries that also receive the reply. */
  repeats: readonly Origin[];
}

export interface AdmissionHandler {
  /** Reports the estimated wait of a request that arrived on this link. */
  onWait(link: LinkId, waitMs: number): void;
  /** Called for each queued request when it may start. */
  start(job: RequestJob): void;
}

const NO_REPEATS: readonly Origin[] = [];

type Context = Pick<NodeBase, "alarms" | "clock" | "counters" | "gatewayStream">;

/** The node's fair queue. It tracks every data request from arrival to reply. */
export class AdmissionControl {
  readonly overload: Overload;
  readonly #context: Context;
  readonly #relay: Pick<Relay, "refuse" | "replies">;
  readonly #handler: AdmissionHandler;
  readonly #queue: FairQueue<RequestJob>;
  readonly #byLink = new Map<LinkId, Map<number, OpenRequest>>();
  /** Keyed by `hashOf`. A collision only hides a duplicate, which the state machine still detects. */
  readonly #writes = new Map<number, OpenRequest>();
  /** Replies that the gateway may not have read yet, with their sizes. */
  readonly #unread: (readonly [Ticket<RequestJob>, number])[] = [];

  constructor(context: Context, relay: Pick<Relay, "refuse" | "replies">, handler: AdmissionHandler) {
    this.#context = context;
    this.#relay = relay;
    this.#handler = handler;
    this.overload = new Overload(context);
    this.#queue = new FairQueue(context.clock, {
      start: (job) => handler.start(job),
      refuse: (job, reason) => this.#refuse(job, reason),
    });
  }

  get isFree(): boolean {
    return this.#queue.isFree;
  }

  /** Whether `run` has work. */
  get isReady(): boolean {
    return this.#queue.isReady;
  }

  /** Whether `run` will have work once the gateway has read its replies. */
  get awaitsGateway(): boolean {
    return this.#unread.length > 0;
  }

  /** Returns true if the request may start now. Otherwise it was queued or rejected. */
  enter(job: RequestJob, nowMs: number): boolean {
    if (this.joinFirstAttempt(job)) return false;
    const { origin, command } = job;
    const ofLink = this.#byLink.get(origin.link);
    const callsPart = origin.call === undefined ? 0 : (ofLink?.size ?? 0) / GATEWAY_CALLS_MAX;
    const ticket = this.#queue.add(
      job,
      nowMs,
      Math.max(callsPart, this.#queue.waitingBytes / WAITING_BYTES_MAX),
    );
    if ("code" in ticket) {
      this.#refuse(job, ticket);
      return false;
    }
    const open: OpenRequest = { ticket, repeats: NO_REPEATS };
    if (ofLink === undefined) this.#byLink.set(origin.link, new Map([[origin.id, open]]));
    else ofLink.set(origin.id, open);
    if (command !== undefined) this.#writes.set(hashOf(command), open);
    origin.onReplied = (reply, bytes) => this.#onReplied(open, reply, bytes);
    if ("consistency" in job.request && job.request.consistency.minRevision !== undefined)
      origin.onBlocked = () => this.#queue.end(ticket);
    if (ticket.state === "waiting" && origin.call === undefined)
      this.#handler.onWait(origin.link, this.#queue.waitOf(ticket));
    return ticket.state === "started";
  }

  /** True if this is a retry of a pending write. It then shares that write's reply and is not proposed again. */
  joinFirstAttempt({ origin, request, command, author }: RequestJob): boolean {
    const open = command && this.#writes.get(hashOf(command));
    if (open === undefined || !isInGoodHands(open) || open.repeats.length >= REPEATS_MAX) return false;
    const first = open.ticket.job.request;
    if (first.kind !== "mutate" || request.kind !== "mutate" || first.group !== request.group) return false;
    if (open.ticket.job.author !== author || !equalBytes(first.command, request.command)) return false;
    open.repeats = [...open.repeats, origin];
    this.#context.counters.add("request_repeat_joined");
    return true;
  }

  /** The lowest request id on this link that must not be resent, if any. */
  heldFrom(link: LinkId): number | undefined {
    let lowest: number | undefined;
    for (const [id, open] of this.#byLink.get(link) ?? [])
      if (isInGoodHands(open)) lowest = Math.min(id, lowest ?? id);
    return lowest;
  }

  /** Drops the request if it is still queued, because its caller has disconnected. */
  cancel({ link, id }: Origin): void {
    const open = this.#byLink.get(link)?.get(id);
    if (open === undefined) return;
    const { state, job } = open.ticket;
    const { call } = job.origin;
    // A canceled watch gets no reply.
    if (state === "waiting" || job.request.kind === "watch") this.#drop(open);
    if (call === undefined) return;
    call.isFinal = true;
    if (state === "waiting") this.#refuse(job, CALLER_GONE);
  }

  /** Drops the link's requests. A write in progress continues, and the client may retry it on a new link. */
  onLinkDown(link: LinkId): void {
    for (const open of this.#byLink.get(link)?.values() ?? [])
      if (open.ticket.state === "waiting" || open.ticket.job.command === undefined) this.#drop(open);
    this.#byLink.delete(link);
  }

  /** Call when this sender has a packet backlog, which also counts as overload. */
  noteWait(sender: string, waitMs: number): void {
    this.#queue.noteWait(sender, waitMs);
  }

  /** Starts queued requests as replies free up the window. */
  run(): void {
    if (this.awaitsGateway && !this.#isGatewayBehind())
      for (const [ticket, bytes] of this.#unread.splice(0)) this.#queue.end(ticket, bytes);
    this.#queue.run();
  }

  tick(nowMs: number): void {
    const heaviest = this.#queue.tick(nowMs);
    if (heaviest !== undefined) this.overload.report(heaviest, nowMs);
    this.overload.tick(nowMs);
  }

  #isGatewayBehind(): boolean {
    return (this.#context.gatewayStream?.unsentBytes ?? 0) > UNREAD_BYTES_MAX;
  }

  /** A retry would only be queued here again, so the gateway propagates this error. */
  #refuse({ origin, request }: RequestJob, reason: Failure): void {
    if (origin.call !== undefined) origin.call.isFinal = true;
    this.#relay.refuse(origin, request, reason);
  }

  #drop(open: OpenRequest): void {
    this.#forget(open, undefined);
    for (const origin of open.repeats) this.#relay.refuse(origin, open.ticket.job.request, DROPPED);
  }

  #onReplied(open: OpenRequest, reply: Reply, bytes: number): void {
    const { body } = reply;
    assert(open.ticket.state !== "waiting", "a request has left the queue before it is answered");
    this.#forget(open, wasServed(reply) ? bytes : undefined);
    for (const origin of open.repeats)
      this.#relay.replies.passOn(
        origin,
        body.kind === "result" ? { ...reply, body: { ...body, repeated: true } } : reply,
      );
  }

  #forget(open: OpenRequest, answerBytes: number | undefined): void {
    const { origin, command } = open.ticket.job;
    origin.onReplied = undefined;
    if (origin.call !== undefined && answerBytes !== undefined && this.#isGatewayBehind())
      this.#unread.push([open.ticket, answerBytes]);
    else this.#queue.end(open.ticket, answerBytes);
    this.#byLink.get(origin.link)?.delete(origin.id);
    if (command !== undefined) this.#writes.delete(hashOf(command));
  }
}

/**
 * Whether a retry would be pointless. A retry can help for a read that waits for a quorum or for this replica to catch up,
 * and for a write of another group, because the relay learns late that such a group has a new leader.
 */
function isInGoodHands({ ticket: { state, job } }: OpenRequest): boolean {
  if (state === "waiting" || job.origin.isAnswerable) return true;
  return job.command !== undefined && (job.request.group ?? ROOT_GROUP) === ROOT_GROUP;
}

/** A small integer, which is a much faster map key than a string. Client ids are random. */
function hashOf({ identity: { client, sequence } }: Command): number {
  return (
    (((client[0] ?? 0) << 22) + ((client[1] ?? 0) << 14) + ((client[2] ?? 0) << 6) + sequence) & 0x3fffffff
  );
}
