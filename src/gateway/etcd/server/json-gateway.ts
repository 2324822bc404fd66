import { type IncomingMessage, type OutgoingHttpHeaders, STATUS_CODES } from "node:http";
import type { Http2ServerRequest } from "node:http2";
import type { Socket } from "node:net";
import type { Writable } from "node:stream";
import { PIECE_BYTES } from "../../../core/admission/gateway-memory.ts";
import {
  emptyMessage,
  type Fields,
  type MessageName,
  type Parts,
} from "../../../system/etcd-protocol/codec.ts";
import {
  EtcdError,
  etcdError,
  GRPC_CODES,
  type GrpcCode,
  invalid,
} from "../../../system/etcd-protocol/errors.ts";
import { fromJson, jsonParts, parseExactly, toJson } from "../../../system/etcd-protocol/json-codec.ts";
import { METHODS } from "../../../system/etcd-protocol/messages.generated.ts";
import type { Method } from "../../../system/etcd-protocol/schema.ts";
import { closeWithConnection } from "../../http-api/http/pipelining.ts";
import { EXPOSITION_TYPE } from "../../http-api/monitoring/exposition.ts";
import type { Peer } from "./callers.ts";
import type { Calls } from "./calls.ts";
import { type HttpExchange, type Piece, type RequestReader, timeoutMsOf } from "./exchange.ts";
import { type HealthProblem, probe } from "./health.ts";
import { PARTS_MAX, SMALL_MESSAGE_BYTES_MAX } from "./limits.ts";
import { unimplemented } from "./unimplemented.ts";

const BY_PATH = new Map(METHODS.flatMap((method) => method.jsonPaths.map((path) => [path, method] as const)));
const JSON_TYPE = { "Content-Type": "application/json" };

const HTTP_STATUSES: Partial<Record<GrpcCode, number>> = {
  InvalidArgument: 400,
  OutOfRange: 400,
  Unauthenticated: 401,
  PermissionDenied: 403,
  NotFound: 404,
  Canceled: 408,
  AlreadyExists: 409,
  Aborted: 409,
  FailedPrecondition: 412,
  ResourceExhausted: 429,
  Unimplemented: 501,
  Unavailable: 503,
  DeadlineExceeded: 504,
};

type HttpRequest = IncomingMessage | Http2ServerRequest;

/** The interface shared by HTTP/1.1 and HTTP/2 responses. */
interface HttpResponse extends Writable {
  readonly headersSent: boolean;
  readonly socket: Socket | null;
  writeHead(status: number, headers: OutgoingHttpHeaders): this;
}

export interface ReportOptions {
  /** The etcd version that the listener reports. */
  readonly version: string;
  readonly healthProblem: HealthProblem;
  /** Rejects if the node does not respond. */
  readonly metrics: () => Promise<Buffer>;
}

export interface JsonOptions extends ReportOptions {
  readonly calls: Calls;
}

/** Serves a non-gRPC request: a `/v3` method or a status endpoint. */
export function serveJson(
  request: HttpRequest,
  response: HttpResponse,
  peer: Peer,
  options: JsonOptions,
): void {
  const [path = ""] = (request.url ?? "").split("?");
  const below = /^\/v3(?:alpha|beta)?(\/.*)$/.exec(path)?.[1];
  const method = BY_PATH.get(below ?? "");
  // Any web page could otherwise write to a listener on loopback.
  if (request.headers.origin !== undefined)
    refuse(response, new EtcdError("PermissionDenied", "kvd: the etcd API does not serve web pages"));
  else if (peer.refusal !== undefined) refuse(response, peer.refusal);
  else if (below === undefined || request.method === "OPTIONS") serveReport(request, response, options);
  else if (method === undefined) refuse(response, unimplemented(path));
  else if (request.method !== "POST") refuse(response, new EtcdError("Unimplemented", "kvd: use POST"), 405);
  else options.calls.serve(new JsonExchange(request, response, peer, method));
}

