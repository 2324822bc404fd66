import type { Reservation } from "../../../../core/admission/account.ts";
import { CLIENT_BYTES } from "../../../../core/admission/gateway-memory.ts";
import { assert } from "../../../../core/base/assert.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { pauseForOutage, throughOutages } from "../../../../core/calls/outages.ts";
import type { EtcdChange } from "../../../../core/wire/clients/etcd-page.ts";
import type { Encoded } from "../../../../system/etcd-protocol/codec.ts";
import { type EtcdError, etcdError, toEtcdError } from "../../../../system/etcd-protocol/errors.ts";
import type { Event, WatchResponse } from "../../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../../system/etcd-protocol/schema.ts";
import type { EtcdApi, EtcdCall } from "../service.ts";
import { catchUpBatch, pastBatch, recentBatch, type WatchBatch } from "./batch.ts";
import { asKvdError, Cursor, changeBytes } from "./cursor.ts";
import type { Feeds } from "./feeds.ts";
import type { ProgressTimer } from "./progress-timer.ts";
import type { CheckedRequest, Creation } from "./requests.ts";

/** The watch ID for stream-wide responses. */
const NO_WATCH = -1n;

export interface WatchLimits {
  readonly streamWatchesMax: number;
  readonly etcdWatchesMax: number;
  /** A revision is never split, so the listener must buffer it. A larger one cancels the watch. */
  readonly revisionBytesMax: number;
  /** Maximum watches per listener that can hold a large batch concurrently. The rest use normal batches, and share a read of the history. */
  readonly catchUpsMax: number;
  /** The notification interval for idle watches with `progress_notify`. */
  readonly progressMs: number;
}

/** State shared by all streams on a listener. */
export interface SharedByStreams {
  readonly feeds: Feeds;
  readonly limits: WatchLimits;
  readonly progressTimer: ProgressTimer;
}

type Response = Sparse<WatchResponse>;
type Responses = AsyncGenerator<Response, void, undefined>;

interface Watch
  extends Pick<Creation, "floor" | "filters" | "fragment" | "progressNotify" | "startRevision"> {
  readonly id: bigint;
  readonly cursor: Cursor;
  readonly memory: Disposable;
  /** The store's revision when the watch was created. */
  readonly createdAt: number;
  /** Whether the watch has been idle since the last progress notification tick. */
  isQuiet: boolean;
}

/**
 * One Watch stream and its watches. It works sequentially, and only after the client has read the previous response, so
 * it buffers at most one batch of events.
 */
