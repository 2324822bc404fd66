import type { Reservation } from "../../core/admission/account.ts";
import { type Failure, failure, KvdError } from "../../core/base/errors.ts";
import { KEY_BYTES_MAX } from "../../core/base/limits.ts";
import type { Clock } from "../../core/base/seams.ts";
import { escapedText } from "../../core/base/text/escaped-text.ts";
import {
  ANSWER_KINDS,
  type AnswerTo,
  type Question,
  type QuestionKind,
  requestOf,
} from "../../core/calls/question.ts";
import type { IdOptions } from "../../core/calls/request-id.ts";
import type { Mutation, Writer } from "../../core/calls/writer.ts";
import { keysOfOperation, type Operation, type Result } from "../../core/kv/command.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Request } from "../../core/wire/request-messages.ts";
import { LINEARIZABLE, STALE } from "../../core/wire/request-messages.ts";
import { abortCause } from "../arguments/deadline.ts";
import type { Requester, RequestOptions } from "../options.ts";
import type { Answered } from "../replies.ts";
import { type CallOptions, verdictOnRepeat } from "./call.ts";
import type { Calls } from "./calls.ts";
import type { Round } from "./quorum-reads.ts";
import type { Target } from "./target.ts";

export interface AskOptions extends RequestOptions {
  /** How long the node may wait before responding; 0 by default. */
  readonly waitMs?: number;
  /** The request changes something outside the store, so a lost attempt leaves its outcome unknown. */
  readonly changes?: boolean;
  /** A long poll may join an equal one that has begun earlier. */
  readonly mayShare?: boolean;
}

/** Client state shared with exchanges. */
export interface ExchangeContext {
  readonly calls: Calls;
  readonly writer: Writer;
  readonly clock: Clock;
  /** The principal that a restricted view writes as. A node accepts this only from its own gateway process. */
  readonly principal: string | undefined;
  /** The gateway client's principal, used for read accounting, and its address. */
  readonly reader: string | undefined;
  readonly source: string | undefined;
  readonly memory: Reservation | undefined;
  /** The default request timeout. */
  readonly timeoutMs: number;
  /** Refreshes cluster time. Resolves even on failure. */
  readonly refreshTime: () => Promise<void>;
}

/** A reply whose body kind matches the request. */
export type ReplyTo<Kind extends QuestionKind> = Reply & { readonly body: AnswerTo<Kind> };

/**
 * Ties a call to its caller's promise and abort signal. It is a class because closures would take a third of the memory
 * that a put allocates.
 */
abstract class Exchange<Answer> implements CallOptions {
  abstract readonly changes: boolean;
  readonly target: Target;
  readonly timeoutMs: number;
  readonly waitMs: number;
  readonly requester: Requester | undefined;
  giveUpMs = 0;
  protected readonly context: ExchangeContext;
  readonly #signal: AbortSignal | undefined;
  #onAbort: (() => void) | undefined;
  #promise: { resolve(answer: Answer): void; reject(error: KvdError): void } | undefined;
  #call: object | undefined;

  constructor(context: ExchangeContext, target: Target, options: AskOptions) {
    this.context = context;
    this.target = target;
    this.timeoutMs = options.timeoutMs ?? context.timeoutMs;
    this.waitMs = options.waitMs ?? 0;
    this.requester = options.requester;
    this.#signal = options.signal;
  }

  get memory(): Reservation | undefined {
    return this.context.memory;
  }

  abstract request(id: number, timeoutMs: number): Request;
  abstract settle(reply: Reply): void;

  fail(final: Failure): void {
    this.end(new KvdError(final));
  }

  /** Adds the request's kind and key to its error, whose stack shows only the library. */
  label(error: KvdError): KvdError {
    const request = this.request(1, 1);
    const key = "key" in request ? request.key : "start" in request ? request.start : undefined;
    return labelled(error, request.kind, key);
  }

  /** A write already carries its principal. */
  get reader(): string | undefined {
    return this.changes ? undefined : this.context.reader;
  }

