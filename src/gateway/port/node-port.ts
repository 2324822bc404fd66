// The etcd listener's interface to its node: execute an operation, read, and follow changes. Requests use the wire format,
// and keys and changes are returned in etcd's encoding, so nothing is converted twice.

import type { Reservation } from "../../core/admission/account.ts";
import { assert } from "../../core/base/assert.ts";
import type { Bounds } from "../../core/base/bounds.ts";
import { failure, KvdError } from "../../core/base/errors.ts";
import { DEFAULT_TIMEOUT_MS, EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import { type RequestOptions, SHARDED } from "../../core/calls/call.ts";
import { type AnswerTo, type Question, type QuestionKind, requestOf } from "../../core/calls/question.ts";
import type { IdOptions } from "../../core/calls/request-id.ts";
import { repeatableMsOf, senderOf } from "../../core/calls/writer.ts";
import { narrowed, type Rights } from "../../core/kv/access/rights.ts";
import type { Operation, Result } from "../../core/kv/command.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import {
  type Answer,
  type Changes,
  NO_PAGES,
  type Page,
  type PageQueries,
} from "../../core/wire/port-codec.ts";
import type { Consistency, Request } from "../../core/wire/request-messages.ts";
import { forbiddenChange, forbiddenRequest } from "../../core/wire/request-rights.ts";
import type { CallStream, Sending } from "./call-stream.ts";

/** The long-poll timeout for changes. */
const WAIT_MS = 5_000;
const WATCH = { kind: "watch", limit: EVENTS_PAGE_MAX, bytesMax: EVENTS_PAGE_BYTES_MAX } as const;

/** The principal and timeout of a request from the etcd listener. */
export interface PortOptions extends RequestOptions {
  readonly timeoutMs: number;
  /** Undefined means all permissions. */
  readonly rights: Rights | undefined;
  /** The caller's IP address, for the audit trail. */
  readonly source?: string;
  /** Counts the answers against the caller's request. */
  readonly memory?: Reservation | undefined;
}

/** Keys and changes come in etcd's encoding. */
type PortAnswer<Kind extends QuestionKind> = Kind extends "get" | "range"
  ? Page
  : Kind extends "watch"
    ? Changes
    : AnswerTo<Kind>;

/** `revision` is the store revision. `pages` holds the requested pages, possibly only the first ones. */
type Answered<Body> = Body & { readonly revision: number; readonly pages: readonly Page[] };

/** Changes in a range starting at a revision, skipping the first `skip`. `previous` includes previous records. */
export interface Followed extends KeyInterval {
  readonly previous: boolean;
  readonly from: number;
  readonly skip: number;
  /** Whether to long-poll if there are no changes. */
  readonly waits: boolean;
}

/** Each method sends one request and may reject with a KvdError. Sharded keys fail: etcd revisions are global. */
export class NodePort {
  readonly #stream: CallStream;
  readonly #options: PortOptions;

  /** Defaults to all permissions, which is only for internal queries, never for a client's keys. */
  constructor(
    stream: CallStream,
    options: PortOptions = { timeoutMs: DEFAULT_TIMEOUT_MS, rights: undefined },
  ) {
    this.#stream = stream;
    this.#options = options;
  }

