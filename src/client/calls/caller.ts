import { NO_MEMORY, type Reservation } from "../../core/admission/account.ts";
import type { Bounds } from "../../core/base/bounds.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { GroupId } from "../../core/base/ids.ts";
import { DEFAULT_TIMEOUT_MS, SOURCE_CHARACTERS_MAX } from "../../core/base/limits.ts";
import type { Clock, Timers } from "../../core/base/seams.ts";
import type { Question } from "../../core/calls/question.ts";
import { repeatableMsOf, senderOf, type Writer } from "../../core/calls/writer.ts";
import { narrowed, type Rights, senderName } from "../../core/kv/access/rights.ts";
import type { Operation, Result } from "../../core/kv/command.ts";
import { invalidReason } from "../../core/kv/command.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Consistency } from "../../core/wire/request-messages.ts";
import { forbiddenChange, forbiddenRequest } from "../../core/wire/request-rights.ts";
import { objectOf } from "../arguments/misuse.ts";
import { withOwnBytes } from "../arguments/operations.ts";
import { validateChangeOptions } from "../arguments/option-names.ts";
import { ownCopy } from "../arguments/own-copy.ts";
import type { ChangeOptions, ClientOptions } from "../options.ts";
import type { Answered } from "../replies.ts";
import { verdictOnRepeat } from "./call.ts";
import type { Calls } from "./calls.ts";
import {
  type AskOptions,
  type ExchangeContext,
  Get,
  labelledChange,
  QuestionExchange,
  type ReplyTo,
  WriteExchange,
} from "./exchange.ts";
import { PollExchange, type SharedPolls } from "./shared-polls.ts";
import type { Target } from "./target.ts";
import { executorOf } from "./target.ts";

/** Clocks drift, so an older sample of cluster time is refreshed before a deadline is computed from it. */
const TIME_AGE_MS_MAX = 60_000;

/** Client details that a gateway process forwards to its node along with the principal. */
export interface Proxied {
  /** The client's IP address, for the audit trail. */
  readonly source?: string | undefined;
  /** Counts all answers that the view receives. */
  readonly memory?: Reservation | undefined;
}

export interface ClientSession {
  readonly calls: Calls;
  readonly writer: Writer;
  readonly polls: SharedPolls;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly bounds: Bounds;
  readonly options: ClientOptions;
  /** The permissions that apply to requests, or undefined if unrestricted. */
  readonly rights: Rights | undefined;
  /** Set if the view acts on behalf of a gateway client. */
  readonly proxy?: Proxied | undefined;
  /** Pins all requests to one group. By default they are routed by key. */
  readonly group?: GroupId;
}

/** Sends requests and returns promises for their responses. Invalid requests are rejected locally. */
export class Caller {
  /** The default request timeout. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly #session: ClientSession;
  readonly #exchangeDeps: ExchangeContext;
  #refreshing: Promise<void> | undefined;

  constructor(session: ClientSession) {
    this.#session = session;
    this.clock = session.clock;
    this.timers = session.timers;
    this.timeoutMs = session.options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    const { calls, writer } = session;
    this.#exchangeDeps = {
      calls,
      writer,
      clock: this.clock,
      principal: session.rights && senderOf(session.rights),
      reader: session.proxy && session.rights && senderOf(session.rights),
      source: session.proxy?.source?.slice(0, SOURCE_CHARACTERS_MAX),
      memory: session.proxy?.memory,
      timeoutMs: this.timeoutMs,
      refreshTime: () => this.#refreshTime(),
    };
  }

  /** The client's copy of the shard map. Refreshed after each `moved` response. */
  get map(): ShardMap {
    return this.#session.calls.directory.shards.map;
  }

  /** Updates the copy of the shard map. A client that refuses sharded keys keeps none. */
  async fetchMap(target: Target, consistency: Consistency, options: AskOptions): Promise<ShardMap> {
    if (this.isOnlyUnsharded) return this.map;
    const { body } = await this.ask(target, { kind: "map", known: 0, consistency }, options);
    this.#session.calls.directory.learnMap(body.content);
    return this.map;
  }

  /** How many times the client has switched to a restored cluster. */
  get restores(): number {
    return this.#session.calls.directory.restores;
  }

  /** In the gateway process: counts what a request keeps apart from its answers. Throws `overloaded` if that has no room. */
  keep(bytes: number): void {
    const account = this.#session.proxy?.memory?.account;
    if (account !== undefined && !account.admit("stream", bytes)) throw new KvdError(NO_MEMORY);
  }

  get bounds(): Bounds {
    return this.#session.bounds;
  }

