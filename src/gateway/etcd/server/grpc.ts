import {
  constants,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import { PIECE_BYTES } from "../../../core/admission/gateway-memory.ts";
import { isLent, returnBytes, tailOf } from "../../../core/base/lent-bytes.ts";
import {
  decode,
  encodeParts,
  type Fields,
  lengthOf,
  type MessageName,
  type Parts,
} from "../../../system/etcd-protocol/codec.ts";
import { EtcdError, GRPC_CODES } from "../../../system/etcd-protocol/errors.ts";
import { FrameReader } from "../../../system/etcd-protocol/frames.ts";
import { METHODS } from "../../../system/etcd-protocol/messages.generated.ts";
import type { Method } from "../../../system/etcd-protocol/schema.ts";
import type { Peer } from "./callers.ts";
import type { Calls } from "./calls.ts";
import { type HttpExchange, type Piece, type RequestReader, timeoutMsOf } from "./exchange.ts";
import { PARTS_MAX } from "./limits.ts";

const BY_PATH = new Map(METHODS.map((method) => [method.path, method]));
const HEADERS = { ":status": 200, "content-type": "application/grpc" };
const WITH_TRAILERS = { waitForTrailers: true, sendDate: false };
const OK = { "grpc-status": "0" };
/** No service has this method, so it is rejected in the usual way. */
const OTHER_METHOD = {
  service: "",
  name: "other",
  jsonPaths: [],
  request: "Empty",
  response: "Empty",
  streams: "none",
} as const;

/** Serves one HTTP/2 stream as a gRPC call. */
export function serveGrpc(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  peer: Peer,
  calls: Calls,
): void {
  const path = headers[":path"] ?? "";
  calls.serve(new GrpcExchange(stream, headers, peer, BY_PATH.get(path) ?? { ...OTHER_METHOD, path }));
}

function statusOf({ code, message }: EtcdError): OutgoingHttpHeaders {
  // gRPC percent-encodes all but printable ASCII.
  const text = message.replaceAll(/[^ -$&-~]+/g, (run) =>
    Buffer.from(run).toString("hex").replaceAll(/../g, "%$&"),
  );
  return { "grpc-status": GRPC_CODES.indexOf(code), "grpc-message": text };
}

/** Consumes the parts from the end of the list, so that each can be freed once it is sent. */
function* piecesOf(parts: Uint8Array[]): Generator<Piece, void> {
  let heldBytes = lengthOf(parts);
  for (let part = parts.pop(); part !== undefined; part = parts.pop()) {
    for (let at = 0; at < part.length; at += PIECE_BYTES) {
      // Writes complete in order, so the last piece can return the memory of all.
      const bytes = at + PIECE_BYTES < part.length ? part.subarray(at, at + PIECE_BYTES) : tailOf(part, at);
      yield { bytes, heldBytes };
    }
    heldBytes -= part.length;
  }
}

class GrpcExchange implements HttpExchange {
  readonly method: Method<MessageName>;
  readonly peer: Peer;
  readonly token: string | undefined;
  readonly needsLeader: boolean;
  readonly timeoutMs: number | undefined;
  readonly input: ServerHttp2Stream;
  readonly output: ServerHttp2Stream;
  readonly isJson = false;
  readonly isBehind = false;
  readonly sendsAllFirst = false;
  readonly emptyRequest = undefined;
  readonly #encoding: string | undefined;

  constructor(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    peer: Peer,
    method: Method<MessageName>,
  ) {
    this.method = method;
    this.peer = peer;
    // python-etcd3 sends its token twice, and Node joins the two. etcd takes the first.
    this.token = headers["token"]?.toString().split(",")[0] || headers.authorization || undefined;
    this.needsLeader = headers["hasleader"] === "true";
    this.timeoutMs = timeoutMsOf(headers["grpc-timeout"]);
    this.input = stream;
    this.output = stream;
    this.#encoding = headers["grpc-encoding"]?.toString();
  }

  get connectionBytes(): number {
    const { session } = this.output;
    return session === undefined || session.destroyed ? 0 : (session.socket.bytesWritten ?? 0);
  }

  reader(messageBytesMax: number): RequestReader {
    return new FrameReader(messageBytesMax, this.#encoding);
  }

  decode(request: Buffer): unknown {
    return decode(this.method.request, request, PARTS_MAX);
  }

  encode(response: Fields): Parts {
    return encodeParts(this.method.response, response);
  }

  /** Not a generator, which would keep the whole response alive. */
  pieces(response: Fields): Iterator<Piece, void> {
    return piecesOf(this.encode(response).toReversed());
  }

  write(parts: Parts): boolean {
    const stream = this.output;
    if (stream.closed || stream.destroyed) return false;
    if (!stream.headersSent) stream.respond(HEADERS, WITH_TRAILERS);
    return parts.map((part) => this.#write(part)).every(Boolean);
  }

  /** A destroyed stream completes its writes while the connection may still be sending from them, so it returns nothing. */
  #write(part: Uint8Array): boolean {
    const stream = this.output;
    if (!isLent(part)) return stream.write(part);
    return stream.write(part, (error) => {
      if (!error && !stream.destroyed) returnBytes(part);
    });
  }

  end(last: Parts | EtcdError | undefined): void {
    const stream = this.output;
    // Node keeps a stream open for as long as it has unread bytes.
    if (stream.readableFlowing !== true) stream.removeAllListeners("readable").resume();
    if (stream.closed || stream.destroyed) return;
    const isError = last instanceof EtcdError;
    const status = isError ? statusOf(last) : OK;
    if (!stream.headersSent) {
      // Closing the stream here would send a reset, which can overtake these headers.
      if (isError) return stream.respond({ ...HEADERS, ...status }, { endStream: true });
      stream.respond(HEADERS, WITH_TRAILERS);
    }
    stream.on("wantTrailers", () => stream.sendTrailers(status));
    for (const part of isError ? [] : (last ?? [])) this.#write(part);
    stream.end();
  }

  /** gRPC retries even a write after REFUSED_STREAM, and avoids a connection that is closing (gRFC A6, transparent retries). */
  sendElsewhere(): void {
    this.output.session?.close();
    this.output.close(constants.NGHTTP2_REFUSED_STREAM);
  }

  /** Clients repeat a call after REFUSED_STREAM, which they see as Unavailable. They would also repeat an applied write. */
  destroy(): void {
    const isRepeatable = this.method.streams !== "none" || this.method.name === "Range";
    this.output.close(isRepeatable ? constants.NGHTTP2_REFUSED_STREAM : constants.NGHTTP2_CANCEL);
    this.output.destroy();
  }
}
