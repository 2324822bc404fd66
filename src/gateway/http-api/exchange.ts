import type { Readable } from "node:stream";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Client } from "../../client/client.ts";
import type { ReadLevel, ReadOptions, RequestOptions } from "../../client/options.ts";
import { type Account, NO_MEMORY, type Reservation } from "../../core/admission/account.ts";
import { CLIENT_BYTES } from "../../core/admission/gateway-memory.ts";
import { BOUNDS, type Bounds } from "../../core/base/bounds.ts";
import { KvdError } from "../../core/base/errors.ts";
import type { Clock, Crypto, Timers } from "../../core/base/seams.ts";
import type { KeyAccess } from "../../core/kv/access/key-access.ts";
import { keyRefusal } from "../../core/kv/access/rights.ts";
import { resetOnClose } from "../../system/io/kernel/reset-on-close.ts";
import { type Principal, STRANGER } from "./access/access.ts";
import { Body } from "./http/body.ts";
import { readOptionsOf, refuseWeakChange, TIMEOUT_MS_MAX } from "./http/common-parameters.ts";
import { refuseConditions } from "./http/entity-tags.ts";
import { refuseEndedStream, streamsEvents } from "./http/event-stream.ts";
import { fenceOf } from "./http/fence-header.ts";
import { HttpError } from "./http/http-error.ts";
import { idempotencyIdentity, REPEATABLE_MS } from "./http/idempotency.ts";
import { isHistoryPath } from "./http/item-path.ts";
import { jsonPieces } from "./http/json-pieces.ts";
import { touchKey } from "./http/keys.ts";
import { Parameters } from "./http/parameters.ts";
import { doubtful, type Problem, problemOf } from "./http/problem.ts";
import type { Answer, Context, Input, Method, Route } from "./http/route.ts";
import type { Transfer } from "./transfer.ts";

/** The parts of a request that its handling depends on. The simulator makes them without a server. */
interface Request extends Pick<FastifyRequest, "id" | "method" | "headers" | "params" | "body" | "ip"> {
  readonly raw: { readonly url?: string | undefined };
  readonly socket: object;
}

/** What a handler does with a response before it has an answer. */
interface Reply {
  header(name: string, value: string): unknown;
  readonly raw: { once(event: "close", listener: () => void): unknown };
}

export interface RequestScope {
  readonly client: Client;
  /** Fires when the gateway stops, so that streams end. */
  readonly stopping: AbortSignal;
  readonly principal: Principal;
  readonly reply: Reply;
  readonly crypto: Pick<Crypto, "sha256">;
  readonly timers: Timers;
  readonly clock: Clock;
  /** BOUNDS by default. */
  readonly bounds?: Bounds;
  readonly pause: Body["pause"];
  readonly memory: Account;
}

/** What paces a response. `pause` is awaited between the chunks of a large one. */
interface Outlet {
  readonly transfer: Transfer;
  readonly pause: Body["pause"];
}

const NO_BODY = new Uint8Array();
/** An abort's default reason would capture a stack trace. */
const CLOSED = new DOMException("the response has ended", "AbortError");

/** Handles one request, from headers to response. Throws errors that `problemFor` translates. */
export async function exchange(found: Route, request: Request, scope: RequestScope): Promise<Answer> {
  const route = routeOf(found, request);
  const input = inputOf(route, request, scope);
  // Create the context first, to detect a client that disconnects while the body is parsed.
  const context = contextOf(route, input, request, scope);
  if (route.access === "write") refuseWeakChange(input.query);
  if (streamsEvents(route)) refuseEndedStream(input.headers);
  const plan = await route.plan(input);
  const { warning } = input.body;
  if (warning !== undefined) scope.reply.header("Kvd-Warning", warning);
  await scope.pause();
  // The request was authenticated by its headers, and a client can delay the body.
  if (request.body !== undefined) await scope.principal.refresh();
  refuseRevoked(scope.principal);
  // The sender relies on its condition, so a write must not ignore it.
  if (route.access === "write" && plan.conditional !== true)
    refuseConditions(input, "only PUT and DELETE of /v1/kv/KEY do, and /v1/txn has compares");
  for (const touch of plan.touches) refuseAccess(scope.principal, touch);
  const identity = idempotencyIdentity(input.headers["idempotency-key"], scope.principal.id, scope.crypto);
  const fence = fenceOf(route, input.headers["kvd-fence"]);
  if (fence !== undefined) refuseAccess(scope.principal, touchKey("read", fence.key));
  const change = {
    ...context.change,
    ...(identity === undefined ? {} : { identity }),
    ...(fence === undefined ? {} : { fence }),
  };
  const answer = await plan.act({ ...context, change }).catch((error: unknown) => {
    throw plan.conditional === true ? new ConditionalError(error) : error;
  });
  // A read may have waited for later writes. A change has been applied by now, so its client must learn the outcome.
  if (route.access !== "write" && ["GET", "HEAD"].includes(request.method)) refuseRevoked(scope.principal);
  return answer;
}

