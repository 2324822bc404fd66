// Requests from the gateway process to its node. The stream between them is reliable, and the node retries transient
// failures (`node/runtime/replies/gateway-port.ts`), so this side sends each request once and waits for the response, unless
// that has no room in memory. The node's queue schedules the requests and distinguishes the gateway's clients.
// Deadlines are enforced here, because a frozen node could not enforce them.

import { LONGEST_BYTES_MAX, NO_MEMORY, type Reservation } from "../../core/admission/account.ts";
import { LIGHT, OVERLOAD_MS } from "../../core/admission/fair-queue.ts";
import { assert } from "../../core/base/assert.ts";
import { BOUNDS, type Bounds } from "../../core/base/bounds.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { type Failure, failure } from "../../core/base/errors.ts";
import { ROOT_GROUP, type Slot } from "../../core/base/ids.ts";
import type { Clock, MessageStream, Random, Timer, Timers } from "../../core/base/seams.ts";
import { SerialMap } from "../../core/base/serial-map.ts";
import {
  type CallRecord,
  type CallTerms,
  givenUp,
  type Requester,
  timeUp,
  verdict,
} from "../../core/calls/call.ts";
import { ClusterTime } from "../../core/calls/cluster-time.ts";
import { Writer } from "../../core/calls/writer.ts";
import { CLIENT_BYTES } from "../../core/kv/command.ts";
import { encodeRequest } from "../../core/wire/client-codec.ts";
import {
  type Answer,
  BEGUN,
  type Changes,
  decodeNodeMessage,
  encodeCallHead,
  HELLO,
  type Need,
  NO_PAGES,
  type Page,
  type PageQueries,
  RIGHTS_CHANGED,
  UNSENT_BYTES_MAX,
} from "../../core/wire/port-codec.ts";
import { LongWrites } from "./long-writes.ts";

/** Minimum interval between checks of open requests, and the maximum while any may be queued at the node. */
const SWEEP_MS = 50;
/** A caller has priority for this long after its first response, so a slow one cannot block the others. */
const FIRST_MS = 5_000;
/** The largest timeout that fits in a call header. */
const TIMEOUT_MS_MAX = 2 ** 31;
const FULL = failure(
  "overloaded",
  "not_applied",
  "the node cannot keep up with incoming requests; try again later",
);
const TOO_LONG = failure(
  "too_large",
  "not_applied",
  `the response would take more than ${LONGEST_BYTES_MAX / 2 ** 20} MiB of memory; request fewer keys, or stream them`,
);
/** A write may return this much without a reservation. */
const UNRESERVED_BYTES_MAX = 64 * 1024;
/** What the objects of a key, a change or a lease add to each copy of an answer. */
const ITEM_BYTES = 64;
/** A repeated answer has other numbers in its head. */
const SLACK_BYTES = 256;
const NODE_ENDED = failure("unavailable", "not_applied", "this node has stopped; try another");
/** Clocks drift, so any new sample of cluster time replaces one older than this. */
const TIME_AGE_MS_MAX = 60_000;
const OWN_HEAD = encodeCallHead({
  timeoutMs: 0,
  sender: "",
  connection: BEGUN,
  forEtcd: false,
  resultBytesMax: 0,
  pages: NO_PAGES,
});

/** Describes a call. The stream calls `settle` or `fail`, exactly once. */
export interface Sending extends CallTerms {
  /** Set for etcd API requests, whose keys and changes use etcd's encoding. */
  readonly pages?: PageQueries;
  /** Receives each page requested by `pages`, and each batch of changes. */
  readonly onPart?: ((part: Page | Changes) => void) | undefined;
  /** The delay before retrying with a corrected request. Undefined if the rejection is final. */
  readonly repeatInMs?: ((refusal: Failure, answer: Answer) => number | undefined) | undefined;
  settle(answer: Answer): void;
}

/** The node has the request. */
interface Sent {
  readonly kind: "sent";
  isCancelled: boolean;
  /** Set once one of its pages had no room. The caller identifies pages by their order, so it gets no later one. */
  lacksPage: boolean;
}

type CallState = Sent | { readonly kind: "unsent" | "awaitingMemory" | "ended" };

const UNSENT: CallState = { kind: "unsent" };
const AWAITING_MEMORY: CallState = { kind: "awaitingMemory" };
const ENDED: CallState = { kind: "ended" };

interface StreamCall extends CallRecord {
  readonly options: Sending;
  id: number;
  state: CallState;
  /** The memory for its answer, once one has had no room. */
  reserved: Reservation | undefined;
}

