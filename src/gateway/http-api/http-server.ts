import { setMaxListeners } from "node:events";
import { Server as TlsServer } from "node:https";
import {
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  fastify,
} from "fastify";
import type { Client } from "../../client/client.ts";
import { type Intake, LISTEN_BACKLOG } from "../../core/admission/intake.ts";
import type { MetricEntry } from "../../core/base/metrics.ts";
import type { Address, Clock, Crypto, Random, Timers } from "../../core/base/seams.ts";
import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import { ANONYMOUS, type Authenticate, type Principal, STRANGER } from "./access/access.ts";
import {
  answerPlainHttp,
  type OnRefused,
  refuseConnection,
  TLS_HANDSHAKE,
  UNEXPECTED_TLS,
} from "./access/connection-refusal.ts";
import {
  OWN_ORIGIN_ONLY,
  refuseForeignHost,
  refuseForeignOrigin,
  refuseHead,
  refuseIndirectBody,
} from "./access/request-guards.ts";
import { TlsIdentities } from "./access/tls-identities.ts";
import { docsRoutes } from "./docs-routes.ts";
import { clusterHeaders, exchange, problemFor, send, senderOf } from "./exchange.ts";
import { resetInsteadOf } from "./http/event-stream.ts";
import type { ReadAsset } from "./http/file-route.ts";
import { HttpError, interrupted, notFound } from "./http/http-error.ts";
import { protectedUrl } from "./http/item-path.ts";
import { PROBLEM_TYPE } from "./http/problem.ts";
import type { Route } from "./http/route.ts";
import { type ConsoleSource, consoleRoutes } from "./monitoring/console-routes.ts";
import { exposition, type Metric } from "./monitoring/exposition.ts";
import type { HealthOptions } from "./monitoring/health-routes.ts";
import { HttpMetrics } from "./monitoring/http-metrics.ts";
import { RequestGate } from "./request-gate.ts";
import { allowedMethods, allRoutes, methodsOf } from "./routes.ts";
import { boundedServer, type Relay, type ServerOptions } from "./server.ts";

/** Larger than Node's request header limit, so that the router imposes no limit of its own. */
const PATH_CHARACTERS_MAX = 65_536;
/** Grace period for in-flight requests at shutdown. */
const STOP_MS = 5_000;

export interface GatewayOptions extends HealthOptions, ServerOptions {
  /** The listen host if authentication is disabled. The Host header must match it or be loopback. */
  readonly openHost: string | undefined;
}

export interface GatewayServices {
  /** Owned by the caller. */
  readonly client: Client;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly random: Random;
  readonly crypto: Pick<Crypto, "sha256">;
  readonly intake: Intake;
  readonly authenticate: Authenticate;
  readonly readAsset: ReadAsset;
  readonly processMetrics: () => Promise<readonly Metric[]>;
  /** If omitted, the console is disabled. */
  readonly consoleSource?: ConsoleSource;
  readonly relay?: Relay;
  readonly onRefused: OnRefused;
  /** Called for unexpected internal errors. */
  readonly onFault: (error: unknown) => void;
}

/** A node's HTTP API. All requests go through a cluster client. */
export class HttpServer {
  readonly #app: FastifyInstance;
  readonly #services: GatewayServices;
  readonly #identities: TlsIdentities | undefined;
  readonly #gate: RequestGate;
  readonly #stopping = new AbortController();
  readonly #principals = new WeakMap<FastifyRequest, Principal>();

