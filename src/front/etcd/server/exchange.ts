import type { Readable, Writable } from "node:stream";
import type { Fields, MessageName, Parts } from "../../../system/etcd-protocol/codec.ts";
import type { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import type { Method } from "../../../system/etcd-protocol/schema.ts";
import type { Peer } from "./callers.ts";

/** Splits a call's byte stream into requests. Its methods throw an `EtcdError`. */
export interface RequestReader {
  /** The bytes that were pushed and not yet taken as requests. */
  readonly heldBytes: number;
  /** The size of the last request, if it came compressed. */
  readonly inflatedBytes?: number;
  /** The expected size of the incomplete request. */
  readonly neededBytes: number;
  push(chunk: Buffer): void;
  /** The next request, if it is complete. */
  next(): Buffer | undefined;
}

/** A call at the transport level: gRPC, or JSON over HTTP/1.1. */
export interface HttpExchange {
  readonly method: Method<MessageName>;
  readonly peer: Peer;
  readonly isJson: boolean;
  readonly token: string | undefined;
  /** Whether the caller would rather fail than wait for a leader. */
  readonly needsLeader: boolean;
  readonly timeoutMs: number | undefined;
  readonly input: Readable;
  /** Whether the client reads the response only after it has sent its entire request. */
  readonly sendsAllFirst: boolean;
  /** Emits `close` when the exchange ends for any reason. */
  readonly output: Writable;
  reader(messageBytesMax: number): RequestReader;
  /** Throws an `EtcdError`. */
  decode(request: Buffer): unknown;
  /** The request of a call that has sent no bytes; undefined if that is an error. */
  readonly emptyRequest: unknown;
  encode(response: Fields): Parts;
  /** Sends a stream response. If it returns false, wait until `output` emits `drain`. */
  write(parts: Parts): boolean;
  /** Ends the call with its only response, with an error, or as a stream that is complete. */
  end(last: Parts | EtcdError | undefined): void;
  /** Rejects a call before it starts, so that the client retries it at another endpoint. Only gRPC supports this. */
  sendElsewhere?(): void;
  /** Ends the call at once, and drops what the caller has not read. */
  destroy(): void;
}

const UNIT_MS = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

/** Reads the `grpc-timeout` header. A malformed one sets no deadline. */
export function timeoutMsOf(header: string | string[] | undefined): number | undefined {
  if (typeof header !== "string" || !/^\d{1,10}[HMSmun]$/.test(header)) return undefined;
  return Number.parseInt(header, 10) * UNIT_MS[header.slice(-1) as keyof typeof UNIT_MS];
}