export class WatchStream {
  readonly #api: EtcdApi;
  readonly #feeds: Feeds;
  readonly #limits: WatchLimits;
  readonly #progressTimer: ProgressTimer;
  readonly #call: EtcdCall;
  readonly #watches = new Map<bigint, Watch>();
  /** The watches that may have events to send, in round-robin order. */
  readonly #due = new Set<Watch>();
  /** The pending request, or the error that terminated the request stream. */
  #arrived: { readonly request: CheckedRequest } | { readonly error: unknown } | undefined;
  #nextId = 0n;
  /** The highest revision in any response. */
  #revision = 0;
  #isProgressDue = false;
  #resume: (() => void) | undefined;
  readonly #wake = (): void => this.#resume?.();
  readonly #onProgressDue = (): void => {
    this.#isProgressDue = true;
    this.#wake();
  };

  constructor(api: EtcdApi, { feeds, limits, progressTimer }: SharedByStreams, call: EtcdCall) {
    this.#api = api;
    this.#feeds = feeds;
    this.#limits = limits;
    this.#progressTimer = progressTimer;
    this.#call = call;
  }

  /** Continues after the last request, until the call ends. */
  async *run(requests: AsyncIterator<CheckedRequest>): Responses {
    const { signal } = this.#call;
    signal.addEventListener("abort", () => this.#close());
    this.#receive(requests);
    try {
      while (!signal.aborted) {
        const arrived = this.#arrived;
        if (arrived !== undefined) {
          if ("error" in arrived) throw arrived.error;
          this.#receive(requests);
          yield* this.#answer(arrived.request);
        }
        if (this.#isProgressDue) yield* this.#notifyQuiet();
        const [watch] = this.#due;
        if (watch !== undefined) yield* this.#serve(watch, Number.POSITIVE_INFINITY);
        else if (this.#arrived === undefined && !this.#isProgressDue) await this.#sleep();
      }
    } finally {
      this.#close();
    }
  }

  #receive(requests: AsyncIterator<CheckedRequest>): void {
    this.#arrived = undefined;
    requests.next().then(
      (result) => {
        if (result.done !== true) this.#arrived = { request: result.value };
        this.#wake();
      },
      (error: unknown) => {
        this.#arrived = { error };
        this.#wake();
      },
    );
  }

  async *#answer(request: CheckedRequest): Responses {
    if (request.kind === "create") yield* this.#create(request);
    else if (request.kind === "progress") yield* this.#reportProgress();
    else if (request.kind === "cancel") {
      const watch = this.#watches.get(request.watchId);
      if (watch !== undefined) yield this.#cancel(watch, {});
    }
  }

  *#create(request: Creation): Generator<Response, void, undefined> {
    const { scope, revision, oldest, floor, filters, fragment, progressNotify, startRevision } = request;
    const header = this.#header(revision);
    const refused = { header, watchId: NO_WATCH, created: true, canceled: true };
    if (scope === undefined) return yield { ...refused, cancelReason: "mvcc: watcher range is empty" };
    if (scope instanceof KvdError) return yield { ...refused, cancelReason: reasonOf(toEtcdError(scope)) };
    const cancelReason = this.#refusal(request);
    if (cancelReason !== undefined) return yield { ...refused, cancelReason };
    const id = request.watchId === 0n ? this.#freeId() : request.watchId;
    if (startRevision !== 0 && startRevision < oldest) {
      yield { header, watchId: id, created: true };
      return yield { header, watchId: id, canceled: true, compactRevision: oldest };
    }
    // The cursor has the keys a second time, as text.
    const keyBytes = 2 * (scope.start.length + (scope.end?.length ?? 0));
    const memory = this.#call.memory.admit("stream", CLIENT_BYTES.etcdWatch + keyBytes);
    if (memory === undefined)
      return yield { ...refused, cancelReason: reasonOf(etcdError("tooManyRequests")) };
    const cursor = new Cursor(scope, startRevision || revision + 1, () => this.#markDue(watch));
    const watch = {
      id,
      cursor,
      memory,
      floor,
      filters,
      fragment,
      progressNotify,
      startRevision,
      createdAt: revision,
      isQuiet: true,
    };
    this.#open(watch);
    yield { header, watchId: id, created: true };
  }

  #refusal({ watchId }: Creation): string | undefined {
    if (watchId !== 0n && this.#watches.has(watchId))
      return "mvcc: duplicate watch ID provided on the WatchStream";
    const { streamWatchesMax, etcdWatchesMax } = this.#limits;
    const isFull = this.#watches.size >= streamWatchesMax || this.#feeds.cursorCount >= etcdWatchesMax;
    return isFull ? reasonOf(etcdError("tooManyRequests")) : undefined;
  }

  #freeId(): bigint {
    while (this.#watches.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #open(watch: Watch): void {
    this.#watches.set(watch.id, watch);
    this.#feeds.add(watch.cursor, watch.createdAt);
    if (watch.progressNotify) this.#progressTimer.add(this.#onProgressDue);
  }

  #cancel(watch: Watch, why: Pick<Response, "compactRevision" | "cancelReason">): Response {
    watch.memory[Symbol.dispose]();
    this.#watches.delete(watch.id);
    this.#due.delete(watch);
    this.#feeds.remove(watch.cursor);
    return { header: this.#header(this.#revision), watchId: watch.id, canceled: true, ...why };
  }

  #markDue(watch: Watch): void {
    this.#due.add(watch);
    this.#wake();
  }

  /** Sends the watch's next batch of events, if it has any up to revision `limit`. */
  async *#serve(watch: Watch, limit: number): Responses {
    const { cursor } = watch;
    this.#due.delete(watch);
    const { catchUps } = this.#feeds;
    const isResuming = cursor.next <= watch.createdAt;
    if (isResuming && catchUps.size >= this.#limits.catchUpsMax && cursor.failure === undefined) {
      await this.#feeds.of(cursor).reachBack(cursor.next);
      if (this.#call.signal.aborted) return;
    }
    if (cursor.failure !== undefined) return yield this.#cancel(watch, cancellationOf(cursor.failure));
    const feed = this.#feeds.of(cursor);
    const upTo = Math.min(limit, feed.revision);
    if (!cursor.isDue(upTo)) return;
    if (isResuming && catchUps.size < this.#limits.catchUpsMax) catchUps.add(cursor);
    try {
      yield* this.#sendBatch(watch, upTo);
    } finally {
      catchUps.delete(cursor);
    }
  }

  async *#sendBatch(watch: Watch, upTo: number): Responses {
    const { cursor } = watch;
    using memory = this.#call.memory.reserve();
    const source = {
      call: this.#call,
      memory,
      timers: this.#api.timers,
      revisionBytesMax: this.#limits.revisionBytesMax,
    };
    const read = this.#feeds.catchUps.has(cursor) ? catchUpBatch : pastBatch;
    let recent = this.#takeRecent(cursor, upTo, memory);
    while (typeof recent === "number") {
      const bytes = recent;
      using reserved = this.#call.memory.reserve();
      await new Promise<void>((resolve) => reserved.wait(bytes, resolve));
      if (this.#call.signal.aborted) return;
      // The cursor may have failed, or moved to another feed.
      if (cursor.failure !== undefined || this.#feeds.of(cursor).revision < upTo) return this.#markDue(watch);
      recent = this.#takeRecent(cursor, upTo, memory, reserved);
    }
    const batch = recent ?? (await read(cursor, upTo, source).catch(asKvdError));
    if (this.#call.signal.aborted) return;
    if (batch instanceof KvdError) {
      if (!batch.failure.retryable) return yield this.#cancel(watch, cancellationOf(batch));
      this.#due.add(watch);
      return await pauseForOutage(this.#api.timers, this.#call.signal);
    }
    assert(batch.next <= upTo + 1, "a watch never passes its feed, or a progress report that waits");
    cursor.next = batch.next;
    if (cursor.next <= cursor.last) this.#due.add(watch);
    yield* this.#events(watch, batch.changes);
  }

  /**
   * The next batch, if the feed has it. Each stream encodes its own copy. If that has no room, the result is its size, so
   * that a waiting stream keeps no changes alive.
   */
  #takeRecent(
    cursor: Cursor,
    upTo: number,
    memory: Reservation,
    reserved?: Reservation,
  ): WatchBatch | number | undefined {
    const batch = recentBatch(cursor, this.#feeds.of(cursor), upTo, this.#api.port.bounds);
    const bytes =
      batch?.changes.reduce((sum, change) => sum + changeBytes(change, cursor.scope.previous), 0) ?? 0;
    return memory.take(bytes, reserved) ? batch : bytes;
  }

  *#events(watch: Watch, all: readonly EtcdChange[]): Generator<Response, void, undefined> {
    const { id: watchId, filters, cursor } = watch;
    const { previous } = cursor.scope;
    const changes = all.filter(({ isPut }) => !filters.includes(isPut ? "NOPUT" : "NODELETE"));
    const last = changes.at(-1);
    if (last === undefined) return;
    watch.isQuiet = false;
    const header = this.#header(last.revision);
    const { etcdFragmentBytes } = this.#api.port.bounds;
    let events: (Sparse<Event> & Encoded)[] = [];
    let bytes = 0;
    for (const change of changes) {
      bytes += changeBytes(change, previous);
      if (watch.fragment && etcdFragmentBytes.isExceededBy(bytes) && events.length > 0) {
        yield { header, watchId, events, fragment: true };
        events = [];
        bytes = changeBytes(change, previous);
      }
      const hasPrevious = previous && change.revision > watch.floor;
      events.push({ encoded: hasPrevious ? [change.event, change.previous] : [change.event] });
    }
    yield { header, watchId, events };
  }

  /**
   * Sends every event up to the cluster's current revision, and then that revision. A client resumes all of its watches
   * there, so no later event may come before it.
   */
  async *#reportProgress(): Responses {
    const { port, signal } = this.#call;
    const ask = () => port.with({ signal }).read({ kind: "floor" });
    const { revision } = await throughOutages(ask, this.#api.timers, signal);
    const target = Math.max(revision, this.#revision);
    await this.#reach(target);
    for (const watch of [...this.#due]) {
      const { id, cursor } = watch;
      while (this.#watches.has(id) && (cursor.failure !== undefined || cursor.isDue(target))) {
        yield* this.#serve(watch, target);
        // The cursor may have moved to another feed meanwhile.
        await this.#reach(target);
      }
    }
    // A watch that starts in the future would be resumed before its start.
    if (this.#watches.values().some(({ startRevision }) => startRevision > target + 1)) return;
    if (!signal.aborted) yield { header: this.#header(target), watchId: NO_WATCH };
  }

  async #reach(revision: number): Promise<void> {
    this.#feeds.waiters.add(this.#wake);
    while (!this.#call.signal.aborted && !this.#feeds.reach(revision)) await this.#sleep();
    this.#feeds.waiters.delete(this.#wake);
  }

  *#notifyQuiet(): Generator<Response, void, undefined> {
    this.#isProgressDue = false;
    for (const watch of this.#watches.values()) {
      const { cursor, isQuiet } = watch;
      watch.isQuiet = true;
      if (!watch.progressNotify || !isQuiet || cursor.failure !== undefined) continue;
      const { revision } = this.#feeds.of(cursor);
      if (!cursor.isDue(revision) && cursor.next <= revision + 1)
        yield { header: this.#header(revision), watchId: watch.id };
    }
  }

  #header(revision: number): Response["header"] {
    this.#revision = Math.max(this.#revision, revision);
    return this.#call.header(revision);
  }

  async #sleep(): Promise<void> {
    if (this.#call.signal.aborted) return;
    await new Promise<void>((resolve) => {
      this.#resume = resolve;
    });
    this.#resume = undefined;
  }

  #close(): void {
    for (const { cursor } of this.#watches.values()) this.#feeds.remove(cursor);
    this.#watches.clear();
    this.#due.clear();
    this.#feeds.waiters.delete(this.#wake);
    this.#progressTimer.remove(this.#onProgressDue);
    this.#wake();
  }
}

function cancellationOf(error: KvdError): Pick<Response, "compactRevision" | "cancelReason"> {
  const { code, oldest, message } = error.failure;
  if (oldest === undefined) return { cancelReason: reasonOf(toEtcdError(error)) };
  return { compactRevision: oldest, cancelReason: code === "compacted" ? "" : `kvd: ${message}` };
}

/** etcd puts the Go gRPC error string into `cancel_reason`, and clients match it. */
function reasonOf({ code, message }: EtcdError): string {
  return `rpc error: code = ${code} desc = ${message}`;
}
