import { once, setMaxListeners } from "node:events";
import { Account, type Reservation } from "../../../core/admission/account.ts";
import { PIECE_BYTES, PIECE_MS } from "../../../core/admission/gateway-memory.ts";
import type { Intake, WorkKind } from "../../../core/admission/intake.ts";
import type { Upload } from "../../../core/admission/uploads.ts";
import { assert } from "../../../core/base/assert.ts";
import { DEFAULT_TIMEOUT_MS } from "../../../core/base/limits.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Requester } from "../../../core/calls/call.ts";
import { STALE } from "../../../core/wire/request-messages.ts";
import { type Fields, lengthOf, type Parts } from "../../../system/etcd-protocol/codec.ts";
import { EtcdError, etcdError, type GrpcCode, invalid } from "../../../system/etcd-protocol/errors.ts";
import type { ResponseHeader } from "../../../system/etcd-protocol/messages.generated.ts";
import type { NodePort } from "../../port/node-port.ts";
import type { CallCounts, MethodCounts } from "../metrics/call-counts.ts";
import type { EtcdCall } from "../services/service.ts";
import type { EtcdCaller } from "./callers.ts";
import type { HttpExchange, Piece, RequestReader } from "./exchange.ts";
import {
  BYTES_PER_CALL,
  hasReserve,
  isLasting,
  RANGE_DELETE_MS,
  REQUEST_MS,
  SHORT_STALL_MS,
  SMALL_MESSAGE_BYTES_MAX,
  STALL_MS,
} from "./limits.ts";
import type { LocalNode } from "./local-node.ts";

/** State shared by all requests on a listener. */
export interface CallContext {
  readonly port: NodePort;
  readonly clock: Clock;
  readonly node: LocalNode;
  readonly counts: CallCounts;
  readonly intake: Intake;
}

/** A caller's clock starts before the listener's. A cancellation this close to the deadline counts as a timeout. */
const DEADLINE_LEAD_MS = 100;

const incomplete = (): EtcdError => invalid("the request is incomplete");

/** Tracks a call's requests, responses and memory use, from its first header until its last byte is read. */
export class OpenCall implements EtcdCall, Requester {
  isHealthCheck = false;
  readonly exchange: HttpExchange;
  readonly deadlineMs: number | undefined;
  readonly memory: Account;
  caller: EtcdCaller;
  readonly #answers: Reservation;
  readonly #context: CallContext;
  readonly #counts: MethodCounts;
  readonly #startMs: number;
  #controller: AbortController | undefined;
  #isOver = false;
  #requestBytes = 0;
  /** When the call started waiting for the rest of a request, and for the client to read. */
  #receivingMs: number | undefined;
  #sendingMs: number | undefined;
  /** The size of what it has to read. */
  #unreadBytes = 0;
  /** What the connection had sent when it was last seen to complete a piece, and when that was. */
  #progressBytes = 0;
  #progressMs = Number.NEGATIVE_INFINITY;
  #hasResponded = false;
  #responseKind: WorkKind = "response";
  #upload: Upload | undefined;

  constructor(exchange: HttpExchange, caller: EtcdCaller, context: CallContext) {
    this.exchange = exchange;
    this.caller = caller;
    this.#context = context;
    this.#counts = context.counts.of(exchange.method);
    this.#counts.started++;
    this.#startMs = context.clock.nowMs();
    const { timeoutMs } = exchange;
    this.deadlineMs = timeoutMs === undefined ? undefined : this.#startMs + timeoutMs;
    this.memory = new Account(context.intake.memory, this);
    this.#answers = isLasting(exchange.method) ? this.memory.reserve("last") : this.memory.answers;
    const { output } = exchange;
    if (exchange.isBehind) {
      this.memory.stayBehind();
      output.once("socket", () => this.memory.comeForward());
    }
  }

