import type { IncomingMessage, RequestListener, Server } from "node:http";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import { CLIENT_BYTES } from "../../core/admission/gateway-memory.ts";
import type { Intake } from "../../core/admission/intake.ts";
import type { Timers } from "../../core/base/seams.ts";
import { type TlsPair, Trust } from "../../system/certificates/trust.ts";
import type { Route } from "./http/route.ts";

/**
 * The timeout for request headers, measured from the start of the connection or its last response. It also applies to
 * TLS handshakes.
 */
const HEAD_MS = 10_000;
/** The timeout for receiving a complete request. */
const REQUEST_MS = 60_000;
const IDLE_MS = 75_000;
/** How often these timeouts are checked. */
const CHECK_MS = 1_000;

export interface ServerOptions {
  /** Excess connections are closed immediately, to leave file descriptors for the rest of the gateway. */
  readonly connectionsMax: number;
  /** Undefined for plain HTTP. */
  readonly tls: TlsPair | undefined;
}

/** Takes over the connections that ask for its WebSocket. */
export interface Relay {
  /** Answers the requests that `accepts` has not taken. */
  readonly route: Route;
  accepts(request: IncomingMessage): boolean;
  serve(server: Server): void;
  close(): void;
}

interface Pacing {
  readonly timers: Timers;
  readonly intake: Intake;
  readonly relay?: Relay;
}

/** A server that is protected against slow clients: each phase of a request has a timeout. */
export function boundedServer(
  onRequest: RequestListener,
  { connectionsMax, tls }: ServerOptions,
  pacing: Pacing,
): Server {
  const limits = {
    headersTimeout: HEAD_MS,
    requestTimeout: REQUEST_MS,
    keepAliveTimeout: IDLE_MS,
    connectionsCheckingInterval: CHECK_MS,
    // `refuseHead` checks this and gives a more specific error.
    requireHostHeader: false,
    // Any other upgrade, such as to HTTP/2, is served as an ordinary request.
    shouldUpgradeCallback: (request: IncomingMessage) => pacing.relay?.accepts(request) === true,
  };
  const server =
    tls === undefined
      ? createServer(limits, onRequest)
      : createTlsServer({ ...limits, ...new Trust(tls).serverOptions, handshakeTimeout: HEAD_MS }, onRequest);
  server.maxConnections = connectionsMax;
  pacing.relay?.serve(server);
  if (tls !== undefined) paceHandshakes(server, pacing);
  countConnections(server, CLIENT_BYTES.httpConnection + (tls ? CLIENT_BYTES.tls : 0), pacing.intake);
  return server;
}

/** Drops a connection that finds no memory, like one beyond `maxConnections`. */
function countConnections(server: Server, bytes: number, { memory }: Intake): void {
  server.on("connection", (socket: Socket) => {
    if (memory.admits("connection")) {
      const counted = memory.count(bytes);
      return void socket.once("close", () => counted[Symbol.dispose]());
    }
    socket.destroy();
    server.emit("drop");
  });
}

/** Defers the TLS handshake until data arrives and the intake has capacity, since hundreds may connect at once. */
function paceHandshakes(server: Server, { timers, intake }: Pacing): void {
  const listeners = server.listeners("connection");
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const drop = (): void => void socket.destroy();
    const limit = timers.after(HEAD_MS, drop);
    socket.on("error", drop).once("close", () => limit.cancel());
    socket.once("readable", () =>
      intake.add("handshake", socket.remoteAddress, () => {
        if (socket.destroyed || socket.readableLength === 0) return drop();
        limit.cancel();
        for (const listener of listeners) listener.call(server, socket);
      }),
    );
  });
}