/** The gateway's end of the stream, which the etcd listener and the library share. */
export class CallStream {
  readonly time = new ClusterTime();
  readonly clock: Clock;
  readonly bounds: Bounds;
  /** Identifies the etcd listener's writes. */
  readonly writer: Writer;
  /** The highest applied slot seen in any response. */
  token = 0 as Slot;
  /** Empty until the node's welcome message arrives. */
  clusterId: Uint8Array = EMPTY_BYTES;
  readonly #stream: MessageStream;
  readonly #timers: Timers;
  readonly #open = new SerialMap<StreamCall>();
  readonly #numbers = new WeakMap<object, number>();
  readonly #longWrites: LongWrites<StreamCall>;
  readonly #renewRights: (() => Promise<unknown>) | undefined;
  /** Messages buffered while the gateway reloads permissions. */
  #held: Uint8Array[] | undefined;
  #lastId = 0;
  #lastNumber = BEGUN;
  #sweeping: { readonly timer: Timer; readonly atMs: number } | undefined;
  #reportedMs = Number.NEGATIVE_INFINITY;
  #isFlushDue = false;
  #isClosed = false;

  /** `renewRights` reloads the principals and cancels requests that have lost a permission. Later responses wait for it. */
  constructor(
    stream: MessageStream,
    {
      clock,
      timers,
      random,
      bounds = BOUNDS,
    }: { clock: Clock; timers: Timers; random: Random; bounds?: Bounds | undefined },
    renewRights?: () => Promise<unknown>,
  ) {
    this.#renewRights = renewRights;
    this.#stream = stream;
    this.clock = clock;
    this.bounds = bounds;
    this.#timers = timers;
    this.writer = new Writer(random.bytes(CLIENT_BYTES), this.time, clock);
    this.#longWrites = new LongWrites(stream);
    stream.onMessage((message) => this.#onMessage(message));
    stream.onDrain?.(() => this.#sendLongWrites());
    this.#write(HELLO, EMPTY_BYTES);
  }

  start(options: Sending): StreamCall {
    const call = {
      options,
      id: 0,
      state: UNSENT,
      reserved: undefined,
      group: ROOT_GROUP,
      isDoubtful: false,
      lastFailure: undefined,
    };
    this.#reopen(call, UNSENT);
    options.memory?.onRequest();
    if (this.#isClosed) this.#fail(call, NODE_ENDED);
    // Its account is closed, so nothing would count the answer.
    else if (options.requester?.isOver && !options.changes) this.abandon(call, "the caller disconnected");
    // A write needs cluster time, which comes with the welcome.
    else if (this.time.isKnown) this.#send(call);
    this.#sweepBy(options.giveUpMs);
    return call;
  }

  /** Assigns a new id, so that late parts of an earlier response are ignored. */
  #reopen(call: StreamCall, state: CallState): void {
    call.state = state;
    if (call.id > 0) this.#open.delete(call.id);
    call.id = ++this.#lastId;
    this.#open.set(call.id, call);
  }

  #send(call: StreamCall, isDue = false): void {
    assert(call.state === UNSENT, "the node has one request of an open call at most");
    const { options } = call;
    const { requester, pages, memory } = options;
    const nowMs = this.clock.nowMs();
    const timeoutMs = Math.max(1, Math.ceil(options.giveUpMs - nowMs));
    const request = options.request(call.id, timeoutMs);
    const bytes = request.kind === "mutate" ? request.command.length : 0;
    if (!isDue && this.#longWrites.keepsBack(call, bytes)) {
      call.lastFailure = FULL;
      return this.#sweepBy(nowMs + SWEEP_MS);
    }
    if (this.#stream.unsentBytes > UNSENT_BYTES_MAX) return this.#fail(call, verdict(call, FULL));
    call.group = request.group ?? ROOT_GROUP;
    call.state = { kind: "sent", isCancelled: false, lacksPage: false };
    const head = encodeCallHead({
      timeoutMs: Math.min(timeoutMs, TIMEOUT_MS_MAX),
      sender: requester?.sender ?? "",
      connection: requester === undefined ? BEGUN : this.#connectionOf(requester, nowMs),
      forEtcd: pages !== undefined,
      // The etcd API gets values as pages, which it can discard.
      resultBytesMax: memory && pages === undefined ? (call.reserved?.bytes ?? 0) + UNRESERVED_BYTES_MAX : 0,
      pages: pages ?? NO_PAGES,
    });
    this.#write(head, encodeRequest(request));
  }

  #sendLongWrites(): void {
    for (const call of this.#longWrites.due()) {
      const { giveUpMs, timeoutMs, requester } = call.options;
      // A request that has used half its timeout would finish too late. Rejecting it at its deadline throttles the sender.
      if (call.state === ENDED || requester?.isOver || giveUpMs - this.clock.nowMs() < timeoutMs / 2)
        continue;
      call.lastFailure = undefined;
      this.#send(call, true);
    }
  }

  /**
   * Finish a sender's current operation before starting its next. If thirty long lists were interleaved page by page,
   * all of them would time out.
   */
  #connectionOf(requester: Requester, nowMs: number): number {
    const { begunMs, isStream, connection } = requester;
    if (begunMs === undefined || isStream) return this.#numberOf(connection);
    return nowMs - begunMs < FIRST_MS ? BEGUN : this.#numberOf(requester);
  }

