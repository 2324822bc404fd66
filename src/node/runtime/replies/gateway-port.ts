// The node's side of the gateway port (`gateway/port/`). The gateway sends each request once. The node therefore retries
// on its behalf: a request that fails for a transient reason, such as an election, is held and retried until just
// before its deadline. Every attempt carries the same command, so a write executes only once. The node tracks whether
// any attempt may have executed, so the final error never wrongly claims that none did.
//
// A request may also ask for pages of keys, which are read from local history after the reply. As a result, the records
// in etcd responses never enter the log or cross the network, and retried writes also return them.

import { assert } from "../../../core/base/assert.ts";
import { BACK_OFF_MS_MAX, doubledPauseMs } from "../../../core/base/back-off.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { afterUnknownOutcome, type Failure, failure } from "../../../core/base/errors.ts";
import { NOBODY, type NodeId } from "../../../core/base/ids.ts";
import { revisionBefore } from "../../../core/kv/operations/txn/txn-steps.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import {
  type CallHead,
  encodeAnswer,
  encodeWelcome,
  RIGHTS_CHANGED,
  UNSENT_BYTES_MAX,
} from "../../../core/wire/port-codec.ts";
import type { Reply } from "../../../core/wire/reply-messages.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import { forbiddenRequest } from "../../../core/wire/request-rights.ts";
import type { LinkRights } from "../access/link-rights.ts";
import { OWN_LINK } from "../access/link-rights.ts";
import type { LinkSources } from "../access/link-sources.ts";
import type { AnswerObserver } from "../base/node-recorder.ts";
import type { NodeBase } from "../replica/context.ts";

/** The final attempt starts this long before the deadline, so that an error still arrives in time. */
const NOTICE_MS = 50;
/** A wait ends only at a tick, so a retry that has less time left could miss its deadline. */
const ENDING_MS = 500;
/** A full stream still takes a reply of this size, such as a renewal's. Refusing it would save next to nothing. */
const SHORT_REPLY_BYTES = 1024;

export const CALLER_GONE = failure("timeout", "not_applied", "the client disconnected");

interface Home {
  readonly time: { readonly offeredMs: number };
  /** Issues a request with full access. */
  readonly ask: (request: Request, onAnswer: AnswerObserver) => void;
}

/** The stream to the gateway, and the requests awaiting retry. The gateway limits their count and size. */
export class GatewayPort {
  readonly context: Pick<NodeBase, "bounds" | "clock" | "gatewayStream" | "identity"> & {
    readonly rights: LinkRights;
    readonly sources: LinkSources;
  };
  readonly home: Home;
  /** Unique per gateway process, so that it never receives a reply meant for its predecessor. */
  link = (OWN_LINK - 1) as LinkId;
  /** No held request is due before this time. */
  dueMs = Number.POSITIVE_INFINITY;
  readonly #held = new Map<number, { readonly call: GatewayCall; readonly untilMs: number }>();
  #leader: NodeId = NOBODY;
  /** The permissions epoch at the last reply to this gateway. */
  #rightsEpoch: number | undefined;

  constructor(context: GatewayPort["context"], home: Home) {
    this.context = context;
    this.home = home;
  }

  get heldCount(): number {
    return this.#held.size;
  }

  get unreadBytes(): number {
    return this.context.gatewayStream?.unsentBytes ?? 0;
  }

  /** Call when a gateway connects or exits. Returns the link that was closed. */
  reset(isHello: boolean): LinkId {
    const { sources, gatewayStream, identity } = this.context;
    const former = this.link--;
    this.#held.clear();
    this.#rightsEpoch = undefined;
    sources.onDown(former as LinkId);
    if (isHello) {
      sources.onUp(this.link, { host: "127.0.0.1", port: 0 });
      gatewayStream?.send(...encodeWelcome(identity.clusterId, this.home.time.offeredMs));
    }
    return former as LinkId;
  }