  /** Call once. */
  run(nowMs: number): Promise<Answer> {
    this.giveUpMs = nowMs + this.timeoutMs;
    return new Promise((resolve, reject) => {
      this.#promise = { resolve, reject };
      if (this.#signal !== undefined) this.#listen(this.#signal);
      this.start();
    });
  }

  protected get abortCause(): string {
    return abortCause(this.#signal);
  }

  protected get isAborted(): boolean {
    return this.#signal?.aborted === true;
  }

  protected start(): void {
    if (this.isAborted) this.fail(failure("timeout", "not_applied", this.abortCause));
    else this.#call = this.context.calls.start(this);
  }

  protected abort(): void {
    if (this.#call !== undefined) this.context.calls.abandon(this.#call, this.abortCause);
  }

  protected end(outcome: Answer | KvdError): void {
    if (this.#onAbort !== undefined) this.#signal?.removeEventListener("abort", this.#onAbort);
    if (outcome instanceof KvdError) this.#promise?.reject(this.label(outcome));
    else this.#promise?.resolve(outcome);
    // A signal's removed listeners stay linked to each other, which would keep every answer until a full collection.
    this.#promise = undefined;
  }

  #listen(signal: AbortSignal): void {
    this.#onAbort = () => this.abort();
    signal.addEventListener("abort", this.#onAbort, { once: true });
  }
}

/** Sends a query. */
export class QuestionExchange extends Exchange<Reply> {
  readonly changes: boolean;
  readonly #question: Question;

  constructor(context: ExchangeContext, target: Target, options: AskOptions, question: Question) {
    super(context, target, options);
    this.changes = options.changes ?? false;
    this.#question = question;
  }

  get mayUseFollower(): boolean {
    return this.#question.kind === "get" || this.#question.kind === "range";
  }

  /** Each attempt of a sequential read carries the latest session token. */
  request(id: number, timeoutMs: number): Request {
    const { consistency } = this.#question;
    const isSequential = consistency?.level === "sequential";
    const latest = isSequential ? { ...consistency, token: this.context.calls.token } : consistency;
    return requestOf(this.#remainder(timeoutMs), id, timeoutMs, latest);
  }

  /** A repeated long poll must end before the timeout. It waits for the rest of its time, or for half of what remains. */
  #remainder(remainingMs: number): Question {
    const question = this.#question;
    if (question.kind !== "watch") return question;
    const waitMs = Math.ceil(Math.max(question.waitMs - (this.timeoutMs - remainingMs), remainingMs / 2));
    return waitMs < question.waitMs ? { ...question, waitMs } : question;
  }

  settle(reply: Reply): void {
    const [question, { kind }] = [this.#question, reply.body];
    const isExpected = kind === ANSWER_KINDS[question.kind] || (kind === "history" && "since" in question);
    this.end(isExpected ? reply : surprising(reply));
  }
}

/**
 * A linearizable get of the current value. During quorum reads it first sends a stale get, and accepts the value if the
 * round confirms it.
 */
export class Get extends Exchange<Reply> {
  readonly changes = false;
  readonly mayUseFollower = true;
  readonly #key: Uint8Array;
  #round: Round | undefined;

  constructor(context: ExchangeContext, target: Target, options: AskOptions, key: Uint8Array) {
    super(context, target, options);
    this.#key = key;
    this.#round = context.calls.quorumReads?.join();
  }

  request(id: number, timeoutMs: number): Request {
    const consistency = this.#round === undefined ? LINEARIZABLE : STALE;
    return { kind: "get", id, timeoutMs, key: this.#key, consistency };
  }

  settle(reply: Reply): void {
    const round = this.#round;
    const { quorumReads } = this.context.calls;
    if (reply.body.kind !== "record") return this.end(surprising(reply));
    if (round === undefined || quorumReads === undefined) return this.end(reply);
    if (!round.hasEnded) return quorumReads.waitFor(round, this.giveUpMs, () => this.settle(reply));
    const { id, body, applied, revision, leader, servedBy } = reply;
    if (round.confirms(applied))
      return this.end({ id, body, applied, revision, leader, servedBy, freshness: LINEARIZABLE });
    if (round.hasIndex) quorumReads.pause();
    this.#round = undefined;
    this.start();
  }

  /**
   * While the value waits for its round there is no call to abandon, so the promise is rejected directly. A later
   * result is ignored.
   */
  protected override abort(): void {
    super.abort();
    this.fail(failure("timeout", "not_applied", this.abortCause));
  }
}

/** Asks the cluster to execute an operation. */
export class WriteExchange extends Exchange<Result & Answered> {
  readonly changes = true;
  readonly mayUseFollower = true;
  readonly #mutation: Mutation;
  readonly #named: IdOptions;

  constructor(context: ExchangeContext, target: Target, options: AskOptions & IdOptions, mutation: Mutation) {
    super(context, target, options);
    this.#mutation = mutation;
    this.#named = options;
  }

  get operation(): Operation {
    return this.#mutation.operation;
  }

  request(id: number, timeoutMs: number): Request {
    return this.context.writer.request(this.#mutation, id, timeoutMs, this.context);
  }

  settle(reply: Reply): void {
    const { body } = reply;
    this.context.writer.finish(this.#mutation, "answered");
    if (body.kind !== "result" || body.result.kind !== this.#mutation.operation.kind)
      return this.end(surprising(reply));
    // The result was decoded for this caller, so it can be extended in place. A copy would take a tenth of a put's
    // time.
    const answer = body.result as Result & { servedBy: string; repeated?: true };
    answer.servedBy = reply.servedBy;
    if (body.repeated !== undefined) answer.repeated = body.repeated;
    this.end(answer);
  }

  override label(error: KvdError): KvdError {
    return labelledChange(error, this.operation);
  }

  renewAfter(refusal: Failure): boolean {
    return this.context.writer.renewLostRead(this.#mutation, refusal);
  }

  override fail(final: Failure): void {
    const { writer, refreshTime, clock } = this.context;
    const isRenewed =
      writer.resetDeadline(this.#mutation, final) ||
      (clock.nowMs() < this.giveUpMs && writer.renewExpired(this.#mutation, final));
    if (isRenewed) return void refreshTime().then(() => this.start());
    writer.finish(this.#mutation, final.outcome);
    // The deadline may have come from a wrong estimate of cluster time, so refresh the estimate.
    if (final.code === "expired") void refreshTime();
    this.end(new KvdError(verdictOnRepeat(final, this.#named), writer.requestIdText(this.#mutation)));
  }
}

/** Adds the operation's kind and first key to its error. */
export function labelledChange(error: KvdError, operation: Operation): KvdError {
  return labelled(error, operation.kind, keysOfOperation(operation)[0]?.start);
}

function labelled(error: KvdError, operation: string, key: Uint8Array | undefined): KvdError {
  return Object.assign(error, { operation }, key && { key: escapedText(key.subarray(0, KEY_BYTES_MAX)) });
}

function surprising(reply: Reply): KvdError {
  const message = `${reply.servedBy} sent an unexpected reply of kind ${reply.body.kind}`;
  return new KvdError(failure("bad_request", "unknown", message));
}