  #numberOf(connection: object): number {
    const known = this.#numbers.get(connection);
    if (known !== undefined) return known;
    this.#lastNumber = (this.#lastNumber % 2 ** 30) + 1;
    this.#numbers.set(connection, this.#lastNumber);
    return this.#lastNumber;
  }

  #write(head: Uint8Array, body: Uint8Array): void {
    this.#stream.send(head, body);
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#timers.soon(() => {
      this.#isFlushDue = false;
      this.#stream.flush();
    });
  }

  #onMessage(message: Uint8Array): void {
    // The node has exited, and this process is about to exit too.
    if (message.length === 0) return this.close();
    if (this.#held !== undefined) return void this.#held.push(message);
    if (message[0] === RIGHTS_CHANGED[0]) return this.#holdForRights();
    const read = decodeNodeMessage(message);
    const [nowMs, body] = [this.clock.nowMs(), "answer" in read ? read.answer.body : undefined];
    // A message may have waited in the stream, so an earlier time seldom proves that the estimate is ahead.
    const isAhead = body?.kind === "failure" && body.failure.code === "deadline_too_far";
    this.time.learn(read.timeMs, nowMs, isAhead || this.time.ageMs(nowMs) > TIME_AGE_MS_MAX);
    if ("answer" in read) return this.#onAnswer(read.answer, message.length);
    if ("need" in read) return this.#onNeed(read.need);
    assert(this.clusterId.length === 0, "the node welcomes a gateway once");
    this.clusterId = read.clusterId;
    for (const call of this.#open.values()) if (call.state === UNSENT) this.#send(call);
  }

  #holdForRights(): void {
    if (this.#renewRights === undefined) return;
    const held: Uint8Array[] = [];
    this.#held = held;
    void this.#renewRights().then(() => {
      this.#held = undefined;
      for (const message of held) this.#onMessage(message);
    });
  }

  #onAnswer(answer: Answer, messageBytes: number): void {
    if (answer.applied > this.token) this.token = answer.applied;
    const call = this.#open.get(answer.id);
    if (call === undefined) return;
    const [{ options, state }, { body }] = [call, answer];
    assert(state.kind === "sent", "the node answers only the calls that it has");
    if (body.kind === "failure") return this.#onRefusal(call, state, body.failure, answer);
    const { memory } = options;
    const bytes = messageBytes + ITEM_BYTES * itemsIn(body);
    if (body.kind === "changes" && body.isPart) return options.onPart?.(body);
    if (body.kind === "page" && options.pages !== NO_PAGES) {
      state.lacksPage ||= memory?.take(bytes) === false;
      return state.lacksPage ? undefined : options.onPart?.(body);
    }
    if (memory !== undefined && !this.#count(call, memory, bytes)) return;
    if (options.requester !== undefined) options.requester.begunMs ??= this.clock.nowMs();
    this.#end(call);
    options.settle(answer);
  }

  #onNeed({ id, bytes }: Need): void {
    const call = this.#open.get(id);
    if (call?.options.memory === undefined) return;
    this.#repeatWith(call, call.options.memory, bytes);
  }

  /** Counts a final answer. Returns false if it must be discarded; the call then waits or has failed. */
  #count(call: StreamCall, memory: Reservation, bytes: number): boolean {
    const { reserved, options } = call;
    const excessBytes = bytes - (reserved?.bytes ?? 0);
    // The result of a write cannot be fetched again. Nor can the small answer after pages, which the caller has already.
    if (options.changes || (options.pages ?? NO_PAGES) !== NO_PAGES) {
      if (options.changes && excessBytes > UNRESERVED_BYTES_MAX && memory.account.isExhausted)
        this.#fail(call, { ...NO_MEMORY, outcome: "unknown" });
      else memory.charge(bytes, reserved);
    } else if (memory.account.wouldExceed(excessBytes)) this.#fail(call, TOO_LONG);
    else if (!memory.take(bytes, reserved)) {
      this.#repeatWith(call, memory, bytes + SLACK_BYTES);
      return false;
    }
    return call.state !== ENDED;
  }

  /** Sends a request again, which has had no effect, once this much memory is reserved for its answer. */
  #repeatWith(call: StreamCall, { account }: Reservation, bytes: number): void {
    this.#reopen(call, AWAITING_MEMORY);
    call.lastFailure = NO_MEMORY;
    call.reserved?.[Symbol.dispose]();
    call.reserved = account.reserve();
    call.reserved.wait(bytes, () => {
      call.state = UNSENT;
      const { requester } = call.options;
      // It holds memory now, so it must not queue at the node behind the requests that will wait for that.
      if (requester !== undefined) requester.begunMs = this.clock.nowMs();
      if (this.#isClosed) this.abandon(call, NODE_ENDED.message);
      else if (requester?.isOver) this.abandon(call, "the caller disconnected");
      else this.#send(call);
    });
  }

  /** A rejection is final for this request. Only a new request can succeed, sent to a new owner or with a new id. */
  #onRefusal(call: StreamCall, { isCancelled }: Sent, refusal: Failure, answer: Answer): void {
    const { code } = refusal;
    call.isDoubtful ||= refusal.outcome === "unknown";
    call.lastFailure = refusal;
    this.#reopen(call, UNSENT);
    const pauseMs = call.options.repeatInMs?.(refusal, answer);
    if (pauseMs !== undefined)
      return void this.#timers.after(pauseMs, () => call.state === UNSENT && this.#send(call));
    // A node that lags because of its disk fails fast, so the client has time to try another.
    const isSentAway = code === "behind" && call.options.giveUpMs - this.clock.nowMs() > 2 * SWEEP_MS;
    // The node retries other requests until just before the deadline, so they are reported as timeouts.
    if (!refusal.retryable || isCancelled || isSentAway || ["moved", "overloaded", "no_space"].includes(code))
      this.#fail(call, verdict(call, refusal));
  }

  abandon(call: StreamCall, reason: string): void {
    if (call.state === ENDED) return;
    this.#cancel(call);
    this.#fail(call, givenUp(call, reason, call.state.kind === "sent"));
  }

  /** Cancels the request if it is still queued at the node. */
  #cancel({ id, group, state }: StreamCall): void {
    if (state.kind !== "sent" || state.isCancelled || this.#isClosed) return;
    state.isCancelled = true;
    this.#write(OWN_HEAD, encodeRequest({ kind: "cancel", id, group }));
  }

  /** Notifies the node so that it can raise an alarm. */
  noteWait(overloadedBy: string, waitedMs: number): void {
    if (waitedMs < OVERLOAD_MS || this.clock.nowMs() - this.#reportedMs < OVERLOAD_MS) return;
    this.#reportedMs = this.clock.nowMs();
    this.#write(OWN_HEAD, encodeRequest({ kind: "ping", id: 0, overloadedBy }));
  }

  close(): void {
    this.#isClosed = true;
    this.#sweeping?.timer.cancel();
    for (const call of this.#open.values()) this.abandon(call, NODE_ENDED.message);
  }

  #end(call: StreamCall): void {
    assert(call.state !== ENDED, "a call ends once");
    this.#open.delete(call.id);
    call.state = ENDED;
    call.reserved?.[Symbol.dispose]();
  }

  #fail(call: StreamCall, final: Failure): void {
    this.#end(call);
    call.options.fail(final);
  }

  #sweepBy(dueMs: number): void {
    const nowMs = this.clock.nowMs();
    const atMs = this.#open.size > LIGHT.openMax ? Math.min(dueMs, nowMs + SWEEP_MS) : dueMs;
    if (this.#isClosed || atMs >= (this.#sweeping?.atMs ?? Number.POSITIVE_INFINITY)) return;
    this.#sweeping?.timer.cancel();
    // After a process stall, read pending responses first.
    const timer = this.#timers.after(Math.max(0, atMs - nowMs), () => this.#timers.soon(() => this.#sweep()));
    this.#sweeping = { timer, atMs };
  }

  #sweep(): void {
    const nowMs = this.clock.nowMs();
    let dueMs = Number.POSITIVE_INFINITY;
    this.#sweeping?.timer.cancel();
    this.#sweeping = undefined;
    for (const call of this.#open.values()) {
      const { giveUpMs, requester, changes } = call.options;
      if (call.state === ENDED) continue;
      if (nowMs >= giveUpMs) {
        this.#cancel(call);
        this.#fail(call, timeUp(call, "", call.state.kind === "sent"));
      } else if (requester?.isOver && !changes) this.abandon(call, "the caller disconnected");
      else {
        // A write stays open, because its caller may need to complete the remaining steps.
        if (requester?.isOver) this.#cancel(call);
        dueMs = Math.min(dueMs, giveUpMs);
      }
    }
    this.#sendLongWrites();
    this.#longWrites.prune((call) => call.state === ENDED);
    this.#sweepBy(this.#longWrites.isEmpty ? Math.max(dueMs, nowMs + SWEEP_MS) : nowMs + SWEEP_MS);
  }
}

function itemsIn(body: Answer["body"]): number {
  if (body.kind === "range") return body.items.length;
  if (body.kind === "events" || body.kind === "history") return body.events.length;
  if (body.kind === "changes") return body.changes.length;
  return body.kind === "leases" ? body.leases.reduce((sum, { keys }) => sum + 1 + keys.length, 0) : 0;
}
