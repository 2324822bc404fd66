import { fromHex } from "../base/bytes.ts";
import { CLIENT_BYTES } from "../kv/command.ts";

/** Identifies a change. All attempts with the same id are executed at most once in total. */
export interface RequestId {
  /** 16 bytes. */
  readonly client: Uint8Array;
  /** 1 or more. */
  readonly sequence: number;
  /** In milliseconds of cluster time. */
  readonly deadlineMs: number;
}

/** A request id that is independent of a client object, for example one derived from an idempotency key. */
export interface ChosenIdentity {
  /** 16 bytes. */
  readonly client: Uint8Array;
  /** 1 or more. */
  readonly sequence: number;
  /** How long the request may still be executed, in ms of cluster time. Its reply is kept longer. */
  readonly repeatableMs: number;
}

/** Mutually exclusive options for supplying a request id. */
export interface IdOptions {
  /** The id of an earlier attempt with an unknown outcome. The change is executed at most once in total. */
  readonly requestId?: RequestId;
  /** An id chosen by the caller. The change is executed at most once, whichever client sends it. */
  readonly identity?: ChosenIdentity;
}

/** `CLIENT:SEQUENCE:DEADLINE`, the client in hexadecimal. */
export function formatRequestId(id: RequestId): string {
  return `${id.client.toHex()}:${id.sequence}:${id.deadlineMs}`;
}

/** Parses a request ID as shown in error messages. Returns undefined if it is malformed. */
export function parseRequestId(text: string): RequestId | undefined {
  const match = /^([0-9a-fA-F]{32}):(\d{1,16}):(\d{1,16})$/.exec(text.trim());
  if (match === null) return undefined;
  const client = fromHex(match[1] ?? "");
  const sequence = Number(match[2]);
  const deadlineMs = Number(match[3]);
  if (client?.length !== CLIENT_BYTES || sequence < 1) return undefined;
  if (!Number.isSafeInteger(sequence) || !Number.isSafeInteger(deadlineMs)) return undefined;
  return { client, sequence, deadlineMs };
}
