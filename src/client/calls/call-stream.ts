// The calls of the front process to its own node. The stream between the two loses nothing, and the node repeats what
// fails for a passing reason (`node/runtime/requests/front-calls.ts`). So this side sends a request once and waits for its
// answer. The node's queue decides what begins, and tells the front's callers apart. This side keeps the deadline, since a
// frozen node would not.

import { LIGHT, OVERLOAD_MS } from "../../core/admission/fair-queue.ts";
import { assert } from "../../core/base/assert.ts";
import { concatBytes, EMPTY_BYTES } from "../../core/base/bytes.ts";
import { type Failure, failure } from "../../core/base/errors.ts";
import type { Slot } from "../../core/base/ids.ts";
import type { Address, Clock, MessageStream, Timer, Timers } from "../../core/base/seams.ts";
import { SerialMap } from "../../core/base/serial-map.ts";
import { HELLO, PAYLOAD, UNSENT_BYTES_MAX, WELCOME } from "../../core/transport/stream-transport.ts";
import { decodeReply, encodeRequest } from "../../core/wire/client-codec.ts";
import { BEGUN, encodeCallHead } from "../../core/wire/clients/call-codec.ts";
import { routedPayload } from "../../core/wire/clients/shard-codec.ts";
import { decodeHelloReply, encodeHello } from "../../core/wire/members/hello-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { Requester } from "../options.ts";
import { type Call, type CallOptions, CLOSED, givenUp, newCall, SHARDED, timeUp, verdict } from "./call.ts";
import type { Calls } from "./calls.ts";
import { ClusterTime } from "./cluster-time.ts";
import { Directory } from "./directory.ts";
import { LongWrites } from "./long-writes.ts";
import { MapFetcher } from "./map-fetcher.ts";
import { MOVED_RETRY_MS } from "./sections.ts";
import { groupOfTarget } from "./target.ts";

/** The open calls are checked at most this often, and at least this often while some may wait in the node's queue. */
const SWEEP_MS = 50;
/** A caller goes first for this long after its first answer. One that takes longer must not hold up the others. */
const FIRST_MS = 5_000;
/** The largest time-out that a call's head can hold. */
const TIMEOUT_MS_MAX = 2 ** 31;
const FULL = failure("overloaded", "not_applied", "the node does not keep up with reading; try again later");

interface StreamCall extends Call {
  /** Under this id it is open; 0 once it has ended. */
  id: number;
  /** Whether the node has it. */
  isSent: boolean;
  isCancelled: boolean;
  readonly directory: Directory;
  /** Undefined if its client refuses sharded keys. */
  readonly maps: MapFetcher | undefined;
}

/** The front's end of the stream, which its clients share. */
export class CallStream {
  readonly #stream: MessageStream;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #time = new ClusterTime();
  readonly #open = new SerialMap<StreamCall>();
  readonly #numbers = new WeakMap<object, number>();
  readonly #longWrites: LongWrites<StreamCall>;
  #lastId = 0;
  #lastNumber = BEGUN;
  #token = 0 as Slot;
  #clusterId: Uint8Array = EMPTY_BYTES;
  #sweeping: { readonly timer: Timer; readonly atMs: number } | undefined;
  #reportedMs = Number.NEGATIVE_INFINITY;
  #isFlushDue = false;
  #isClosed = false;