  /** A range is sent page by page. gRPC may copy other answers into their message, and JSON adds base64 text. */
  get copies(): number {
    if (this.hasOwnLimit) return 1;
    return this.exchange.isJson ? (this.isStream ? 4 : 3) : 2;
  }

  get hasOwnLimit(): boolean {
    return this.exchange.method.name === "Range";
  }

  get rights(): EtcdCall["rights"] {
    return this.caller.principal.rights;
  }

  get source(): string {
    return this.exchange.peer.remoteAddress;
  }

  get port(): NodePort {
    return this.#context.port.with(this.options);
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get signal(): AbortSignal {
    if (this.#controller !== undefined) return this.#controller.signal;
    this.#controller = new AbortController();
    const { signal } = this.#controller;
    // One stream may carry thousands of watches.
    setMaxListeners(0, signal);
    if (this.#isOver) this.#controller.abort();
    // After a timeout, a client resumes its watches, and the listener checks each against the new permissions.
    this.caller.principal.whenRevoked(
      (why) => this.end(why === "changed" ? etcdError("timeout") : this.#revoked()),
      signal,
    );
    return signal;
  }

  /** Throws if the caller's credential has become invalid since the call began. */
  refuseRevoked(): void {
    if (this.caller.principal.isRevoked()) throw this.#revoked();
  }

  #revoked(): EtcdError {
    return etcdError(this.exchange.token === undefined ? "permissionDenied" : "invalidAuthToken");
  }

  get sender(): string {
    return this.rights?.id ?? this.source;
  }

  get connection(): object {
    return this.exchange.peer;
  }

  get isStream(): boolean {
    return this.exchange.method.streams !== "none";
  }

  get options(): EtcdCall["options"] {
    return this.#optionsWithin(REQUEST_MS);
  }

  get rangeDeleteOptions(): EtcdCall["options"] {
    return this.#optionsWithin(RANGE_DELETE_MS);
  }

  #optionsWithin(limitMs: number): EtcdCall["options"] {
    const leftMs =
      this.deadlineMs === undefined ? limitMs : Math.ceil(this.deadlineMs - this.#context.clock.nowMs());
    const timeoutMs = Math.max(1, Math.min(limitMs, leftMs));
    return {
      timeoutMs,
      requester: this,
      rights: this.caller.rights,
      source: this.source,
      memory: this.#answers,
    };
  }

  /** A sequential read waits for the listener's last write, which a node without a leader may never learn of. */
  get serializable(): EtcdCall["serializable"] {
    return this.#context.node.hasLeader ? this.#context.port.sequential : STALE;
  }

  header(revision: number): ResponseHeader {
    return this.#context.node.header(revision);
  }

  /** Reads the unary request. Never settles if the caller disconnects first. */
  request(reader: RequestReader): Promise<unknown> {
    const { input } = this.exchange;
    this.#receivingMs = this.#context.clock.nowMs();
    return new Promise((resolve, reject) => {
      const onData = (chunk: Buffer): void => {
        if (this.#receivingMs === undefined || this.#isOver) return;
        try {
          this.#push(chunk, reader);
          const bytes = reader.next();
          if (bytes === undefined) return this.#awaitCapacity(reader.neededBytes);
          const request = this.exchange.decode(bytes);
          if (this.#upload !== undefined)
            this.#context.intake.uploads.onRead(this.#upload, this.#requestBytes);
          this.#receive(reader.inflatedBytes ?? 0);
          this.#receivingMs = undefined;
          resolve(request);
        } catch (error) {
          reject(error);
        }
      };
      const onEnd = (): void => {
        if (this.#receivingMs === undefined) return;
        this.#receivingMs = undefined;
        const { emptyRequest } = this.exchange;
        if (reader.heldBytes === 0 && emptyRequest !== undefined) resolve(emptyRequest);
        else reject(incomplete());
      };
      input.on("data", onData).on("end", onEnd);
    });
  }

  /** Reads streamed requests. A malformed one aborts the call, which the handler sees as end of stream. */
  async *requests(reader: RequestReader): AsyncGenerator<unknown> {
    try {
      for await (const chunk of this.exchange.input.iterator({ destroyOnReturn: false })) {
        if (this.#isOver) return;
        this.#push(chunk, reader);
        for (let request = reader.next(); request !== undefined; request = reader.next()) {
          this.#receivingMs = undefined;
          yield this.exchange.decode(request);
          if (this.#isOver) return;
        }
        this.#holdRequest(reader.heldBytes);
        if (reader.heldBytes > 0) this.#receivingMs ??= this.#context.clock.nowMs();
      }
      if (reader.heldBytes > 0) throw incomplete();
    } catch (error) {
      this.end(error instanceof EtcdError ? error : new EtcdError("Canceled", "context canceled"));
    }
  }

  /** Sends a streamed response and waits until the client is ready for the next. */
  async send(response: Fields): Promise<void> {
    const parts = await this.#encodeWhenDue(response);
    if (parts === undefined || this.#isOver) return;
    this.#hasResponded = true;
    if (this.exchange.write(parts)) return;
    this.#awaitReader(lengthOf(parts), lengthOf(parts));
    await once(this.exchange.output, "drain", { signal: this.signal }).catch(() => undefined);
    if (this.#isOver) return;
    this.#sendingMs = undefined;
    this.memory.setUnsent(0);
  }

  /** Completes the call if still open. */
  end(last: Fields | EtcdError | undefined): void {
    if (this.#isOver) return;
    const isResponse = last !== undefined && !(last instanceof EtcdError);
    if (isResponse && this.memory.heldBytes > PIECE_BYTES)
      return this.#endInPieces(this.exchange.pieces(last));
    const encoded = isResponse ? this.#encode(last) : last;
    this.#stop(last instanceof EtcdError ? last.code : "OK");
    if (Array.isArray(encoded)) this.memory.setUnsent(lengthOf(encoded));
    this.#answers[Symbol.dispose]();
    this.#hasResponded ||= !(last instanceof EtcdError);
    this.#sendingMs ??= this.#context.clock.nowMs();
    this.exchange.end(encoded);
  }

  /** Encodes each piece of a long response once the client has read the previous one. */
  #endInPieces(pieces: Iterator<Piece, void>): void {
    this.#stop("OK");
    this.#hasResponded = true;
    const { exchange } = this;
    const write = (): void => {
      for (let piece = pieces.next(); !piece.done; piece = pieces.next()) {
        const { bytes, heldBytes } = piece.value;
        this.#counts.sentBytes += bytes.length;
        this.#awaitReader(bytes.length, heldBytes ?? this.memory.heldBytes);
        this.#answers[Symbol.dispose]();
        if (!exchange.write([bytes])) return void exchange.output.once("drain", write);
      }
      exchange.end(undefined);
    };
    write();
  }

  #awaitReader(bytes: number, heldBytes: number): void {
    this.memory.setUnsent(heldBytes);
    this.#unreadBytes = bytes;
    this.#sendingMs = this.#context.clock.nowMs();
  }

  /** Ends the call if any of its timeouts has expired. */
  expire(nowMs: number, isNearlyFull: boolean): void {
    const isHurried = isNearlyFull || this.memory.isWanted;
    const stallMs = isHurried ? SHORT_STALL_MS : STALL_MS;
    if (this.#isUnread(nowMs, stallMs)) this.exchange.destroy();
    else if (nowMs >= (this.deadlineMs ?? Number.POSITIVE_INFINITY)) this.end(deadlineExceeded());
    else if (nowMs - (this.#receivingMs ?? nowMs) > stallMs)
      this.end(isHurried ? etcdError("overloaded") : incomplete());
  }

  /** Calls share their connection, so on a busy one each is slow although the client keeps up. */
  #isUnread(nowMs: number, stallMs: number): boolean {
    if (this.#sendingMs === undefined) return false;
    const waitedMs = nowMs - this.#sendingMs;
    if (!this.#hasResponded) return waitedMs > SHORT_STALL_MS;
    const { connectionBytes = 0 } = this.exchange;
    if (connectionBytes - this.#progressBytes >= PIECE_BYTES)
      [this.#progressBytes, this.#progressMs] = [connectionBytes, nowMs];
    const readingMs = Math.max(stallMs, (PIECE_MS * this.#unreadBytes) / PIECE_BYTES);
    return waitedMs > STALL_MS || (waitedMs > readingMs && nowMs - this.#progressMs > PIECE_MS);
  }

  /** Called when the exchange closes. */
  onClose(): void {
    if (!this.#isOver)
      this.#stop(this.options.timeoutMs < DEADLINE_LEAD_MS ? "DeadlineExceeded" : "Canceled");
    this.memory.close();
  }

  #stop(code: GrpcCode): void {
    assert(!this.#isOver, "a call ends once");
    this.#counts.onEnd(code, this.#context.clock.nowMs() - this.#startMs);
    this.#holdRequest(0);
    this.#isOver = true;
    if (this.#upload !== undefined) this.#context.intake.uploads.end(this.#upload);
    this.#controller?.abort();
  }

  /**
   * Applies backpressure to a large request until the intake has capacity. If hundreds were read concurrently, none would
   * complete before its deadline.
   */
  #awaitCapacity(bytes: number): void {
    if (bytes <= SMALL_MESSAGE_BYTES_MAX || this.#upload !== undefined) return;
    // A client that sends no deadline may still have one, and a disconnect goes unnoticed while its input is paused.
    const { input, sendsAllFirst, timeoutMs = DEFAULT_TIMEOUT_MS } = this.exchange;
    input.pause();
    // The listener causes this wait, so it must not count as a client stall.
    this.#receivingMs = Number.POSITIVE_INFINITY;
    this.#upload = {
      sender: this.sender,
      bytes,
      waitMs: Math.min(REQUEST_MS, timeoutMs / 2),
      begin: () => {
        this.#receivingMs = this.#context.clock.nowMs();
        input.resume();
      },
      refuse: () => {
        this.end(etcdError("overloaded"));
        // A client that kept sending would crowd out the others. `expire` resets its stream.
        if (!sendsAllFirst) input.pause();
      },
    };
    this.#context.intake.uploads.add(this.#upload);
  }

  #push(chunk: Buffer, reader: RequestReader): void {
    this.#counts.receivedBytes += chunk.length;
    this.#receive(chunk.length);
    reader.push(chunk);
  }

  /**
   * Undefined if the call has ended. The size is unknown until encoding, so streams are queued by the size of their last
   * response. This keeps renewals and small events from waiting behind large responses.
   */
  #encodeWhenDue(response: Fields): Promise<Parts | undefined> {
    const { intake } = this.#context;
    return new Promise((resolve, reject) =>
      intake.add(this.#responseKind, `${this.exchange.method.name} ${this.sender}`, () => {
        try {
          const parts = this.#isOver ? undefined : this.#encode(response);
          const calls = Math.floor(lengthOf(parts ?? []) / BYTES_PER_CALL);
          this.#responseKind = calls === 0 ? "response" : "large response";
          intake.charge(calls);
          resolve(parts);
        } catch (error) {
          reject(error);
        }
      }),
    );
  }

  #encode(response: Fields): Parts {
    const parts = this.exchange.encode(response);
    this.#counts.sentBytes += lengthOf(parts);
    return parts;
  }

  #receive(bytes: number): void {
    this.#holdRequest(this.#requestBytes + bytes);
  }

  #holdRequest(bytes: number): void {
    if (!this.memory.receive(bytes, hasReserve(this.exchange.method))) throw etcdError("tooManyRequests");
    this.#requestBytes = bytes;
  }
}

export function deadlineExceeded(): EtcdError {
  return new EtcdError("DeadlineExceeded", "context deadline exceeded");
}