function refuseRevoked({ isRevoked }: Principal): void {
  if (!isRevoked()) return;
  const message = "the credential expired, or was revoked or rotated, during this request; use a valid one";
  throw new HttpError(401, "unauthenticated", message, { headers: { "WWW-Authenticate": "Bearer" } });
}

/** Never take the source address from a header, which any client can forge. */
function clientFor(
  { access }: Route,
  { ip }: Request,
  { client, principal: { rights } }: RequestScope,
  memory: Reservation,
): Client {
  // Probes must not wait for memory.
  const isData = access === "read" || access === "write";
  if (rights === undefined && !isData) return client;
  return client.onBehalfOf({ rights, source: ip, memory: isData ? memory : undefined });
}

/** The response to a request that has failed. */
export function problemFor(error: unknown, { id, method, headers }: Request): Problem {
  const isConditional = error instanceof ConditionalError;
  const problem = problemOf(isConditional ? error.cause : error, id, isConditional);
  const mayBeRetry = "idempotency-key" in headers && !["GET", "HEAD"].includes(method);
  const isOutcomeKnown = error instanceof HttpError && error.options.outcome !== undefined;
  return mayBeRetry && !isOutcomeKnown ? doubtful(problem) : problem;
}

/** Marks the error of a request whose condition came from a header. */
class ConditionalError extends Error {
  override readonly name = "ConditionalError";

  constructor(cause: unknown) {
    super("a conditional request failed", { cause });
  }
}

/** The client library also rejects this, but checking here fails before any side effects. */
function refuseAccess({ rights, keptAccessMs }: Principal, touch: KeyAccess): void {
  const refusal = rights && keyRefusal(rights, touch);
  if (refusal === undefined) return;
  // Unless the principal has just lost access, every earlier attempt with the same idempotency key was refused too.
  const isFinal = (keptAccessMs?.() ?? 0) > REPEATABLE_MS;
  throw new HttpError(403, "forbidden", refusal, isFinal ? { outcome: "not_applied" } : {});
}

function inputOf(route: Route, request: Request, { clock, pause }: RequestScope): Input {
  return {
    method: request.method as Method,
    query: queryOf(route, request),
    headers: request.headers,
    remainder: remainderOf(request),
    segments: segmentsOf(request),
    body: new Body(
      request.body instanceof Uint8Array ? request.body : NO_BODY,
      request.headers["content-type"],
      pause,
    ),
    now: new Date(clock.wallMs()),
  };
}

function routeOf(found: Route, request: Request): Route {
  return isHistoryPath(remainderOf(request)) ? (found.history ?? found) : found;
}

function queryOf(route: Route, { raw: { url = "" } }: Request): Parameters {
  const question = url.indexOf("?");
  return new Parameters(question === -1 ? "" : url.slice(question + 1), route.parameters);
}

/** The request's `timeout` in ms, if it has one. Throws an HttpError if its parameters are not valid. */
export function timeoutOf(route: Route, request: Request): number | undefined {
  return queryOf(routeOf(route, request), request).duration("timeout", TIMEOUT_MS_MAX);
}

/** The key used for fair scheduling of the request on a busy node. */
export function senderOf({ rights }: Principal, request: Request): string {
  return rights?.id ?? request.ip;
}

function segmentsOf({ params }: Request): Input["segments"] {
  return params as Input["segments"];
}

function remainderOf(request: Request): string {
  return segmentsOf(request)["*"] ?? "";
}

