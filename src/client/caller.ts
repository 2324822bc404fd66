import { type ErrorCode, type Failure, failure, KvdError } from "../base/errors.ts";
import type { GroupId } from "../base/ids.ts";
import { DEADLINE_AHEAD_MS_MAX } from "../base/limits.ts";
import type { Clock } from "../base/seams.ts";
import type { Operation, Result } from "../kv/command.ts";
import { invalidReason } from "../kv/invalid-reason.ts";
import { narrowed, type Rights } from "../kv/rights.ts";
import type { Reply, ReplyBody } from "../wire/reply-messages.ts";
import type { Request } from "../wire/request-messages.ts";
import { forbiddenChange, forbiddenRequest } from "../wire/request-rights.ts";
import type { Call, CallOptions } from "./call.ts";
import type { Dispatcher } from "./dispatcher.ts";
import { objectOf } from "./misuse.ts";
import { refuseUnfitChangeOptions } from "./option-names.ts";
import type { ChangeOptions, ClientOptions, RequestOptions } from "./options.ts";
import type { Answered } from "./replies.ts";
import type { Target } from "./target.ts";
import { executorOf } from "./target.ts";
import type { Mutation, Writer } from "./writer.ts";

const TIMEOUT_MS = 5_000;
/** Leaves a margin, because this client's estimate of cluster time may be ahead. */
const REPEATABLE_MS_MAX = DEADLINE_AHEAD_MS_MAX - 60_000;
/** Clocks drift, so an older sample of cluster time is refreshed before a deadline is computed from it. */
const TIME_AGE_MS_MAX = 60_000;

type Answer<Kind extends ReplyBody["kind"]> = Extract<ReplyBody, { kind: Kind }>;

export interface CallerDeps {
  readonly dispatcher: Dispatcher;
  readonly writer: Writer;
  readonly clock: Clock;
  readonly options: ClientOptions;
  /** The rights that requests are restricted to; undefined: no restriction. */
  readonly rights: Rights | undefined;
  /** The group of all requests; by default each goes where its keys are. */
  readonly group?: GroupId;
}

interface AskOptions extends RequestOptions {
  /** For how long the node may wait before it answers; 0 by default. */
  readonly waitMs?: number;
  /** A retryable refusal that ends the request all the same. */
  readonly lastingCode?: ErrorCode;
}

/** Turns requests into promises of their answers. Refuses invalid ones without asking the cluster. */
export class Caller {
  /** The default time-out of a request. */
  readonly timeoutMs: number;
  readonly #deps: CallerDeps;
  #refreshing: Promise<void> | undefined;

  constructor(deps: CallerDeps) {
    this.#deps = deps;
    this.timeoutMs = deps.options.timeoutMs ?? TIMEOUT_MS;
  }

  /** A caller whose requests all go to this group, and end with `moved` if it does not have their keys. */
  in(group: GroupId): Caller {
    return new Caller({ ...this.#deps, group });
  }

  /** Asks for something that changes nothing. */
  ask(target: Target, request: CallOptions["request"], options: AskOptions): Promise<Reply> {
    const { rights } = this.#deps;
    const forbidden = rights && forbiddenRequest(rights, request(1, 1));
    if (forbidden !== undefined) return Promise.reject(new KvdError(forbidden));
    return this.#call({ target, changes: false, request, options });
  }

  /** Asks the cluster to execute an operation. Rejects when `make` throws. */
  async change<Kind extends Operation["kind"]>(
    make: () => Extract<Operation, { kind: Kind }>,
    options: ChangeOptions,
  ): Promise<Extract<Result, { kind: Kind }> & Answered> {
    objectOf(options, "options");
    const operation = make();
    refuseUnfitChangeOptions(options, operation.kind);
    const reply = await this.#mutate(operation, options);
    const { result, repeated } = expectBody(reply, "result");
    if (result.kind !== operation.kind) throw surprising(reply);
    // The result was decoded for this caller, so it can be extended in place. A copy took a tenth of a put's time.
    const answer = result as Extract<Result, { kind: Kind }> & { servedBy: string; repeated?: true };
    answer.servedBy = reply.servedBy;
    if (repeated !== undefined) answer.repeated = repeated;
    return answer;
  }

  #mutate(wanted: Operation, options: ChangeOptions): Promise<Reply> {
    const { rights, dispatcher, clock } = this.#deps;
    const operation = rights === undefined ? wanted : narrowed(rights, wanted);
    const refused = invalidReason(operation) ?? (rights && forbiddenChange(rights, operation));
    if (refused !== undefined) return Promise.reject(new KvdError(refused));
    const age = dispatcher.time.ageMs(clock.nowMs());
    if (age > TIME_AGE_MS_MAX && age !== Number.POSITIVE_INFINITY) {
      return this.#refreshTime().then(() => this.#startMutation(operation, options));
    }
    return this.#startMutation(operation, options);
  }

  #startMutation(operation: Operation, options: ChangeOptions): Promise<Reply> {
    const timeoutMs = options.timeoutMs ?? this.timeoutMs;
    const repeatableMs = this.#deps.options.repeatableMs ?? Math.min(timeoutMs + 10_000, REPEATABLE_MS_MAX);
    const mutation = this.#deps.writer.begin(operation, repeatableMs, options);
    const request = (id: number, remainingMs: number): Request =>
      this.#deps.writer.request(mutation, id, remainingMs);
    return this.#call({ target: executorOf(operation), changes: true, request, options, mutation });
  }