  /** Sends a reply. The gateway authorizes its own callers, so it must see any permission change first (I49). */
  send(head: Uint8Array, body: Uint8Array): void {
    const { gatewayStream, rights } = this.context;
    const { epoch } = rights;
    if (epoch !== this.#rightsEpoch) gatewayStream?.send(RIGHTS_CHANGED, EMPTY_BYTES);
    this.#rightsEpoch = epoch;
    gatewayStream?.send(head, body);
  }

  hold(call: GatewayCall, untilMs: number): void {
    assert(
      !call.isFinal && untilMs < call.deadlineMs,
      "a held call gets another attempt before its deadline",
    );
    if (call.link === this.link) this.#held.set(call.request.id, { call, untilMs });
    this.dueMs = Math.min(this.dueMs, untilMs);
  }

  /** Removes the held request with this id, if any. */
  take(id: number): GatewayCall | undefined {
    const held = this.#held.get(id);
    this.#held.delete(id);
    return held?.call;
  }

  /** Removes the requests that are due for a retry. A leader change makes them all due. */
  takeDue(nowMs: number, leader: NodeId): readonly GatewayCall[] {
    const isNew = leader !== this.#leader && leader !== NOBODY;
    this.#leader = leader;
    const due: GatewayCall[] = [];
    this.dueMs = Number.POSITIVE_INFINITY;
    for (const { call, untilMs } of this.#held.values())
      if (isNew || untilMs <= nowMs) due.push(call);
      else this.dueMs = Math.min(this.dueMs, untilMs);
    for (const { request } of due) this.take(request.id);
    return due;
  }
}

/** A gateway request, across all of its attempts. */
export class GatewayCall {
  readonly link: LinkId;
  readonly head: CallHead;
  request: Request;
  readonly bytes: number;
  readonly deadlineMs: number;
  /** Set when the next error must not be retried, regardless of its cause. */
  isFinal = false;
  /** The fingerprint of the write's principal at the first attempt. */
  fingerprint: number | undefined;
  readonly #port: GatewayPort;
  #attempts = 1;
  #isDoubtful = false;
  #sentBytes = 0;

  constructor(port: GatewayPort, head: CallHead, request: Request, bytes: number) {
    this.#port = port;
    this.link = port.link;
    this.head = head;
    this.request = request;
    this.bytes = bytes;
    this.deadlineMs = port.context.clock.nowMs() + head.timeoutMs;
  }

  /** Whether this attempt is a retry that should be refused rather than wait, so that the gateway learns the cause. */
  get isEnding(): boolean {
    return this.#attempts > 1 && this.deadlineMs - this.#port.context.clock.nowMs() < ENDING_MS;
  }

  /** The request for a retry, with a reduced timeout. */
  repeatAt(nowMs: number): Request {
    const { request } = this;
    if (!("timeoutMs" in request)) return request;
    const timeoutMs = Math.max(1, Math.ceil(this.deadlineMs - nowMs));
    if (request.kind !== "watch") return { ...request, timeoutMs };
    return { ...request, timeoutMs, waitMs: Math.max(0, request.waitMs - (request.timeoutMs - timeoutMs)) };
  }

  /** Handles an attempt's reply, and passes its size to `onSent`. Returns false if the stream has no room for it. */
  answer(reply: Reply, onSent: (bytes: number) => void): boolean {
    const { body } = reply;
    this.#sentBytes = 0;
    if (body.kind === "failure") {
      const last = this.onRefusal(body.failure);
      if (last !== undefined)
        this.#send({ ...reply, body: { kind: "failure", failure: last } }, this.request);
    } else if (body.kind === "events" && body.isPart) {
      assert(this.request.kind === "watch", "only a watch is answered in parts");
      // No part may be dropped, so it is written even if the stream is full. A retry resumes after it.
      this.request = { ...this.request, from: body.next, skip: body.skip };
      this.#send(reply, this.request);
    } else if (this.#port.unreadBytes < UNSENT_BYTES_MAX) {
      this.#sendWithPages(reply, 0, onSent);
      return true;
    } else {
      const [head, encoded] = this.#encode(reply, this.request);
      const isShort = encoded.length <= SHORT_REPLY_BYTES;
      if (isShort) this.#write(head, encoded);
      // A discarded reply counts too. Otherwise the queue would take such requests for cheap, and start more of them.
      onSent(encoded.length);
      return isShort;
    }
    onSent(this.#sentBytes);
    return true;
  }

  /** The error to send to the gateway for this refusal. Undefined if the request is held for a retry. */
  onRefusal(refusal: Failure): Failure | undefined {
    const { code, retryable, outcome } = refusal;
    const [nowMs, lastMs] = [this.#port.context.clock.nowMs(), this.deadlineMs - NOTICE_MS];
    this.#isDoubtful ||= outcome === "unknown";
    // A full store will not recover before the timeout. Retry only writes that may have been applied.
    const isLasting = !retryable || code === "moved" || (code === "no_space" && !this.#isDoubtful);
    if (isLasting || this.isFinal || nowMs >= lastMs)
      return this.#isDoubtful ? afterUnknownOutcome(refusal) : refusal;
    const pauseMs = code === "overloaded" ? BACK_OFF_MS_MAX : doubledPauseMs(this.#attempts - 1);
    this.#attempts++;
    this.#port.hold(this, Math.min(lastMs, nowMs + pauseMs));
    return undefined;
  }

  /** Sends the pages from `index` on until one is unavailable, and then the reply. */
  #sendWithPages(reply: Reply, index: number, onSent: (bytes: number) => void): void {
    const finish = (): void => {
      this.#send(reply, this.request);
      onSent(this.#sentBytes);
    };
    const request = this.#pageRequest(reply, index);
    if (request === undefined) return finish();
    this.#port.home.ask(request, (body) => {
      if (
        body.kind === "failure" ||
        this.#port.context.bounds.portPageBytes.isExceededBy(this.#port.unreadBytes)
      )
        return finish();
      this.#send({ ...reply, body }, request);
      this.#sendWithPages(reply, index + 1, onSent);
    });
  }

  #pageRequest({ id, body, revision: current }: Reply, index: number): Request | undefined {
    const txn = body.kind === "result" && body.result.kind === "txn" ? body.result : undefined;
    const query = this.head.pages[txn?.succeeded === false ? "failure" : "success"][index];
    const { clock, rights, bounds } = this.#port.context;
    // The gateway requests the rest itself.
    if (query === undefined || bounds.portPageBytes.isReachedBy(this.#sentBytes)) return undefined;
    const bytesMax = bounds.portPageBytes.max - this.#sentBytes;
    const { counts, isBefore, ...page } = query;
    const revision = txn && isBefore ? revisionBefore(txn) : (txn?.revision ?? current);
    const timeoutMs = Math.max(1, this.deadlineMs - NOTICE_MS - clock.nowMs());
    const consistency = { level: "stale", minRevision: revision } as const;
    const request = { kind: "range", id, timeoutMs, ...page, bytesMax, revision, consistency } as const;
    const caller = rights.ofCaller(this.link, this.request);
    if (caller && forbiddenRequest(caller, request)) return undefined;
    return counts ? { ...request, alsoCounts: page } : request;
  }

  #send(reply: Reply, request: Request): void {
    this.#write(...this.#encode(reply, request));
  }

  #encode(reply: Reply, request: Request) {
    return encodeAnswer(reply, this.#port.home.time.offeredMs, this.head.forEtcd ? request : undefined);
  }

  #write(head: Uint8Array, body: Uint8Array): void {
    if (this.link !== this.#port.link) return;
    this.#port.send(head, body);
    this.#sentBytes += body.length;
  }
}
