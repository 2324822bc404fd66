import { constants } from "node:crypto";
import type { RequestListener, Server } from "node:http";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import type { SecureContextOptions } from "node:tls";
import { TLSSocket } from "node:tls";
import type { Subject } from "../kv/access/certified.ts";

/**
 * A request's head must have arrived this long after the connection began, or after its last answer. It also
 * limits TLS handshakes.
 */
const HEAD_MS = 10_000;
/** A whole request must have arrived after this time. */
const REQUEST_MS = 60_000;
const IDLE_MS = 75_000;
/** The interval between checks of these time limits. */
const CHECK_MS = 1_000;

/** A certificate with its chain, and its private key, both as PEM. */
export interface TlsPair {
  readonly cert: string;
  readonly key: string;
  /** The authorities of client certificates. */
  readonly ca?: string;
}

/**
 * Forbids renegotiation. Node keeps `authorized` from the first handshake, so a client could otherwise exchange its
 * certificate for one that no authority has signed. A renewal needs these options too, because it resets them.
 */
export function secureContextOf(pair: TlsPair): SecureContextOptions {
  return { ...pair, secureOptions: constants.SSL_OP_NO_RENEGOTIATION };
}

export interface ServerOptions {
  /** Connections beyond this are closed at once, since the node needs file descriptors, too. */
  readonly connectionsMax: number;
  /** Undefined for plain HTTP. */
  readonly tls: TlsPair | undefined;
}

/** A server that slow clients cannot occupy: each part of a request has a time limit. */
export function boundedServer(onRequest: RequestListener, { connectionsMax, tls }: ServerOptions): Server {
  const limits = {
    headersTimeout: HEAD_MS,
    requestTimeout: REQUEST_MS,
    keepAliveTimeout: IDLE_MS,
    connectionsCheckingInterval: CHECK_MS,
    // `refuseHead` checks it, and can say what is wrong.
    requireHostHeader: false,
  };
  // Without `ca`, Node would trust the public authorities. A client without a good certificate gets an answer that says so.
  const clients = { requestCert: tls?.ca !== undefined, rejectUnauthorized: false };
  const server =
    tls === undefined
      ? createServer(limits, onRequest)
      : createTlsServer(
          { ...limits, ...secureContextOf(tls), ...clients, handshakeTimeout: HEAD_MS },
          onRequest,
        );
  server.maxConnections = connectionsMax;
  return server;
}

/** Returns the client certificate's subject, or the reason why TLS refused it; undefined without one. */
export function clientSubjectOf(socket: Socket): Subject | string | undefined {
  if (!(socket instanceof TLSSocket)) return undefined;
  // Without a certificate the object is empty, and after the connection's end it is null.
  const subject: Subject | undefined = socket.getPeerCertificate()?.subject;
  return subject === undefined || socket.authorized ? subject : String(socket.authorizationError);
}
