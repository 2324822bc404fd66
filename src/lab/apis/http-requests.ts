import { Account } from "../../core/admission/account.ts";
import { present } from "../../core/base/assert.ts";
import { type ErrorCode, KvdError, type Outcome } from "../../core/base/errors.ts";
import { ANONYMOUS } from "../../gateway/http-api/access/access.ts";
import { exchange, problemFor } from "../../gateway/http-api/exchange.ts";
import { jsonPieces } from "../../gateway/http-api/http/json-pieces.ts";
import type { Answer, Method } from "../../gateway/http-api/http/route.ts";
import { DATA_ROUTES, methodsOf } from "../../gateway/http-api/routes.ts";
import { type ApiCaller, connect, type Handler, type Terms } from "./connection.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The routes that a client could request. */
export const HTTP_ROUTES = DATA_ROUTES.flatMap((route) =>
  methodsOf(route)
    .filter((method) => method !== "HEAD")
    .map((method) => `${method} ${route.path}`),
);

export interface HttpRequest {
  /** A method and the path of its route, such as `PUT /v1/kv/*`. */
  readonly route: `${Method} /${string}`;
  /** The text for `*` or each `:name` of the path. */
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, string | number | boolean>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** An object is sent as JSON. */
  readonly body?: Uint8Array | object;
}

/** A response, or one chunk of it. */
export interface HttpChunk extends Pick<Answer, "status" | "headers"> {
  readonly text: string;
}

/** The body of an error response. */
export interface HttpProblem {
  readonly code: ErrorCode;
  readonly outcome: Outcome;
  readonly retryable: boolean;
  readonly detail: string;
}

export function errorOf({ code, outcome, retryable, detail }: HttpProblem): KvdError {
  return new KvdError({ code, outcome, retryable, message: detail });
}

/** Runs a request through the real route, and yields its response chunk by chunk. */
export function chunksOf(caller: ApiCaller, request: HttpRequest, terms: Terms): AsyncIterable<HttpChunk> {
  caller.trace.count(`http:${request.route}`);
  return connect(
    caller,
    JSON.stringify({ ...request, body: undefined }),
    terms,
    handlerOf(request, caller.host.name),
  );
}

/** The real route of a request, as a handler for any gateway process. */
export function handlerOf(
  { route, params = {}, query = {}, headers = {}, body }: HttpRequest,
  ip: string,
): Handler<HttpChunk> {
  const [method, path] = route.split(" ") as [Method, string];
  const found = DATA_ROUTES.find((one) => one.path === path && methodsOf(one).includes(method));
  const search = Object.entries(query).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const request = {
    id: "",
    method,
    raw: { url: `${path}?${search.join("&")}` },
    params,
    headers,
    body: body === undefined || body instanceof Uint8Array ? body : encoder.encode(JSON.stringify(body)),
    ip,
    socket: {},
  };
  return async function* (gateway, closed) {
    const reply = {
      header: () => undefined,
      raw: { once: (_: "close", listener: () => void) => closed.addEventListener("abort", listener) },
    };
    const memory = new Account(gateway.memory, { sender: ip, copies: 1 });
    closed.addEventListener("abort", () => memory.close());
    const scope = {
      ...gateway,
      memory,
      reply,
      principal: ANONYMOUS,
      stopping: new AbortController().signal,
      pause: async () => undefined,
    };
    let answer: Answer;
    try {
      answer = await exchange(present(found, `${route} is a route`), request, scope);
    } catch (error) {
      const problem = problemFor(error, request);
      if (problem.status === 500) throw error;
      return yield { ...problem, text: JSON.stringify(problem.body) };
    }
    for await (const text of textOf(answer)) yield { status: answer.status, headers: answer.headers, text };
  };
}

async function* textOf({ body }: Answer): AsyncGenerator<string> {
  if (body.kind === "json") yield [...jsonPieces(body.value)].join("");
  if (body.kind === "bytes") yield decoder.decode(body.bytes);
  if (body.kind !== "stream") return;
  try {
    for await (const chunk of body.chunks) yield typeof chunk === "string" ? chunk : decoder.decode(chunk);
  } catch (error) {
    // The last line has reported the error, and the server would now abort the connection.
    if (!(error instanceof KvdError)) throw error;
  }
}
