import { STATUS_CODES } from "node:http";
import type { Server } from "node:https";
import type { Duplex } from "node:stream";
import type { Timers } from "../../../core/base/seams.ts";
import { PROBLEM_TYPE } from "../http/problem.ts";

/** The connection's peer; undefined if it had already disconnected. */
interface Ends {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

/** Called for each client that a listener turns away because of TLS or its credentials. */
export type OnRefused = (address: string | undefined, reason: string) => void;

/** The first byte that a TLS client sends. */
export const TLS_HANDSHAKE = 0x16;
export const UNEXPECTED_TLS = "it uses TLS, but this port does not; use http://";

const HANDSHAKE_FAILURES: Readonly<Record<string, string>> = {
  ERR_SSL_HTTP_REQUEST: "it does not use TLS, but this port does; use https://",
  ECONNRESET: "it closed the connection during the TLS handshake, and may not trust this node's certificate",
  ERR_TLS_HANDSHAKE_TIMEOUT: "the TLS handshake timed out",
};

/** How long a rejected client has to read the response before its connection is destroyed. */
const LINGER_MS = 1_000;

const ENCODE =
  "must have spaces and non-ASCII characters percent-encoded (%C3%A9 for é); use curl -G --data-urlencode 'key=é'";

const REFUSALS: Readonly<Record<string, readonly [status: number, detail: string]>> = {
  HPE_HEADER_OVERFLOW: [431, "the request headers are larger than 16 KiB; send a large value as the body"],
  HPE_INVALID_URL: [400, `this is not a valid HTTP request: the URL ${ENCODE}`],
  HPE_INVALID_CONSTANT: [400, `this is not a valid HTTP request: the URL ${ENCODE}`],
  ERR_SSL_HTTP_REQUEST: [400, "this is plain HTTP, but this port uses TLS; use https://"],
  ERR_HTTP_REQUEST_TIMEOUT: [408, "timed out reading the request"],
};

/** An error from Node's HTTP parser. */
export interface ParserError extends Error {
  readonly code?: string;
  readonly reason?: string;
}

/** Why a TLS handshake failed. OpenSSL's reason says "alert" if the client ended it. */
export function handshakeFailure({ code = "", reason = code }: ParserError): string {
  const hint = /alert.*(?:unknown ca|certificate)/.test(reason) ? "; it rejects this node's certificate" : "";
  return HANDSHAKE_FAILURES[code] ?? `the TLS handshake failed: ${reason}${hint}`;
}

/** Responds to malformed HTTP. Writes directly to the socket, since there is no request object. */
export function refuseConnection(error: ParserError, socket: Duplex, timers: Pick<Timers, "after">): void {
  if (error.code === "ECONNRESET" || !socket.writable) {
    socket.destroy();
    return;
  }
  const [status, detail] = REFUSALS[error.code ?? ""] ?? [400, notHttp(error)];
  const head = { type: "about:blank", title: STATUS_CODES[status], status, detail };
  // A pool may open a connection in advance and send on it just as it times out. A retry will then succeed.
  const retryable = status === 408;
  const body = JSON.stringify({ ...head, code: "bad_request", outcome: "not_applied", retryable });
  const lines = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    `Content-Type: ${PROBLEM_TYPE}`,
    `Content-Length: ${Buffer.byteLength(body)}`,
    "Connection: close",
  ];
  // `end` closes only this direction. If the client keeps its side open, only `destroy` frees the connection.
  const lingering = timers.after(LINGER_MS, () => socket.destroy());
  socket.once("close", () => lingering.cancel());
  socket.end(`${lines.join("\r\n")}\r\n\r\n${body}`);
}

function notHttp({ reason }: ParserError): string {
  return reason === undefined
    ? "this is not a valid HTTP request"
    : `this is not a valid HTTP request: ${reason}`;
}

/**
 * Calls `answer` when a client sends plaintext HTTP to a TLS port, so that it can be told to use https://. It receives
 * the raw socket, because the TLS socket has already been destroyed.
 */
export function answerPlainHttp(
  server: Server,
  answer: (error: ParserError, connection: Duplex) => void,
): void {
  /** Connections with a handshake in progress. */
  const opening = new Map<string, Duplex>();
  server.prependListener("connection", (connection: Duplex & Ends) => {
    const ends = textOf(connection);
    opening.set(ends, connection);
    connection.once("close", () => {
      if (opening.get(ends) === connection) opening.delete(ends);
    });
  });
  server.on("secureConnection", (secured) => opening.delete(textOf(secured)));
  server.on("tlsClientError", (error: ParserError, broken) => {
    const connection = opening.get(textOf(broken));
    if (error.code === "ERR_SSL_HTTP_REQUEST" && connection !== undefined) answer(error, connection);
  });
}

function textOf({ remoteAddress, remotePort }: Ends): string {
  return `${remoteAddress} ${remotePort}`;
}