  constructor(options: GatewayOptions, services: GatewayServices) {
    this.#services = services;
    this.#gate = new RequestGate(services);
    // Every open stream listens to this signal. Node would warn of a leak above ten listeners.
    setMaxListeners(0, this.#stopping.signal);
    const { consoleSource, readAsset, relay } = services;
    const metrics = new HttpMetrics();
    const processMetrics = async () =>
      (await exposition(await services.processMetrics())) + (await metrics.text());
    const routes = [
      ...allRoutes({ ...options, processMetrics }),
      ...docsRoutes(options, readAsset),
      ...(relay === undefined ? [] : [relay.route]),
      ...(consoleSource === undefined ? [] : consoleRoutes(options, consoleSource, readAsset)),
    ];
    this.#app = fastify({
      serverFactory: (onRequest) => boundedServer(onRequest, options, services),
      exposeHeadRoutes: false,
      // Fastify's own refusal would bypass `#refuse`.
      return503OnClosing: false,
      rewriteUrl: ({ url }) => protectedUrl(url ?? "/"),
      routerOptions: { maxParamLength: PATH_CHARACTERS_MAX },
      genReqId: () => requestId(services.random),
      clientErrorHandler: (error, socket) => {
        if (
          options.tls === undefined &&
          Buffer.isBuffer(error.rawPacket) &&
          error.rawPacket[0] === TLS_HANDSHAKE
        )
          services.onRefused(socket.remoteAddress, UNEXPECTED_TLS);
        refuseConnection(error, socket, services.timers);
      },
      frameworkErrors: (error, request, reply) => this.#refuse(error, request, reply),
    });
    const { server } = this.#app;
    server.on("connection", () => services.intake.onAccepted(services.clock.nowMs()));
    if (server instanceof TlsServer && options.tls !== undefined) {
      this.#identities = new TlsIdentities(server, options.tls, services.clock, services.onRefused);
      answerPlainHttp(server, (error, connection) => refuseConnection(error, connection, services.timers));
    }
    this.#app.removeAllContentTypeParsers();
    this.#app.addContentTypeParser("*", { parseAs: "buffer" }, (_request, body, done) => done(null, body));
    this.#app.setErrorHandler((error, request, reply) => this.#refuse(error, request, reply));
    this.#app.addHook("onRequest", async (request, reply) => {
      // A cache that skips revalidation would break every consistency level, even for a 404.
      reply.headers(OWN_ORIGIN_ONLY).header("Cache-Control", "no-cache");
      // Only a new connection can present a new certificate.
      if (this.#identities?.hasLapsed(request.socket)) reply.header("Connection", "close");
      refuseHead(request.raw);
      refuseForeignHost(request.raw, options.openHost);
      refuseForeignOrigin(request.raw);
      if (this.#stopping.signal.aborted) throw interrupted();
      if (request.is404) throw unknownRoute(routes, request);
    });
    this.#app.addHook(
      "onResponse",
      async ({ method, routeOptions: { url } }, { statusCode, elapsedTime }) => {
        // A watch waits for changes, and the console's poll waits for dead members to time out. Their durations would
        // distort the latencies.
        if (url === undefined || url === "/v1/watch" || url === "/console/cluster") return;
        metrics.answered({ method, path: url, status: statusCode, elapsedMs: elapsedTime });
      },
    );
    for (const route of routes) this.#add(route);
  }

  /** Lets tests inject requests into fastify without a socket. */
  get app(): FastifyInstance {
    return this.#app;
  }

  /** Returns the listen address. Rejects if the port is in use. */
  async listen({ host, port }: Address): Promise<Address> {
    await this.#app.listen({ host, port, backlog: LISTEN_BACKLOG });
    const address = this.#app.server.address();
    return typeof address === "object" && address !== null ? { host, port: address.port } : { host, port };
  }

  /** New connections get this certificate. Throws when certificate and key do not match. */
  renewTls(tls: TlsPair): void {
    this.#identities?.renew(tls);
  }

  /** Reported in the node's status. */
  get statusMetrics(): readonly MetricEntry[] {
    return this.#identities?.statusMetrics ?? [];
  }

  /**
   * Stops accepting requests, closes streams, and gives other requests a grace period to finish.
   */
  async close(): Promise<void> {
    this.#stopping.abort();
    this.#services.relay?.close();
    const cut = this.#services.timers.after(STOP_MS, () => this.#app.server.closeAllConnections());
    await this.#app.close();
    cut.cancel();
  }

  #add(route: Route): void {
    this.#app.route({
      method: [...methodsOf(route)],
      url: route.path,
      // A limit of 0 would reject an explicitly empty body.
      bodyLimit: route.bodyBytesMax || 1,
      onRequest: async (request, reply) => {
        const principal = await this.#authenticate(route, request);
        this.#principals.set(request, principal);
        await this.#gate.enter(route, senderOf(principal, request), reply);
        // The client disconnected while queued, so skip the request.
        if (request.socket.destroyed) reply.hijack();
      },
      preParsing: (request, _reply, _body, done) => done(null, this.#gate.bodyOf(request)),
      handler: async (request, reply) => {
        const { client, crypto, timers, clock } = this.#services;
        const principal = this.#principals.get(request) as Principal;
        const transfer = this.#gate.transferOf(request);
        const scope = { client, stopping: this.#stopping.signal, principal, reply, crypto, timers, clock };
        const answer = await this.#gate.serve(request, (pause) =>
          exchange(route, request, { ...scope, pause, memory: transfer.memory }),
        );
        return send(reply.header("Kvd-Request-Id", request.id), answer, client, {
          transfer,
          pause: () => this.#gate.pause(request),
        });
      },
    });
  }

  async #authenticate(route: Route, request: FastifyRequest): Promise<Principal> {
    refuseIndirectBody(request.headers);
    // These routes expose no stored data. Probes have no token, and must work while authentication is
    // unavailable.
    if (route.access === "none") return ANONYMOUS;
    const { authenticate } = this.#services;
    const verdict = await authenticate({
      headers: request.headers,
      encrypted: request.protocol === "https",
      remoteAddress: request.ip,
      subject: this.#identities?.subjectOf(request.socket),
      hasLapsed: () => this.#identities?.hasLapsed(request.socket) === true,
      isForStatus: route.access === "status" || route.access === "optional",
    });
    if (route.access === "optional") return verdict.kind === "accepted" ? ANONYMOUS : STRANGER;
    if (verdict.kind === "refused") {
      const challenge = verdict.status === 401 ? { headers: { "WWW-Authenticate": "Bearer" } } : {};
      const code = verdict.status === 401 ? "unauthenticated" : "forbidden";
      throw new HttpError(verdict.status, code, verdict.message, challenge);
    }
    return verdict.principal;
  }

  #refuse(error: unknown, request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const problem = problemFor(bodyLimitError(error, request) ?? error, request);
    const hasClientLeft =
      request.socket.destroyed && (error as FastifyError).code === "ERR_STREAM_PREMATURE_CLOSE";
    if (problem.status === 500 && !hasClientLeft) this.#services.onFault(error);
    const { client } = this.#services;
    reply.header("Kvd-Request-Id", request.id);
    const reset = request.method === "GET" ? resetInsteadOf(error, problem, request.headers) : undefined;
    if (reset !== undefined)
      return reply
        .code(200)
        .headers({ ...clusterHeaders(client), ...reset.headers })
        .send(reset.text);
    return reply
      .code(problem.status)
      .headers({ ...clusterHeaders(client), ...problem.headers })
      .type(PROBLEM_TYPE)
      .send(`${JSON.stringify(problem.body)}\n`);
  }
}