  #call(call: {
    readonly target: Target;
    readonly changes: boolean;
    readonly request: CallOptions["request"];
    readonly options: AskOptions;
    readonly mutation?: Mutation;
  }): Promise<Reply> {
    const { mutation } = call;
    const timeoutMs = call.options.timeoutMs ?? this.timeoutMs;
    const { signal, waitMs = 0, lastingCode } = call.options;
    return new Promise((resolve, reject) => {
      let started: Call | undefined;
      const onAbort = (): void => {
        if (started !== undefined) this.#deps.dispatcher.abandon(started, "aborted by the caller");
      };
      const settle = (reply: Reply): void => {
        signal?.removeEventListener("abort", onAbort);
        if (mutation !== undefined) this.#deps.writer.finish(mutation, "answered");
        resolve(reply);
      };
      const fail = (final: Failure): void => {
        if (mutation !== undefined && this.#deps.writer.canDateAnew(mutation, final)) {
          void this.#refreshTime().then(begin);
          return;
        }
        signal?.removeEventListener("abort", onAbort);
        if (mutation !== undefined) this.#deps.writer.finish(mutation, final.outcome);
        // The deadline may have come from a wrong estimate of cluster time, so refresh the estimate.
        if (final.code === "expired") void this.#refreshTime();
        reject(
          new KvdError(final, mutation === undefined ? undefined : this.#deps.writer.requestIdText(mutation)),
        );
      };
      const { changes, request } = call;
      const { group } = this.#deps;
      const target = group === undefined ? call.target : { ...call.target, group };
      const giveUpMs = this.#deps.clock.nowMs() + timeoutMs;
      const begin = (): void => {
        if (signal?.aborted === true) {
          fail(failure("timeout", "not_applied", "aborted by the caller"));
          return;
        }
        started = this.#deps.dispatcher.start({
          target,
          changes,
          timeoutMs,
          giveUpMs,
          waitMs,
          lastingCode,
          request,
          settle,
          fail,
        });
      };
      signal?.addEventListener("abort", onAbort, { once: true });
      begin();
    });
  }

  /** Asks the leader for cluster time. On failure the old estimate stays. */
  #refreshTime(): Promise<void> {
    this.#refreshing ??= this.ask({ kind: "leader" }, (id) => ({ kind: "status", id }), { timeoutMs: 1_000 })
      .then((reply) => {
        const { status } = expectBody(reply, "status");
        // A node that knows a leader has that leader's time.
        this.#deps.dispatcher.time.learn(
          status.timeMs,
          this.#deps.clock.nowMs(),
          status.leader !== undefined,
        );
      })
      .catch(() => undefined)
      .finally(() => {
        this.#refreshing = undefined;
      });
    return this.#refreshing;
  }
}

/** Returns the body of a reply. Throws unless it has the expected kind. */
export function expectBody<Kind extends ReplyBody["kind"]>(reply: Reply, kind: Kind): Answer<Kind> {
  if (reply.body.kind !== kind) throw surprising(reply);
  return reply.body as Answer<Kind>;
}

function surprising(reply: Reply): KvdError {
  const message = `${reply.servedBy} sent an unexpected reply of kind ${reply.body.kind}`;
  return new KvdError(failure("bad_request", "unknown", message));
}