/** Serves the version, the metrics or a health check. These expose no keys and need no authentication. */
export function serveReport(request: HttpRequest, response: HttpResponse, options: ReportOptions): void {
  const [path = "", query = ""] = (request.url ?? "").split("?");
  const probed = probe(path, query, options.healthProblem);
  if (path === "/version")
    answer(response, 200, { etcdserver: options.version, etcdcluster: options.version.replace(/\d+$/, "0") });
  else if (path === "/metrics")
    void options.metrics().then(
      (text) => response.writeHead(200, { "Content-Type": EXPOSITION_TYPE }).end(text),
      () =>
        refuse(
          response,
          new EtcdError("Unavailable", "kvd: the node is not responding to its gateway process"),
        ),
    );
  else if (probed !== undefined)
    void probed.then(({ isHealthy, type, body }) =>
      response.writeHead(isHealthy ? 200 : 503, { "Content-Type": type }).end(body),
    );
  // This is HAProxy's default health check, which etcd accepts on any path.
  else if (request.method === "OPTIONS") response.writeHead(200, { "Content-Length": 0 }).end();
  else {
    const paths = "/version, /metrics, /health, /livez and /readyz, and /v3 at etcd.listen";
    refuse(response, new EtcdError("NotFound", `kvd: the etcd API serves only ${paths}`));
  }
}

function answer(response: HttpResponse, status: number, json: unknown): void {
  response.writeHead(status, JSON_TYPE).end(JSON.stringify(json));
}

function refuse(
  response: HttpResponse,
  { code, message }: EtcdError,
  status = HTTP_STATUSES[code] ?? 500,
): void {
  answer(response, status, { error: message, code: GRPC_CODES.indexOf(code), message });
}

class JsonExchange implements HttpExchange {
  readonly method: Method<MessageName>;
  readonly peer: Peer;
  readonly token: string | undefined;
  readonly needsLeader: boolean;
  readonly timeoutMs: number | undefined;
  readonly input: HttpRequest;
  readonly output: HttpResponse;
  readonly isJson = true;
  readonly isBehind: boolean;
  readonly sendsAllFirst = true;
  readonly emptyRequest: Fields;

  constructor(request: HttpRequest, response: HttpResponse, peer: Peer, method: Method<MessageName>) {
    const { headers } = request;
    this.method = method;
    this.peer = peer;
    this.token = headers.authorization || undefined;
    this.needsLeader = headers["grpc-metadata-hasleader"] === "true";
    this.timeoutMs = timeoutMsOf(headers["grpc-timeout"]);
    this.input = request;
    this.output = response;
    this.emptyRequest = emptyMessage(method.request);
    this.isBehind = response.socket === null;
    if (this.isBehind) closeWithConnection(response, request.socket);
  }

  reader(messageBytesMax: number): RequestReader {
    const length = this.input.headers["content-length"];
    // Base64 encodes three bytes as four.
    return new JsonReader(1.5 * messageBytesMax, length === undefined ? undefined : Number(length));
  }

  decode(request: Buffer): unknown {
    return fromJson(this.method.request, parseExactly(request.toString()), PARTS_MAX);
  }

  encode(response: Fields): Parts {
    const json = JSON.stringify(toJson(this.method.response, response));
    return [Buffer.from(this.method.streams === "none" ? json : `{"result":${json}}\n`)];
  }

  *pieces(response: Fields): Generator<Piece, void> {
    let text = "";
    for (const part of jsonParts(this.method.response, response)) {
      text += part;
      if (text.length < PIECE_BYTES) continue;
      const bytes = Buffer.from(text);
      text = "";
      for (let at = 0; at < bytes.length; at += PIECE_BYTES)
        yield { bytes: bytes.subarray(at, at + PIECE_BYTES) };
    }
    if (text !== "") yield { bytes: Buffer.from(text) };
  }