  /** Returns a copy of the port with overridden options, such as a caller's. */
  with(options: Partial<PortOptions>): NodePort {
    return new NodePort(this.#stream, Object.assign({}, this.#options, options));
  }

  get bounds(): Bounds {
    return this.#stream.bounds;
  }

  /** Reads at this level reflect everything this gateway has observed, and need no leader. */
  get sequential(): Consistency {
    return { level: "sequential", token: this.#stream.token };
  }

  /** Executes the operation at most once. The leader refuses it if it is invalid. */
  async execute<Wanted extends Operation>(
    wanted: Wanted,
    pages = NO_PAGES,
    named: IdOptions = {},
  ): Promise<Answered<Extract<Result, { kind: Wanted["kind"] }>>> {
    const { rights, source, timeoutMs } = this.#options;
    const operation = rights === undefined ? wanted : narrowed(rights, wanted);
    // In an unencrypted cluster, only etcd API clients are subject to permissions.
    const forbidden = rights && forbiddenChange(rights, operation);
    if (forbidden !== undefined) throw new KvdError(forbidden);
    const { writer } = this.#stream;
    const mutation = writer.begin(operation, repeatableMsOf(timeoutMs), named);
    try {
      const reply = await this.#call(pages, {
        request: (id, leftMs) =>
          writer.request(mutation, id, leftMs, { principal: rights && senderOf(rights), source }),
        // The rejection updated the gateway's estimate of cluster time.
        repeatInMs: (refusal) => (writer.resetDeadline(mutation, refusal) ? 0 : undefined),
        changes: true,
      });
      writer.finish(mutation, "answered");
      assert(
        reply.kind === "result" && reply.result.kind === wanted.kind,
        "a result has its operation's kind",
      );
      return Object.assign(reply.result as Extract<Result, { kind: Wanted["kind"] }>, { pages: reply.pages });
    } catch (error) {
      if (!(error instanceof KvdError)) throw error;
      writer.finish(mutation, error.failure.outcome);
      throw Object.assign(error, { requestId: writer.requestIdText(mutation) });
    }
  }

  read<Sent extends Question>(
    question: Sent,
    pages = NO_PAGES,
    onPart?: Sending["onPart"],
  ): Promise<Answered<PortAnswer<Sent["kind"]>>> {
    const { rights } = this.#options;
    const asked: Request = Object.assign(requestOf(question, 0, 0), rights && { reader: senderOf(rights) });
    const forbidden = rights && forbiddenRequest(rights, asked);
    if (forbidden !== undefined) return Promise.reject(new KvdError(forbidden));
    const request = (id: number, timeoutMs: number) => Object.assign(asked, { id, timeoutMs });
    return this.#call(pages, { request, changes: false, onPart }) as Promise<never>;
  }

  /** Fetches a page of changes. During a long poll, changes stream to `onPart`; the response has the remainder. */
  follow({ waits, ...followed }: Followed, onPart?: (part: Changes) => void) {
    const waitMs = waits ? WAIT_MS : 0;
    const question = { ...WATCH, ...followed, waitMs, ...(onPart && { inParts: true as const }) };
    return this.with({ timeoutMs: waitMs + this.#options.timeoutMs }).read(
      question,
      NO_PAGES,
      onPart as Sending["onPart"],
    );
  }

  #call(
    queries: PageQueries,
    { changes, request, repeatInMs, onPart }: Pick<Sending, "changes" | "request" | "repeatInMs" | "onPart">,
  ): Promise<Answered<Answer["body"]>> {
    const { timeoutMs, requester, memory, signal } = this.#options;
    const pages: Page[] = [];
    return new Promise((resolve, reject) => {
      const abort = (): void => this.#stream.abandon(open, "aborted by the caller");
      const open = this.#stream.start({
        timeoutMs,
        giveUpMs: this.#stream.clock.nowMs() + timeoutMs,
        requester,
        memory,
        pages: queries,
        changes,
        request,
        repeatInMs,
        onPart: onPart ?? ((page) => pages.push(page as Page)),
        settle({ body, revision }) {
          signal?.removeEventListener("abort", abort);
          resolve(Object.assign(body, { revision, pages }));
        },
        fail(final) {
          signal?.removeEventListener("abort", abort);
          const isSharded = final.code === "moved" || final.code === "cross_shard";
          reject(new KvdError(isSharded ? failure("bad_request", final.outcome, SHARDED) : final));
        },
      });
      if (signal?.aborted) abort();
      else if (open.state.kind !== "ended") signal?.addEventListener("abort", abort);
    });
  }
}