function contextOf(route: Route, input: Input, request: Request, scope: RequestScope): Context {
  const timeoutMs = input.query.duration("timeout", TIMEOUT_MS_MAX);
  const { principal, reply, memory } = scope;
  const requester = {
    sender: senderOf(principal, request),
    connection: request.socket,
    isOver: false,
  };
  const common = timeoutMs === undefined ? { requester } : { requester, timeoutMs };
  // A signal would be a large part of a small request's cost, so it is made on demand.
  let closing: AbortController | undefined;
  reply.raw.once("close", () => {
    requester.isOver = true;
    closing?.abort(CLOSED);
  });
  const gone = (): AbortSignal => {
    closing ??= new AbortController();
    if (requester.isOver) closing.abort(CLOSED);
    return closing.signal;
  };
  const timing = (): RequestOptions => ({ ...common, signal: gone() });
  return {
    client: clientFor(route, request, scope, memory.answers),
    rights: principal.rights,
    isStranger: principal === STRANGER,
    source: request.ip,
    clock: scope.clock,
    timers: scope.timers,
    bounds: scope.bounds ?? BOUNDS,
    memory,
    timing,
    // A change that has begun continues after its caller disconnects: aborting it would only make its outcome unknown.
    change: common,
    read: (byDefault: ReadLevel): ReadOptions => ({ ...timing(), ...readOptionsOf(input, byDefault) }),
    readKey: (): ReadOptions => ({ ...common, ...readOptionsOf(input, "linearizable") }),
    gone,
    lasting() {
      if (!memory.admit("stream", CLIENT_BYTES.httpStream)) throw new KvdError(NO_MEMORY);
      const client = clientFor(route, request, scope, memory.reserve("last"));
      return { client, signal: endOfStream(gone(), scope) };
    },
  };
}

/** Fires when the client is gone, the gateway stops or the principal is revoked. Most requests end too soon to need it. */
function endOfStream(gone: AbortSignal, { stopping, principal }: RequestScope): AbortSignal {
  if (gone.aborted || stopping.aborted) return AbortSignal.abort();
  const ending = new AbortController();
  const end = (): void => {
    // Before 26.9, Node can lose a removal that the option `signal` asks for.
    stopping.removeEventListener("abort", end);
    ending.abort();
  };
  for (const cause of [gone, stopping]) cause.addEventListener("abort", end);
  principal.whenRevoked(end, gone);
  return ending.signal;
}

/** Writes a response. */
export function send(reply: FastifyReply, answer: Answer, client: Client, outlet: Outlet): FastifyReply {
  reply.code(answer.status).headers({ ...clusterHeaders(client), ...answer.headers });
  const { body } = answer;
  switch (body.kind) {
    case "none":
      return reply.send();
    case "json":
      return sendJson(reply.type("application/json; charset=utf-8"), body.value, outlet);
    case "bytes":
      outlet.transfer.awaitClient(body.bytes.length);
      return reply
        .type(body.type)
        .send(Buffer.from(body.bytes.buffer, body.bytes.byteOffset, body.bytes.length));
    case "text":
      outlet.transfer.awaitClient(body.text.length);
      return reply.type("text/plain; charset=utf-8").send(body.text);
    case "stream":
      // Disable nginx response buffering, which would delay events.
      reply.header("X-Accel-Buffering", "no");
      return sendChunks(reply.type(`${body.type}; charset=utf-8`), outlet.transfer.body(body.chunks));
  }
}

function sendJson(reply: FastifyReply, value: object, { transfer, pause }: Outlet): FastifyReply {
  const pieces = jsonPieces(value);
  const first = pieces.next().value ?? "";
  transfer.memory.setUnsent(2 * first.length);
  transfer.awaitClient(0);
  if (first.endsWith("\n")) return reply.send(first);
  async function* all(): AsyncIterable<string> {
    yield first;
    for (const piece of pieces) {
      await pause();
      yield piece;
    }
  }
  return sendChunks(reply, transfer.body(all()));
}

/**
 * HTTP/1.0, which nginx speaks by default, has no chunked encoding: a closed connection is the normal end of the body. So until
 * the body is complete, closing resets the connection, even if this process is killed.
 */
function sendChunks(reply: FastifyReply, body: Readable): FastifyReply {
  const { httpVersion, socket, headers } = reply.request.raw;
  if (httpVersion === "1.0") {
    // Over TLS, nginx takes even a reset for the normal end. But it decodes chunks, and differs from a true HTTP/1.0 client by
    // this header of HTTP/1.1.
    if (reply.request.protocol === "https" && headers.connection === "close")
      reply.header("Transfer-Encoding", "chunked");
    resetOnClose(socket, true);
    // Node's own listener closes the connection.
    reply.raw.prependOnceListener("finish", () => resetOnClose(socket, false));
  }
  return reply.send(body);
}

/** Cluster metadata headers, added to every response once they are known. */
export function clusterHeaders({ clusterId, leader }: Client): Readonly<Record<string, string>> {
  return {
    ...(clusterId.length === 0 ? {} : { "Kvd-Cluster": clusterId.toHex() }),
    ...(leader === undefined ? {} : { "Kvd-Leader": leader }),
  };
}