  /** Some clients assume one response per chunk. */
  write([bytes]: Parts): boolean {
    if (!this.output.headersSent) this.output.writeHead(200, JSON_TYPE);
    return this.output.write(bytes);
  }

  end(last: Parts | EtcdError | undefined): void {
    const response = this.output;
    // Discard the rest of the request, so that a client that is still sending can read the response.
    this.input.removeAllListeners("readable").resume();
    if (!(last instanceof EtcdError)) {
      if (!response.headersSent) response.writeHead(200, JSON_TYPE);
      response.end(last?.[0]);
    } else if (this.method.streams === "none") refuse(response, last);
    else {
      const status = HTTP_STATUSES[last.code] ?? 500;
      const error = {
        grpc_code: GRPC_CODES.indexOf(last.code),
        http_code: status,
        message: last.message,
        http_status: STATUS_CODES[status],
      };
      if (!response.headersSent) response.writeHead(status, JSON_TYPE);
      response.end(`${JSON.stringify({ error })}\n`);
    }
  }

  destroy(): void {
    this.output.destroy();
  }
}

const [SPACE, QUOTE, BACKSLASH, OPEN, CLOSE] = [0x20, 0x22, 0x5c, 0x7b, 0x7d];

/** Finds the boundaries of concatenated JSON objects, which JSON.parse cannot do. */
class JsonReader implements RequestReader {
  heldBytes = 0;
  readonly #bytesMax: number;
  readonly #announcedBytes: number | undefined;
  /** The scanned prefix of the next object, and the unscanned remainder. */
  #scanned: Buffer[] = [];
  #remainder: Buffer = Buffer.alloc(0);
  #depth = 0;
  #state: "outside" | "string" | "escape" = "outside";

  constructor(bytesMax: number, announcedBytes: number | undefined) {
    this.#bytesMax = bytesMax;
    this.#announcedBytes = announcedBytes;
  }

  /** A chunked body has no declared size. Once it is no longer small, assume the maximum. */
  get neededBytes(): number {
    const guess = this.heldBytes > SMALL_MESSAGE_BYTES_MAX ? this.#bytesMax : 0;
    return Math.min(this.#bytesMax, this.#announcedBytes ?? guess);
  }

  push(chunk: Buffer): void {
    this.#remainder = this.#remainder.length === 0 ? chunk : Buffer.concat([this.#remainder, chunk]);
    this.heldBytes += chunk.length;
  }

  next(): Buffer | undefined {
    if (this.#depth === 0 && !this.#findStart()) return undefined;
    const end = this.#findEnd();
    this.#scanned.push(this.#remainder.subarray(0, end));
    this.#remainder = this.#remainder.subarray(end);
    if (this.heldBytes - this.#remainder.length > this.#bytesMax) throw etcdError("requestTooLarge");
    if (this.#depth > 0) return undefined;
    const request = Buffer.concat(this.#scanned);
    [this.#scanned, this.heldBytes] = [[], this.#remainder.length];
    return request;
  }

  /** Skips whitespace. Returns true at the start of an object. */
  #findStart(): boolean {
    const start = this.#remainder.findIndex((byte) => byte > SPACE);
    this.#remainder = this.#remainder.subarray(start === -1 ? this.#remainder.length : start);
    this.heldBytes = this.#remainder.length;
    if (start !== -1 && this.#remainder[0] !== OPEN) throw invalid("the request must be a JSON object");
    return start !== -1;
  }

  /** The end offset of the object, or of the buffer if the object is incomplete. */
  #findEnd(): number {
    const bytes = this.#remainder;
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at];
      if (this.#state === "escape") this.#state = "string";
      else if (byte === QUOTE) this.#state = this.#state === "string" ? "outside" : "string";
      else if (this.#state === "string") this.#state = byte === BACKSLASH ? "escape" : "string";
      else if (byte === OPEN) this.#depth++;
      else if (byte === CLOSE && --this.#depth === 0) return at + 1;
    }
    return bytes.length;
  }
}
