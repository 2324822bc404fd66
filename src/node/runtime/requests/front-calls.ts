// The front sends each request once (`client/calls/call-stream.ts`). So the node does for it what a client does for
// itself: when a request is refused for a passing reason, such as an election, the node holds it and tries it again until
// just before its deadline. Each attempt of a write carries the same command, which the state machine executes once. A
// call remembers whether an attempt may have been executed, so its last refusal never claims that nothing has happened.

import { assert } from "../../../core/base/assert.ts";
import { afterDoubt, type Failure, failure } from "../../../core/base/errors.ts";
import { NOBODY, type NodeId } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { CallHead } from "../../../core/wire/clients/call-codec.ts";
import type { Request } from "../../../core/wire/request-messages.ts";

/** The pause before a repeat doubles. Elections take a few hundred ms, so a longer one would only add to an outage. */
const BACK_OFF_MS = { min: 10, max: 250 };
/** The last attempt begins this long before the deadline, so that its refusal arrives in time. */
const NOTICE_MS = 50;

export const CALLER_GONE = failure("timeout", "not_applied", "the caller has gone");

/** A request of the front, through all its attempts. */
export class FrontCall {
  readonly link: LinkId;
  readonly head: CallHead;
  readonly request: Request;
  readonly bytes: number;
  readonly deadlineMs: number;
  /** Set when the next refusal is the last word, whatever its reason. */
  isFinal = false;
  readonly #calls: FrontCalls;
  #attempts = 1;
  #isDoubtful = false;

  constructor(calls: FrontCalls, link: LinkId, head: CallHead, sent: Pick<FrontCall, "request" | "bytes">) {
    this.#calls = calls;
    this.link = link;
    this.head = head;
    this.request = sent.request;
    this.bytes = sent.bytes;
    this.deadlineMs = calls.clock.nowMs() + head.timeoutMs;
  }

  /** The request of a later attempt, which has less time. */
  repeatAt(nowMs: number): Request {
    const { request } = this;
    if (!("timeoutMs" in request)) return request;
    const timeoutMs = Math.max(1, Math.ceil(this.deadlineMs - nowMs));
    if (request.kind !== "watch") return { ...request, timeoutMs };
    return { ...request, timeoutMs, waitMs: Math.max(0, request.waitMs - (request.timeoutMs - timeoutMs)) };
  }

  /** What to tell the front of this refusal. Undefined if the call is held for another attempt. */
  onRefusal(refusal: Failure): Failure | undefined {
    const { code, retryable, outcome } = refusal;
    const [nowMs, lastMs] = [this.#calls.clock.nowMs(), this.deadlineMs - NOTICE_MS];
    this.#isDoubtful ||= outcome === "unknown";
    // A full store outlasts any time-out. Only a write that may have been applied still has something to learn.
    const isLasting = !retryable || code === "moved" || (code === "no_space" && !this.#isDoubtful);
    if (isLasting || this.isFinal || nowMs >= lastMs) return this.#isDoubtful ? afterDoubt(refusal) : refusal;
    const { min, max } = BACK_OFF_MS;
    const pauseMs = code === "overloaded" ? max : Math.min(max, min * 2 ** (this.#attempts - 1));
    this.#attempts++;
    this.#calls.hold(this, Math.min(lastMs, nowMs + pauseMs));
    return undefined;
  }
}

/** The calls of the front that wait for their next attempt. The front bounds their number and their bytes. */
export class FrontCalls {
  readonly clock: Pick<Clock, "nowMs">;
  readonly #held = new Map<string, { readonly call: FrontCall; readonly untilMs: number }>();
  #leader: NodeId = NOBODY;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.clock = clock;
  }

  get isWaiting(): boolean {
    return this.#held.size > 0;
  }

  hold(call: FrontCall, untilMs: number): void {
    assert(
      !call.isFinal && untilMs < call.deadlineMs,
      "a held call gets another attempt before its deadline",
    );
    this.#held.set(`${call.link} ${call.request.id}`, { call, untilMs });
  }

  /** Removes the call with this id, if it is held. */
  take(link: LinkId, id: number): FrontCall | undefined {
    const held = this.#held.get(`${link} ${id}`);
    this.#held.delete(`${link} ${id}`);
    return held?.call;
  }

  /** Removes the calls whose next attempt is due. A new leader makes them all due. */
  takeDue(nowMs: number, leader: NodeId): readonly FrontCall[] {
    const isNew = leader !== this.#leader && leader !== NOBODY;
    this.#leader = leader;
    const due = [...this.#held.values()].filter(({ untilMs }) => isNew || untilMs <= nowMs);
    for (const { call } of due) this.take(call.link, call.request.id);
    return due.map(({ call }) => call);
  }
}