  constructor(stream: MessageStream, { clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#stream = stream;
    this.#clock = clock;
    this.#timers = timers;
    this.#longWrites = new LongWrites(stream);
    stream.onMessage((message) => this.#onMessage(message));
    stream.onDrain?.(() => this.#sendLongWrites());
    this.#write(Uint8Array.of(HELLO), encodeHello({ kind: "client", clusterId: EMPTY_BYTES }));
  }

  /** The calls of one client. They all go to the node at the other end, which has this address. */
  calls(address: Address, { onlyUnsharded }: { readonly onlyUnsharded: boolean }): Calls {
    const directory = new Directory([address]);
    const stream = this;
    const calls: Calls = {
      directory,
      time: this.#time,
      get token() {
        return stream.#token;
      },
      get clusterId() {
        return stream.#clusterId;
      },
      // A node is restored only while it is stopped, and its front ends with it.
      restoreListeners: new Set(),
      start: (options) => this.#start(options, directory, maps),
      abandon: (call: StreamCall, reason) => this.#abandon(call, reason),
      noteWait: (sender, waitedMs) => this.#noteWait(sender, waitedMs),
      close: () => this.#close(),
    };
    const maps = onlyUnsharded ? undefined : new MapFetcher(calls);
    return calls;
  }

  #start(options: CallOptions, directory: Directory, maps: MapFetcher | undefined): StreamCall {
    const call = Object.assign(newCall(options), {
      id: 0,
      isSent: false,
      isCancelled: false,
      directory,
      maps,
    });
    this.#reopen(call);
    if (this.#isClosed) this.#fail(call, CLOSED);
    // A write needs cluster time, which comes with the welcome.
    else if (this.#time.isKnown) this.#send(call);
    this.#sweepBy(options.giveUpMs);
    return call;
  }

  /** Gives the call a new id, so that no late part of an earlier answer counts for it. */
  #reopen(call: StreamCall): void {
    if (call.id > 0) this.#open.delete(call.id);
    call.id = ++this.#lastId;
    this.#open.set(call.id, call);
  }

  #send(call: StreamCall, isDue = false): void {
    const { options } = call;
    const { target, reader, requester } = options;
    const nowMs = this.#clock.nowMs();
    const timeoutMs = Math.max(1, Math.ceil(options.giveUpMs - nowMs));
    const group = groupOfTarget(target, call.directory.shards.map);
    const request = options.request(call.id, timeoutMs);
    const bytes = request.kind === "mutate" ? request.command.length : 0;
    if (!isDue && this.#longWrites.keepsBack(call, bytes)) {
      call.lastFailure = FULL;
      return this.#sweepBy(nowMs + SWEEP_MS);
    }
    if (this.#stream.unsentBytes > UNSENT_BYTES_MAX) return this.#fail(call, verdict(call, FULL));
    const payload = routedPayload(encodeRequest(request), { group, scope: target.scope, reader });
    call.group = group;
    call.isSent = true;
    const connection = requester === undefined ? BEGUN : this.#connectionOf(requester, nowMs);
    this.#writeCall(payload, Math.min(timeoutMs, TIMEOUT_MS_MAX), requester?.sender, connection);
  }

  #sendLongWrites(): void {
    for (const call of this.#longWrites.due()) {
      const { giveUpMs, timeoutMs, requester } = call.options;
      // One that has lost half its time would end too late. It is refused at its deadline, which slows its sender down.
      if (call.id === 0 || requester?.isOver || giveUpMs - this.#clock.nowMs() < timeoutMs / 2) continue;
      call.lastFailure = undefined;
      this.#send(call, true);
    }
  }

  /**
   * A caller that has begun is finished before its sender's next one begins. If thirty long lists alternated page by page,
   * all of them would end too late.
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

  #writeCall(payload: Uint8Array, timeoutMs = 0, sender = "", connection = BEGUN): void {
    this.#write(
      concatBytes([Uint8Array.of(PAYLOAD), encodeCallHead({ timeoutMs, sender, connection })]),
      payload,
    );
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
    // The node has ended, and this process is about to.
    if (message.length === 0) return this.#close();
    const body = message.subarray(1);
    if (message[0] === WELCOME) return this.#onWelcome(body);
    const reply = decodeReply(body);
    assert(typeof reply !== "string", "the front can read the replies of its own node");
    if (reply.applied > this.#token) this.#token = reply.applied;
    const call = this.#open.get(reply.id);
    if (call !== undefined) this.#onReply(call, reply);
  }

  #onWelcome(body: Uint8Array): void {
    const welcome = decodeHelloReply(body);
    assert(typeof welcome !== "string" && welcome.kind === "welcome", "a node welcomes its own front");
    this.#clusterId = welcome.clusterId;
    this.#time.learn(welcome.timeMs, this.#clock.nowMs(), welcome.leader?.name === welcome.node);
    for (const call of this.#open.values()) if (call.id > 0 && !call.isSent) this.#send(call);
  }

  #onReply(call: StreamCall, reply: Reply): void {
    const { options, directory } = call;
    const { body, leader } = reply;
    // Only home's replies have `applied`. HTTP names the leader in each answer.
    if (reply.applied > 0 && leader?.name !== directory.leader?.name)
      directory.leader = leader && Object.assign(directory.add(leader), { name: leader.name });
    if (body.kind === "failure") return this.#onRefusal(call, body.failure);
    if (body.kind === "events" && body.isPart && options.takesPart?.(body)) return;
    if (options.requester !== undefined) options.requester.begunMs ??= this.#clock.nowMs();
    this.#end(call);
    options.settle(reply);
  }

  /** A refusal is the node's last word on a request. Only another request can do better: to a new owner, or with a new id. */
  #onRefusal(call: StreamCall, refusal: Failure): void {
    const { options, maps } = call;
    const { code } = refusal;
    call.isSent = false;
    call.isDoubtful ||= refusal.outcome === "unknown";
    call.lastFailure = refusal;
    this.#reopen(call);
    if (maps === undefined && (code === "moved" || code === "cross_shard"))
      return this.#fail(call, verdict(call, failure("bad_request", refusal.outcome, SHARDED)));
    if (options.renewAfter?.(refusal)) return this.#send(call);
    if (code === "moved") maps?.fetch(this.#clock.nowMs());
    if (code === "moved" && typeof options.target.group === "function")
      return void this.#timers.after(MOVED_RETRY_MS, () => call.id > 0 && this.#send(call));
    // The node has repeated any other request until just before the deadline, and the call then ends as a time-out.
    if (
      !refusal.retryable ||
      call.isCancelled ||
      code === "moved" ||
      code === "overloaded" ||
      code === "no_space"
    )
      this.#fail(call, verdict(call, refusal));
  }

  #abandon(call: StreamCall, reason: string): void {
    if (call.id === 0) return;
    this.#cancel(call);
    this.#fail(call, givenUp(call, reason, call.isSent));
  }

  /** Asks the node to drop the request if it still waits. */
  #cancel(call: StreamCall): void {
    const { id, group, isSent } = call;
    call.isCancelled = isSent;
    if (isSent && !this.#isClosed) this.#writeCall(encodeRequest({ kind: "cancel", id, group }));
  }

  /** Tells the node, so that it can raise the alarm. */
  #noteWait(overloadedBy: string, waitedMs: number): void {
    if (waitedMs < OVERLOAD_MS || this.#clock.nowMs() - this.#reportedMs < OVERLOAD_MS) return;
    this.#reportedMs = this.#clock.nowMs();
    this.#writeCall(encodeRequest({ kind: "ping", id: 0, overloadedBy }));
  }

  #close(): void {
    this.#isClosed = true;
    this.#sweeping?.timer.cancel();
    for (const call of this.#open.values()) this.#abandon(call, "the client was closed");
  }

  #end(call: StreamCall): void {
    this.#open.delete(call.id);
    call.id = 0;
  }

  #fail(call: StreamCall, final: Failure): void {
    this.#end(call);
    call.options.fail(final);
  }

