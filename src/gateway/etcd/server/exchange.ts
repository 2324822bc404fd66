import type { Readable, Writable } from "node:stream";
import type { Fields, MessageName, Parts } from "../../../system/etcd-protocol/codec.ts";
import type { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import type { Method } from "../../../system/etcd-protocol/schema.ts";
import type { Peer } from "./callers.ts";

/** Splits a call's byte stream into requests. Its methods throw an `EtcdError`. */
export interface RequestReader {
  /** Buffered bytes not yet consumed as requests. */
  readonly heldBytes: number;
  /** The size of the last request, if it was compressed. */
  readonly inflatedBytes?: number;
  /** The expected size of the incomplete request. */
  readonly neededBytes: number;
  push(chunk: Buffer): void;
  /** The next request, if it is complete. */
  next(): Buffer | undefined;
}

/** A part of a long response. */
export interface Piece {
  readonly bytes: Uint8Array;
  /** The memory that this piece and the later ones take, if the earlier ones have been freed. */
  readonly heldBytes?: number;
}

/** A call at the transport level: gRPC, or JSON over HTTP/1.1. */
export interface HttpExchange {
  readonly method: Method<MessageName>;
  readonly peer: Peer;
  readonly isJson: boolean;
  readonly token: string | undefined;
  /** Whether to fail fast when there is no leader. */
  readonly needsLeader: boolean;
  readonly timeoutMs: number | undefined;
  readonly input: Readable;
  /** Whether the client reads the response only after it has sent its entire request. */
  readonly sendsAllFirst: boolean;
  /** Whether the response is pipelined behind another one. `output` emits `socket` at its turn. */
  readonly isBehind: boolean;
  /** Emits `close` when the exchange ends for any reason. */
  readonly output: Writable;
  /** The bytes sent on the connection so far, if concurrent calls share it. */
  readonly connectionBytes?: number;
  reader(messageBytesMax: number): RequestReader;
  /** Throws an `EtcdError`. */
  decode(request: Buffer): unknown;
  /** The default request for an empty body; undefined if a body is required. */
  readonly emptyRequest: unknown;
  encode(response: Fields): Parts;
  /** Like `encode`, for a long unary response: in pieces of about `PIECE_BYTES`. */
  pieces(response: Fields): Iterator<Piece, void>;
  /** Sends a stream response. If it returns false, wait until `output` emits `drain`. */
  write(parts: Parts): boolean;
  /** Completes the call with a unary response, an error, or end of stream. */
  end(last: Parts | EtcdError | undefined): void;
  /** Rejects a call before it starts, so that the client retries it at another endpoint. Only gRPC supports this. */
  sendElsewhere?(): void;
  /** Aborts the call and discards unread output. */
  destroy(): void;
}

const UNIT_MS = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

/** Parses the `grpc-timeout` header. Malformed values are ignored. */
export function timeoutMsOf(header: string | string[] | undefined): number | undefined {
  if (typeof header !== "string" || !/^\d{1,10}[HMSmun]$/.test(header)) return undefined;
  return Number.parseInt(header, 10) * UNIT_MS[header.slice(-1) as keyof typeof UNIT_MS];
}
