import { once } from "node:events";
import { createServer as createHttpServer, type Server as HttpServer } from "node:http";
import {
  createServer as createHttp2Server,
  Http2ServerRequest,
  Http2ServerResponse,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
  type ServerOptions,
} from "node:http2";
import { createServer, type Socket } from "node:net";
import { createServer as createTlsServer, TLSSocket, type Server as TlsServer } from "node:tls";
import { CLIENT_BYTES } from "../../../core/admission/gateway-memory.ts";
import { type Intake, LISTEN_BACKLOG } from "../../../core/admission/intake.ts";
import type { MetricEntry } from "../../../core/base/metrics.ts";
import type { Address, Timers } from "../../../core/base/seams.ts";
import { type TlsPair, Trust } from "../../../system/certificates/trust.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import {
  handshakeFailure,
  type OnRefused,
  refuseConnection,
  TLS_HANDSHAKE,
  UNEXPECTED_TLS,
} from "../../http-api/access/connection-refusal.ts";
import { TlsIdentities } from "../../http-api/access/tls-identities.ts";
import type { EtcdApi } from "../services/service.ts";
import type { Peer } from "./callers.ts";
import { serveGrpc } from "./grpc.ts";
import { openHttp2 } from "./http2-opening.ts";
import { type JsonOptions, serveJson } from "./json-gateway.ts";
import { CALLS_MAX, OPENING_MS } from "./limits.ts";
import type { Serves } from "./served-hosts.ts";

/** HTTP/2 begins with `PRI`, and no method of HTTP/1.1 that the listener serves begins with these two bytes. */
const HTTP2_START = "PR";
/** Idle time before TCP keepalive probes start, to detect dead peers. */
const KEEP_ALIVE_MS = 30_000;
const IDLE_HTTP_MS = 300_000;
const CONNECTION_WINDOW_BYTES = 2 ** 20;

const HTTP2_OPTIONS: ServerOptions = {
  // The listener's own limits come first, because they refuse with an error that etcd's clients know.
  maxSessionMemory: 1024,
  settings: { maxConcurrentStreams: 2 * CALLS_MAX, maxHeaderListSize: 16 * 1024 },
  // Go clients reset every stream that they cancel. By default, a thousand rapid resets would end the connection.
  streamResetBurst: 2 * CALLS_MAX,
  streamResetRate: 1_000,
};

export interface ConnectionLimit {
  readonly connectionsMax: number;
  /** Gets called for each connection beyond that. It displaces an unauthenticated one, or is closed at once. */
  readonly onSurplus: () => void;
}

interface ListenerOptions extends JsonOptions, ConnectionLimit {
  readonly intake: Intake;
  readonly onRefused: OnRefused;
  /** Whether a connection without a valid client certificate gets only errors. */
  readonly needsCertificate?: boolean;
}

/** The listener's port. It distinguishes HTTP/2 from HTTP/1.1 by ALPN under TLS, and otherwise by the first bytes. */
export class Listener {
  readonly #options: ListenerOptions;
  readonly #timers: Timers;
  readonly #intake: Intake;
  readonly #port = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS });
  readonly #tls: TlsServer | undefined;
  readonly #http: HttpServer;
  readonly #sockets = new Set<Socket>();
  /** The connections that may not have authenticated yet, by `endsOf`, oldest first. */
  readonly #strangers = new Map<string, { readonly socket: Socket; peer?: Peer }>();
  readonly #sessions = new Map<ServerHttp2Session, Peer>();
  readonly #identities: TlsIdentities | undefined;
  #dropped = 0;
  #isAccepting = true;

  constructor(tls: TlsPair | undefined, { clock, timers }: Omit<EtcdApi, "port">, options: ListenerOptions) {
    this.#options = options;
    this.#timers = timers;
    this.#intake = options.intake;
    this.#http = this.#openHttp();
    this.#tls = tls && this.#openTls(tls);
    this.#identities = tls && this.#tls && new TlsIdentities(this.#tls, tls, clock, options.onRefused);
  }

