import { Readable } from "node:stream";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Client } from "../../client/client.ts";
import { NO_MEMORY } from "../../core/admission/account.ts";
import { CLIENT_BYTES, PIECE_BYTES } from "../../core/admission/gateway-memory.ts";
import type { Intake } from "../../core/admission/intake.ts";
import { FIRST } from "../../core/admission/share.ts";
import type { Upload } from "../../core/admission/uploads.ts";
import { present } from "../../core/base/assert.ts";
import { failure, KvdError } from "../../core/base/errors.ts";
import { DEFAULT_TIMEOUT_MS, VALUE_BYTES_MAX } from "../../core/base/limits.ts";
import type { Clock, Timers } from "../../core/base/seams.ts";
import { timeoutOf } from "./exchange.ts";
import type { Body } from "./http/body.ts";
import type { Route } from "./http/route.ts";
import { Transfer } from "./transfer.ts";

/** A single socket read returns this much anyway, so smaller bodies are not queued. */
const SMALL_BODY_BYTES = 64 * 1024;

const TOO_MUCH = failure(
  "overloaded",
  "not_applied",
  "this node is overloaded; try again later, or reduce concurrency",
);

interface GateServices {
  readonly client: Client;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly intake: Intake;
}

/** Admission control: queues requests before their bodies are read. */
export class RequestGate {
  readonly #services: GateServices;
  readonly #uploadOf = new WeakMap<FastifyRequest, Upload>();
  readonly #transferOf = new WeakMap<FastifyRequest, Transfer>();

  constructor(services: GateServices) {
    this.#services = services;
  }

  /** Resolves when the body may be read, or the client disconnected. Rejects with `overloaded` if that would be too late. */
  async enter(route: Route, sender: string, reply: FastifyReply): Promise<void> {
    const { request } = reply;
    await this.#wait(route, sender, request);
    const bytes = await this.#expectedBytes(route, request);
    // Oversized bodies are rejected without being read.
    const isRead = bytes <= (route.bodyBytesMax ?? 0) && !request.socket.destroyed;
    if (isRead && bytes > SMALL_BODY_BYTES) await this.#awaitUpload(route, sender, reply, bytes);
    const { intake, timers } = this.#services;
    const transfer = new Transfer(reply, sender, intake.memory, timers);
    this.#transferOf.set(request, transfer);
    // Idle connections must not use up the memory that is kept for new ones.
    if (!intake.memory.admits("stream")) reply.header("Connection", "close");
    if (!transfer.memory.admit("request", CLIENT_BYTES.request)) throw new KvdError(NO_MEMORY);
    if (!isRead || bytes === 0 || isChunked(request)) return;
    if (!transfer.memory.receive(bytes)) throw new KvdError(TOO_MUCH);
    transfer.awaitClient(bytes);
  }

  /** The body of a request that has entered. A chunked one has no declared size, so it counts as it arrives. */
  bodyOf(request: FastifyRequest): Readable {
    if (!isChunked(request)) return request.raw;
    const chunks = counted(request.raw.iterator({ destroyOnReturn: false }), this.transferOf(request));
    // Fastify stops listening for errors once it has refused a body.
    return Readable.from(chunks, { objectMode: false }).on("error", () => undefined);
  }

  /** Call for a request that has entered. */
  transferOf(request: FastifyRequest): Transfer {
    return present(this.#transferOf.get(request), "a request enters before it is served");
  }

  async #awaitUpload(route: Route, sender: string, reply: FastifyReply, bytes: number): Promise<void> {
    const { request } = reply;
    // In a long queue, each body would be read just before its client times out, wasting all the work.
    const waitMs = (timeoutOf(route, request) ?? DEFAULT_TIMEOUT_MS) / 2;
    await new Promise<void>((begin, reject) => {
      const refuse = () => reject(new KvdError(TOO_MUCH));
      const upload = { sender, bytes, waitMs, begin, refuse };
      this.#uploadOf.set(request, upload);
      reply.raw.once("close", () => {
        // Writes continue after a disconnect, so `serve` releases the capacity held by a complete body.
        if (request.body === undefined) this.#services.intake.uploads.end(upload);
        begin();
      });
      this.#services.intake.uploads.add(upload);
    });
  }

  /** Runs `work` for a request whose body has arrived, and then frees its capacity. It awaits `pause` between its steps. */
  serve<Result>(request: FastifyRequest, work: (pause: Body["pause"]) => Promise<Result>): Promise<Result> {
    const [upload, transfer] = [this.#uploadOf.get(request), this.transferOf(request)];
    const bytes = request.body instanceof Uint8Array ? request.body.length : 0;
    transfer.endWait();
    transfer.memory.receive(bytes);
    if (upload === undefined) return work(() => Promise.resolve());
    this.#services.intake.uploads.onRead(upload, bytes);
    // A parsed body takes several times its size, so one is finished before the next begins.
    const turn = (key: unknown) =>
      new Promise<void>((resume) => this.#services.intake.add("parsing", key, resume));
    return turn(upload.sender)
      .then(() => {
        // Nothing counts the memory of a request whose client has gone.
        if (request.socket.destroyed) throw new KvdError(TOO_MUCH);
        return work(() => turn(FIRST));
      })
      .finally(() => {
        this.#services.intake.uploads.end(upload);
        // An idle connection keeps its last request.
        request.body = undefined;
      });
  }

  /** Resolves when the next step of encoding a long response may start. */
  pause(request: FastifyRequest): Promise<void> {
    return new Promise((resume) => this.#services.intake.add("step", request, resume));
  }

  async #wait(route: Route, sender: string, request: FastifyRequest): Promise<void> {
    const { clock, client, intake } = this.#services;
    const sinceMs = clock.nowMs();
    // Each route has its own queue, so renewals and health checks do not wait behind data.
    await new Promise<void>((resume) => intake.add("request", `${route.path} ${sender}`, resume));
    const waitedMs = clock.nowMs() - sinceMs;
    client.noteWait(sender, waitedMs);
    if (waitedMs > (timeoutOf(route, request) ?? DEFAULT_TIMEOUT_MS)) throw new KvdError(TOO_MUCH);
  }

  /** A chunked body has no declared size. Treat it as large unless it arrives completely in this pass. */
  async #expectedBytes({ bodyBytesMax = 0 }: Route, { headers, raw }: FastifyRequest): Promise<number> {
    if (headers["transfer-encoding"] === undefined) return Number(headers["content-length"] ?? 0);
    await new Promise<void>((resolve) => this.#services.timers.soon(resolve));
    return raw.complete ? 0 : Math.min(bodyBytesMax, VALUE_BYTES_MAX);
  }
}

function isChunked({ headers }: FastifyRequest): boolean {
  return headers["transfer-encoding"] !== undefined;
}

async function* counted(chunks: AsyncIterable<Buffer>, transfer: Transfer): AsyncIterable<Buffer> {
  let [bytes, dueBytes] = [0, 0];
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (!transfer.memory.receive(bytes)) throw new KvdError(TOO_MUCH);
    if (transfer.memory.isCounted && bytes >= dueBytes) {
      dueBytes = bytes + PIECE_BYTES;
      transfer.awaitClient(PIECE_BYTES);
    }
    yield chunk;
  }
}
