import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type SecureClientSessionOptions,
} from "node:http2";
import { unescape as percentDecoded } from "node:querystring";
import { assert } from "../../core/base/assert.ts";
import { SystemTimers } from "../io/system-timers.ts";
import { decode, encodeFrame, type MessageName } from "./codec.ts";
import { EtcdError, GRPC_CODES, NoAnswerError } from "./errors.ts";
import { FrameReader } from "./frames.ts";
import { METHODS, type Signatures } from "./messages.generated.ts";
import type { Method, Sparse } from "./schema.ts";

/** Such as `"KV.Range"`. */
export type MethodName = {
  [Service in keyof Signatures]: `${Service}.${keyof Signatures[Service] & string}`;
}[keyof Signatures];

type Part<Name, Key> = Name extends `${infer Service extends keyof Signatures}.${infer Method}`
  ? Signatures[Service][Method & keyof Signatures[Service]] extends infer Signature
    ? Signature[Key & keyof Signature]
    : never
  : never;
export type RequestOf<Name extends MethodName> = Sparse<Part<Name, "request">>;
export type ResponseOf<Name extends MethodName> = Part<Name, "response">;

export interface GrpcOptions {
  /** The call fails with `DeadlineExceeded` after this time. Unlimited by default. */
  readonly timeoutMs?: number;
  /** Additional headers, such as `hasleader`. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** Ends the call with `Canceled`. */
  readonly signal?: AbortSignal;
  /** A larger response fails the call with `ResourceExhausted`; 1 GiB if omitted. */
  readonly responseBytesMax?: number;
}

/** An open call. Iterating yields the responses, and throws an `EtcdError` unless the call succeeds. */
export interface GrpcStream<Name extends MethodName> extends AsyncIterable<ResponseOf<Name>> {
  send(request: RequestOf<Name>): void;
  /** Signals that no more requests follow. */
  end(): void;
  /** Cancels the call, as does exiting the loop. */
  cancel(): void;
}

export type GrpcTls = Pick<SecureClientSessionOptions, "ca" | "cert" | "key" | "createConnection">;

const RESPONSE_BYTES_MAX = 2 ** 30;
const WINDOW_BYTES = 4 * 2 ** 20;
const BY_NAME = new Map(METHODS.map((method) => [`${method.service}.${method.name}`, method]));

/** A client for one etcd server or one node's etcd API. It reconnects automatically, but never retries a request. */
export class GrpcClient {
  readonly #url: string;
  readonly #tls: GrpcTls;
  /** New requests use the last connection. The others close when their requests complete. */
  readonly #sessions = new Set<ClientHttp2Session>();
  #token: string | undefined;

  /** `url` is `http://HOST:PORT` or `https://HOST:PORT`. */
  constructor(url: string, tls: GrpcTls = {}) {
    this.#url = url;
    this.#tls = tls;
  }

  /** Obtains a token that is sent with all later requests. */
  async authenticate(name: string, password: string, options?: GrpcOptions): Promise<void> {
    this.#token = undefined;
    this.#token = (await this.call("Auth.Authenticate", { name, password }, options)).token;
  }

  /** Rejects with an `EtcdError`. A lost connection is `Unavailable`, with an unknown outcome. */
  async call<Name extends MethodName>(
    name: Name,
    request: RequestOf<Name>,
    options?: GrpcOptions,
  ): Promise<ResponseOf<Name>> {
    const stream = this.stream(name, options);
    stream.send(request);
    stream.end();
    let answer: ResponseOf<Name> | undefined;
    for await (const response of stream) answer = response;
    if (answer === undefined)
      throw new EtcdError("Internal", `${this.#url} ended ${name} without a response`);
    return answer;
  }

