// Many watches of one client, or of one gateway, often wait for the same keys at the same position. They share one long poll, so
// that a change costs the node one reply. Each watch still has its own permission check, abort signal and memory account.

import { type Failure, failure } from "../../core/base/errors.ts";
import type { Question } from "../../core/calls/question.ts";
import { isSameInterval, type KeyRecord } from "../../core/kv/key-record.ts";
import { keyHash } from "../../core/kv/key-text.ts";
import type { EventItem, Reply } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import { ownCopy } from "../arguments/own-copy.ts";
import type { CallOptions } from "./call.ts";
import { type AskOptions, type ExchangeContext, QuestionExchange } from "./exchange.ts";
import type { Target } from "./target.ts";

/** The memory of an event, without its key and values. */
const EVENT_BYTES = 128;
/** Deadlines that differ by less than this share of the timeout count as equal. */
const LATE_SHARE = 0.05;

type PollQuestion = Extract<Question, { kind: "watch" }>;
type Page = Extract<Reply["body"], { kind: "events" }>;

/** The unanswered polls of a client and all its views, by name. */
export type SharedPolls = Map<string, SharedPoll>;

export interface PollTerms extends AskOptions {
  readonly polls: SharedPolls;
  /** The full name of a view's principal. The node attributes a poll to one principal. */
  readonly principal: string;
}

/** One watch's long poll. It may be answered before its own `waitMs` has passed. */
export class PollExchange extends QuestionExchange {
  readonly #question: PollQuestion;
  readonly #polls: SharedPolls;
  readonly #name: string;
  #shared: SharedPoll | undefined;

  constructor(context: ExchangeContext, target: Target, terms: PollTerms, question: PollQuestion) {
    super(context, target, terms, question);
    this.#question = question;
    this.#polls = terms.polls;
    const { start, end, from, skip, previous } = question;
    // Hashes keep the name short, so the keys are compared when a poll is joined.
    const keys = `${keyHash(start)} ${end && keyHash(end)} ${target.group} ${target.scope?.shards}`;
    this.#name = `${keys} ${from} ${skip} ${previous} ${this.waitMs} ${this.timeoutMs} ${terms.principal}`;
  }

  protected override start(): void {
    const open = this.#polls.get(this.#name);
    if (this.isAborted || (open !== undefined && !isSameInterval(open.first.#question, this.#question)))
      return super.start();
    this.memory?.onRequest();
    const shared = open ?? new SharedPoll(this, this.context, () => this.#polls.delete(this.#name));
    this.#shared = shared;
    this.#polls.set(this.#name, shared);
    shared.join(this);
  }

  protected override abort(): void {
    if (this.#shared === undefined) return super.abort();
    this.#shared.leave(this);
    this.fail(failure("timeout", "not_applied", this.abortCause));
  }

  /** A watch that joined much later than the poll began has not used up its own timeout, so it tries again. */
  onSharedFailure(final: Failure, giveUpMs: number): void {
    this.#shared = undefined;
    if (final.retryable && this.giveUpMs - giveUpMs > LATE_SHARE * this.timeoutMs) this.start();
    else this.fail(final);
  }

  /** Without room for the shared reply, it asks by itself, and then waits for memory like any request. */
  receive(reply: Reply, bytes: number, isCopied: boolean): void {
    const { memory } = this;
    this.#shared = undefined;
    if (memory !== undefined && (memory.account.wouldExceed(bytes) || !memory.take(bytes))) super.start();
    else if (isCopied && reply.body.kind === "events") this.settle({ ...reply, body: copyOf(reply.body) });
    else this.settle(reply);
  }
}

/** The request of its first member. It lasts while any member waits. */
class SharedPoll implements CallOptions {
  readonly changes = false;
  readonly first: PollExchange;
  readonly target: Target;
  readonly timeoutMs: number;
  readonly giveUpMs: number;
  readonly waitMs: number;
  readonly reader: string | undefined;
  readonly #calls: ExchangeContext["calls"];
  readonly #onEnd: () => void;
  readonly #members = new Set<PollExchange>();
  #call: object | undefined;

  constructor(first: PollExchange, { calls }: ExchangeContext, onEnd: () => void) {
    this.first = first;
    this.target = first.target;
    this.timeoutMs = first.timeoutMs;
    this.giveUpMs = first.giveUpMs;
    this.waitMs = first.waitMs;
    this.reader = first.reader;
    this.#calls = calls;
    this.#onEnd = onEnd;
  }

  join(member: PollExchange): void {
    this.#members.add(member);
    this.#call ??= this.#calls.start(this);
  }

  leave(member: PollExchange): void {
    this.#members.delete(member);
    if (this.#members.size === 0 && this.#call !== undefined)
      this.#calls.abandon(this.#call, "no watch waits for it");
  }

  request(id: number, timeoutMs: number): Request {
    return this.first.request(id, timeoutMs);
  }

  settle(reply: Reply): void {
    this.#onEnd();
    const events = reply.body.kind === "events" ? reply.body.events : [];
    const bytes = events.reduce((sum, event) => sum + bytesOf(event), 0);
    for (const member of this.#members) member.receive(reply, bytes, member !== this.first);
  }

  fail(final: Failure): void {
    this.#onEnd();
    for (const member of this.#members) member.onSharedFailure(final, this.giveUpMs);
  }
}

function bytesOf({ key, record, previous }: EventItem): number {
  return EVENT_BYTES + key.length + (record?.value.length ?? 0) + (previous?.value.length ?? 0);
}

/** A reader may modify the bytes that it gets, and a slow one must not keep the other readers' memory. */
function copyOf(page: Page): Page {
  const own = (record: KeyRecord | undefined) => record && { ...record, value: ownCopy(record.value) };
  const events = page.events.map((event) => ({
    ...event,
    key: ownCopy(event.key),
    record: own(event.record),
    previous: own(event.previous),
  }));
  return { ...page, events };
}