/** Random integers come from a buffer, whereas each request for random bytes enters OpenSSL. */
function requestId(random: Random): string {
  const half = (): string =>
    random
      .below(2 ** 32)
      .toString(16)
      .padStart(8, "0");
  return half() + half();
}

/** Names the limit, if the error is Fastify's refusal of a large body. */
function bodyLimitError(error: unknown, request: FastifyRequest): HttpError | undefined {
  if ((error as FastifyError).code !== "FST_ERR_CTP_BODY_TOO_LARGE") return undefined;
  const limit = request.routeOptions.bodyLimit;
  const actual = Number(request.headers["content-length"] ?? Number.NaN);
  const size = Number.isSafeInteger(actual) ? `, but has ${actual}` : "";
  const message = `the body is limited to ${limit} bytes here${size}`;
  const details = { limit, ...(Number.isSafeInteger(actual) ? { actual } : {}) };
  return new HttpError(413, "too_large", message, { details });
}

function unknownRoute(routes: readonly Route[], request: FastifyRequest): HttpError {
  const path = request.url.split("?")[0] ?? "";
  const allowed = allowedMethods(routes, path);
  if (allowed.length === 0) return notFound(`no route matches ${path.slice(0, 100)}; /docs lists the routes`);
  const allow = allowed.join(", ");
  const message = `${request.method} is not allowed here; use ${allow}`;
  return new HttpError(405, "method_not_allowed", message, { headers: { Allow: allow } });
}

/** Returns a URL such as `http://127.0.0.1:7480`. */
export function urlOf(address: Address, { tls }: Pick<ServerOptions, "tls">): string {
  return `${tls === undefined ? "http" : "https"}://${formatEndpoint(address)}`;
}