  stream<Name extends MethodName>(name: Name, options: GrpcOptions = {}): GrpcStream<Name> {
    const method = BY_NAME.get(name);
    assert(method !== undefined, "every method has an entry in the table");
    const { timeoutMs, metadata, signal } = options;
    const stream = this.#connected().request({
      ":method": "POST",
      ":path": method.path,
      "content-type": "application/grpc",
      te: "trailers",
      ...(timeoutMs !== undefined && { "grpc-timeout": `${Math.ceil(timeoutMs)}m` }),
      ...(this.#token !== undefined && { token: this.#token }),
      ...metadata,
    });
    const responses = new Responses(stream, method, this.#url);
    const cancel = (): void => responses.abandon(new EtcdError("Canceled", "the request was canceled"));
    if (timeoutMs !== undefined) {
      const late = `${this.#url} did not answer within ${timeoutMs} ms`;
      const timer = new SystemTimers().after(timeoutMs, () =>
        responses.abandon(new EtcdError("DeadlineExceeded", late)),
      );
      stream.once("close", () => timer.cancel());
    }
    if (signal?.aborted) cancel();
    signal?.addEventListener("abort", cancel);
    stream.once("close", () => signal?.removeEventListener("abort", cancel));
    const iterator = responses.read(options.responseBytesMax) as AsyncGenerator<ResponseOf<Name>>;
    return {
      send: (request) => void stream.write(encodeFrame(method.request, request as object)),
      end: () => void stream.end(),
      cancel,
      [Symbol.asyncIterator]: () => iterator,
    };
  }

  /** Ends all open calls. */
  close(): void {
    for (const session of this.#sessions) session.destroy();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #connected(): ClientHttp2Session {
    for (const session of this.#sessions) if (!session.closed && !session.destroyed) return session;
    const settings = { initialWindowSize: WINDOW_BYTES };
    const session = connect(this.#url, { ...this.#tls, settings, maxSessionMemory: 1024 });
    // Each open call reports the error itself.
    session.on("error", () => {});
    session.once("connect", () => session.destroyed || session.setLocalWindowSize(4 * WINDOW_BYTES));
    session.once("close", () => this.#sessions.delete(session));
    this.#sessions.add(session);
    return session;
  }
}

/** The receiving side of one call. */
class Responses {
  readonly #stream: ClientHttp2Stream;
  readonly #method: Method<MessageName>;
  readonly #url: string;
  #status: EtcdError | "OK" | undefined;
  #loss = "the connection was closed";

  constructor(stream: ClientHttp2Stream, method: Method<MessageName>, url: string) {
    [this.#stream, this.#method, this.#url] = [stream, method, url];
    const noteStatus = ({ "grpc-status": status, "grpc-message": text = "" }: NodeJS.Dict<unknown>): void => {
      if (status === undefined) return;
      const code = GRPC_CODES[Number(status)] ?? "Unknown";
      this.#status ??= code === "OK" ? code : new EtcdError(code, percentDecoded(String(text)));
    };
    stream.on("response", noteStatus).on("trailers", noteStatus);
    stream.on("error", (error) => {
      this.#loss = (error.cause instanceof Error ? error.cause : error).message;
    });
  }

  abandon(reason: EtcdError): void {
    const stream = this.#stream;
    const isComplete = this.#status !== undefined && stream.readableEnded && stream.writableEnded;
    this.#status ??= reason;
    // The stream closes on its own, and servers drop a connection after a thousand consecutive stream resets.
    if (isComplete) return;
    stream.close(constants.NGHTTP2_CANCEL);
    stream.destroy();
  }

  async *read(bytesMax = RESPONSE_BYTES_MAX): AsyncGenerator<unknown> {
    const frames = new FrameReader(bytesMax);
    try {
      for await (const chunk of this.#stream.iterator({ destroyOnReturn: false })) {
        frames.push(chunk);
        for (let bytes = frames.next(); bytes !== undefined; bytes = frames.next())
          yield decode(this.#method.response, bytes);
      }
    } catch (error) {
      if (error instanceof EtcdError) throw error;
    } finally {
      // The rest of the response may still be in flight. Node silently gives up a connection after 1,000 frames for
      // streams that were reset, so later calls get a new one.
      if (frames.heldBytes > 0) this.#stream.session?.close();
      this.abandon(new NoAnswerError("Unavailable", `no answer from ${this.#url}: ${this.#loss}`));
    }
    if (this.#status instanceof EtcdError) throw this.#status;
  }
}