  #sweepBy(dueMs: number): void {
    const nowMs = this.#clock.nowMs();
    const atMs = this.#open.size > LIGHT.openMax ? Math.min(dueMs, nowMs + SWEEP_MS) : dueMs;
    if (this.#isClosed || atMs >= (this.#sweeping?.atMs ?? Number.POSITIVE_INFINITY)) return;
    this.#sweeping?.timer.cancel();
    // After a pause of this process, the answers that have arrived meanwhile must be read first.
    const timer = this.#timers.after(Math.max(0, atMs - nowMs), () => this.#timers.soon(() => this.#sweep()));
    this.#sweeping = { timer, atMs };
  }

  #sweep(): void {
    const nowMs = this.#clock.nowMs();
    let dueMs = Number.POSITIVE_INFINITY;
    this.#sweeping?.timer.cancel();
    this.#sweeping = undefined;
    for (const call of this.#open.values()) {
      const { giveUpMs, requester, changes } = call.options;
      if (call.id === 0) continue;
      if (nowMs >= giveUpMs) {
        this.#cancel(call);
        this.#fail(call, timeUp(call, "", call.isSent));
      } else if (requester?.isOver && !changes) this.#abandon(call, "the caller has gone");
      else {
        // A change stays open, because its caller may have to finish what the change has begun.
        if (requester?.isOver && !call.isCancelled) this.#cancel(call);
        dueMs = Math.min(dueMs, giveUpMs);
      }
    }
    this.#sendLongWrites();
    this.#longWrites.prune((call) => call.id === 0);
    this.#sweepBy(this.#longWrites.isEmpty ? Math.max(dueMs, nowMs + SWEEP_MS) : nowMs + SWEEP_MS);
  }
}