  get statusMetrics(): readonly MetricEntry[] {
    return [
      ["etcd_connections", this.#sockets.size],
      ["etcd_dropped_connections", this.#dropped],
      ...(this.#identities?.statusMetrics ?? []),
    ];
  }

  /** Rejects with the system's error. */
  async listen({ host, port }: Address, serves: Serves): Promise<void> {
    this.#port.on("connection", (socket) => (serves(socket) ? this.#accept(socket) : socket.destroy()));
    await once(this.#port.listen({ host, port, backlog: LISTEN_BACKLOG }), "listening");
    // An error here, such as running out of file descriptors, affects only the connection being accepted.
    this.#port.on("error", () => this.#dropped++);
    // Node starts enforcing the header timeout on this event.
    this.#http.emit("listening");
  }

  /** Later connections get this certificate. */
  renewTls(pair: TlsPair): void {
    this.#identities?.renew(pair);
  }

  /** Closes connections of redirected clients, and those whose certificates are no longer valid, to force a reconnect. */
  sweep(): void {
    for (const socket of this.#identities?.lapsed ?? []) socket.destroy();
    for (const [session, peer] of this.#sessions) if (this.#options.calls.sentAway.has(peer)) session.close();
  }

  /** Stops accepting connections and tells clients to reconnect elsewhere. In-flight requests continue. */
  close(): void {
    this.#port.close();
    this.setAccepting(false);
  }

  /** While not accepting, the listener resets new connections and closes existing ones once they drain. */
  setAccepting(isAccepting: boolean): void {
    this.#isAccepting = isAccepting;
    if (isAccepting) return;
    this.#http.closeIdleConnections();
    for (const session of this.#sessions.keys()) session.close();
  }

  #accept(socket: Socket): void {
    if (!this.#isAccepting) return void socket.resetAndDestroy();
    const { memory } = this.#intake;
    const isFull = this.#sockets.size >= this.#options.connectionsMax || !memory.admits("connection");
    if (isFull && !this.#makeRoom()) return void socket.destroy();
    const counted = memory.count(CLIENT_BYTES.etcdConnection + (this.#tls ? CLIENT_BYTES.tls : 0));
    const ends = endsOf(socket);
    this.#sockets.add(socket);
    this.#strangers.set(ends, { socket });
    const opening = this.#timers.after(OPENING_MS, () => socket.destroy());
    socket.on("error", () => socket.destroy());
    socket.once("close", () => {
      counted[Symbol.dispose]();
      opening.cancel();
      this.#sockets.delete(socket);
      if (this.#strangers.get(ends)?.socket === socket) this.#strangers.delete(ends);
    });
    const onReadable = (): void => {
      const start: Buffer | null = socket.read(HTTP2_START.length);
      if (start === null) return;
      socket.off("readable", onReadable);
      if (start.length < HTTP2_START.length) return void socket.destroy();
      socket.unshift(start);
      opening.cancel();
      this.#route(socket, start);
    };
    socket.on("readable", onReadable);
  }

  /** Closes the oldest connection that has made no authenticated request, so that such connections cannot lock clients out. */
  #makeRoom(): boolean {
    this.#dropped++;
    this.#options.onSurplus();
    for (const [ends, { socket, peer }] of this.#strangers) {
      this.#strangers.delete(ends);
      if (peer !== undefined && this.#options.calls.authenticated.has(peer)) continue;
      socket.destroy();
      return this.#sockets.delete(socket);
    }
    return false;
  }

  #route(socket: Socket, start: Buffer): void {
    const isTls = start[0] === TLS_HANDSHAKE;
    if (this.#tls === undefined) {
      if (isTls) {
        this.#options.onRefused(socket.remoteAddress, UNEXPECTED_TLS);
        socket.destroy();
      } else if (start.toString("latin1") === HTTP2_START) this.#serveHttp2(socket);
      else this.#http.emit("connection", socket);
    } else if (isTls)
      this.#intake.add("handshake", socket.remoteAddress, () => {
        if (!socket.destroyed) this.#tls?.emit("connection", socket);
      });
    else {
      const error = Object.assign(new Error(), { code: "ERR_SSL_HTTP_REQUEST" });
      this.#options.onRefused(socket.remoteAddress, handshakeFailure(error));
      refuseConnection(error, socket, this.#timers);
    }
  }

  #openTls(pair: TlsPair): TlsServer {
    const server = createTlsServer({
      ...new Trust(pair).serverOptions,
      // A proxy offers both, and can pass gRPC on only over h2.
      ALPNProtocols: ["h2", "http/1.1"],
      handshakeTimeout: OPENING_MS,
    });
    server.on("tlsClientError", (_error, socket) => socket.destroy());
    return server.on("secureConnection", (socket) => {
      socket.on("error", () => socket.destroy());
      if (socket.alpnProtocol === "h2") this.#serveHttp2(socket);
      else this.#http.emit("connection", socket);
    });
  }

  /** Each connection gets its own server, because a session does not expose its socket. */
  #serveHttp2(socket: Socket): void {
    const peer = this.#peerOf(socket);
    if (this.#options.calls.sentAway.has(peer)) return void socket.destroy();
    const server = createHttp2Server(HTTP2_OPTIONS);
    server.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      // A reset by the caller also closes the stream, and that ends the call.
      stream.on("error", () => {});
      if (this.#identities?.hasLapsed(socket)) socket.destroy();
      else this.#intake.add("call", peer, () => this.#serveStream(stream, headers, peer));
    });
    server.once("session", (session) => {
      this.#sessions.set(session, peer);
      session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
      session.once("close", () => {
        this.#sessions.delete(session);
        socket.destroy();
      });
    });
    openHttp2(socket, this.#timers, (connection) =>
      this.#isAccepting ? server.emit("connection", connection) : socket.destroy(),
    );
  }

  #serveStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, peer: Peer): void {
    if (stream.closed || stream.destroyed) return;
    if (headers["content-type"]?.startsWith("application/grpc"))
      return serveGrpc(stream, headers, peer, this.#options.calls);
    const request = new Http2ServerRequest(stream, headers, {}, []);
    serveJson(request, new Http2ServerResponse(stream), peer, this.#options);
  }

  #openHttp(): HttpServer {
    const peers = new WeakMap<Socket, Peer>();
    const server = createHttpServer({
      headersTimeout: OPENING_MS,
      // A streaming request never ends, so each call enforces its own per-message timeout.
      requestTimeout: 0,
      keepAliveTimeout: IDLE_HTTP_MS,
      connectionsCheckingInterval: OPENING_MS / 2,
    });
    server.on("clientError", (error, socket) => refuseConnection(error, socket, this.#timers));
    return server.on("request", (request, response) => {
      if (this.#identities?.hasLapsed(request.socket)) return void request.socket.destroy();
      const peer = peers.get(request.socket) ?? this.#peerOf(request.socket);
      peers.set(request.socket, peer);
      this.#intake.add("call", peer, () => {
        if (!request.socket.destroyed) serveJson(request, response, peer, this.#options);
      });
    });
  }

  #peerOf(socket: Socket): Peer {
    const { remoteAddress = "" } = socket;
    const subject = this.#identities?.subjectOf(socket);
    const peer = { encrypted: socket instanceof TLSSocket, remoteAddress, subject };
    if (!this.#options.needsCertificate || typeof subject === "object") {
      const stranger = this.#strangers.get(endsOf(socket));
      if (stranger !== undefined) stranger.peer = peer;
      return peer;
    }
    if (subject === undefined)
      this.#options.onRefused(remoteAddress, "it has no client certificate, which etcd.client_cert requires");
    const why = `kvd: the etcd API requires a valid client certificate, even with a password (${subject ?? "none was presented"})`;
    return { ...peer, refusal: new EtcdError("PermissionDenied", why) };
  }
}

/** Identifies a connection by its TCP socket or by the TLS socket on top of that. */
function endsOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`;
}