  get isOnlyUnsharded(): boolean {
    return this.#session.options.onlyUnsharded ?? false;
  }

  /** Returns a caller pinned to this group. Requests for keys that it does not own fail with `moved`. */
  in(group: GroupId): Caller {
    return new Caller({ ...this.#session, group });
  }

  ask<Sent extends Question>(
    target: Target,
    question: Sent,
    options: AskOptions,
  ): Promise<ReplyTo<Sent["kind"]>> {
    const [context, routed] = [this.#exchangeDeps, this.#inGroup(target)];
    if (question.kind !== "watch" || !options.mayShare)
      return this.#ask(new QuestionExchange(context, routed, options, question));
    const { polls, rights } = this.#session;
    const terms = { ...options, polls, principal: rights === undefined ? "" : senderName(rights) };
    return this.#ask(new PollExchange(context, routed, terms, question));
  }

  /** Like `ask`, for a linearizable get of the current value. */
  get(target: Target, key: Uint8Array, options: AskOptions): Promise<ReplyTo<"get">> {
    return this.#ask(new Get(this.#exchangeDeps, this.#inGroup(target), options, key));
  }

  /** Asks the cluster to execute an operation. Rejects when `make` throws. */
  change<Kind extends Operation["kind"]>(
    make: () => Extract<Operation, { kind: Kind }>,
    options: ChangeOptions,
  ): Promise<Extract<Result, { kind: Kind }> & Answered> {
    // An async function would cost a second promise and its own frame.
    try {
      objectOf(options, "options");
      return this.#change(make(), options) as Promise<Extract<Result, { kind: Kind }> & Answered>;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** The exchange validates the reply kind. */
  #ask<Expected extends Reply>(exchange: QuestionExchange | Get): Promise<Expected> {
    const { rights, clock } = this.#session;
    const forbidden = rights && forbiddenRequest(rights, exchange.request(1, 1));
    if (forbidden !== undefined) return Promise.reject(exchange.label(new KvdError(forbidden)));
    return exchange.run(clock.nowMs()) as Promise<Expected>;
  }

  /** Throws for an invalid or forbidden operation. */
  #change(wanted: Operation, options: ChangeOptions): Promise<Result & Answered> {
    const { rights, calls, clock, writer } = this.#session;
    validateChangeOptions(options, wanted.kind);
    const operation = rights === undefined ? wanted : narrowed(rights, wanted);
    const refused = invalidReason(operation) ?? (rights && forbiddenChange(rights, operation));
    if (refused !== undefined)
      throw labelledChange(new KvdError(verdictOnRepeat(refused, options)), operation);
    const nowMs = clock.nowMs();
    writer.countSleep(nowMs);
    const isTimeOld = calls.time.isKnown && calls.time.ageMs(nowMs) > TIME_AGE_MS_MAX;
    return isTimeOld
      ? this.#runWithNewTime(withOwnBytes(operation), ownCopy(options))
      : this.#run(operation, options, nowMs);
  }

  async #runWithNewTime(operation: Operation, options: ChangeOptions): Promise<Result & Answered> {
    await this.#refreshTime();
    return this.#run(operation, options, this.clock.nowMs());
  }

  #run(operation: Operation, options: ChangeOptions, nowMs: number): Promise<Result & Answered> {
    const timeoutMs = options.timeoutMs ?? this.timeoutMs;
    const repeatableMs = this.#session.options.repeatableMs ?? repeatableMsOf(timeoutMs);
    const ids = (options.requestId ?? options.identity) === undefined ? options : ownCopy(options);
    const mutation = this.#session.writer.begin(operation, repeatableMs, ids);
    const target = this.#inGroup(executorOf(operation));
    const answer = new WriteExchange(this.#exchangeDeps, target, options, mutation).run(nowMs);
    if (mutation.command === undefined) mutation.operation = withOwnBytes(operation);
    return answer;
  }

  #inGroup(target: Target): Target {
    const { group } = this.#session;
    return group === undefined ? target : { ...target, group };
  }

  /** Fetches cluster time from the leader. Keeps the previous estimate on failure. */
  #refreshTime(): Promise<void> {
    this.#refreshing ??= this.ask({ kind: "leader" }, { kind: "status" }, { timeoutMs: 1_000 })
      .then(({ body: { status } }) => {
        // A node with a known leader reports the leader's time.
        this.#session.calls.time.learn(status.timeMs, this.clock.nowMs(), status.leader !== undefined);
      })
      .catch(() => undefined)
      .finally(() => {
        this.#refreshing = undefined;
      });
    return this.#refreshing;
  }
}
