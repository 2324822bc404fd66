import { streamsEvents } from "./http/event-stream.ts";
import { JSON_MEDIA_TYPE } from "./http/json-fields.ts";
import type { Parameter } from "./http/parameters.ts";
import { PROBLEM_TYPE } from "./http/problem.ts";
import type { Content, Method, Route, Schema } from "./http/route.ts";
import { PROBLEM, reference } from "./http/schemas.ts";
import type { HealthOptions } from "./monitoring/health-routes.ts";
import { allRoutes, methodsOf } from "./routes.ts";
import { TXN_SCHEMAS } from "./v1/txn-schemas.ts";
import { USAGE } from "./v1/usage-route.ts";

/** Error responses common to all routes. */
const REFUSALS: Readonly<Record<number, string>> = {
  400: "invalid request",
  403: "the request is cross-origin, or this listener does not serve that Host",
  408: "timed out reading the request",
  413: "too large",
  415: "the content type is not supported, or the body is compressed",
  431: "the headers are too large: send large values in the body",
  500: "internal server error",
  503: "not applied; try again",
};
const GUARDED: Readonly<Record<number, string>> = {
  401: "a token is required",
  403: "this principal lacks permission, the request is cross-origin, or this listener does not serve that Host",
};
const CHANGED: Readonly<Record<number, string>> = {
  409: "a retry with this Idempotency-Key, whose original response was too large to store (result_too_large)",
  422: "the Idempotency-Key was used for another request",
  504: "the outcome is unknown",
  507: "out of space; not applied, unless an earlier request used this Idempotency-Key",
};
const FENCED: Readonly<Record<number, string>> = {
  409: `the lock in Kvd-Fence is no longer held (fenced); or ${CHANGED[409]}`,
};
const ENDED: Readonly<Record<number, string>> = {
  410: "the stream of this Last-Event-ID has ended for good",
};
const IDEMPOTENCY =
  "makes the request idempotent: retries with this key apply the change only once, on any node";
const FENCE =
  "KEY:TOKEN of a lock, its key percent-encoded: the request fails with 409 unless that lock is held";

/** The OpenAPI 3.1 document of all routes. */
export function openApiDocument(options: HealthOptions): Readonly<Record<string, unknown>> {
  const paths: Record<string, Record<string, unknown>> = {};
  for (const route of allRoutes(options).flatMap(withHistory)) {
    const path = route.path.replace("*", `{${remainderOf(route)}}`).replaceAll(/:(\w+)/g, "{$1}");
    for (const method of methodsOf(route))
      paths[path] = {
        ...paths[path],
        [method.toLowerCase()]: { operationId: idOf(method, path), ...operationOf(route, method) },
      };
  }
  return {
    openapi: "3.1.0",
    info: {
      title: "kvd",
      version: options.version,
      description: "A replicated, strongly consistent key-value store. Any node can serve any request.",
      license: { name: "MIT", identifier: "MIT" },
    },
    // Relative to the document, which each node serves.
    servers: [{ url: "/" }],
    paths,
    components: {
      schemas: { Problem: PROBLEM, Usage: USAGE, ...TXN_SCHEMAS },
      securitySchemes: { token: { type: "http", scheme: "bearer", description: "ID.SECRET, over TLS" } },
    },
  };
}

function withHistory(route: Route): readonly Route[] {
  return route.history === undefined ? [route] : [route, route.history];
}

/** `GET /v1/leases/{id}` becomes `getV1LeasesById`. Generated clients use it as a method name. */
function idOf(method: Method, path: string): string {
  const words = path.replaceAll("{", "by-").match(/\w+/g) ?? ["root"];
  return method.toLowerCase() + words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");
}

function operationOf(route: Route, method: Method): Readonly<Record<string, unknown>> {
  const { document, access, parameters } = route;
  const refusals: Readonly<Record<number, string>> = {
    ...REFUSALS,
    ...(access === "none" || access === "optional" ? {} : GUARDED),
    ...(access === "write" ? CHANGED : {}),
    ...(route.fence === true ? FENCED : {}),
    ...(streamsEvents(route) ? ENDED : {}),
  };
  const responses = Object.keys({ ...document.replies, ...refusals })
    .map(Number)
    .map((status) => {
      const own = document.replies[status];
      const description = [own?.describe, refusals[status]].filter((one) => one !== undefined).join("; or ");
      const content = method === "HEAD" ? {} : responseContent(status, own?.content ?? {});
      return [
        status,
        { description, ...(Object.keys(content).length === 0 ? {} : { content: contentOf(content) }) },
      ];
    });
  return {
    tags: [document.tag],
    summary: document.summary,
    parameters: [
      ...pathParameters(route),
      ...parameters.flatMap(queryParameters),
      ...headerParameters(route),
    ],
    ...(document.body === undefined ? {} : { requestBody: bodyOf(document.body) }),
    responses: Object.fromEntries(responses),
    security: access === "none" ? [] : [{}, { token: [] }],
  };
}

function remainderOf({ document }: Route): string {
  return document.remainder ?? "key";
}

function pathParameters(route: Route): readonly object[] {
  return Object.entries(route.document.path ?? {}).map(([name, description]) => {
    return {
      name: name === "*" ? remainderOf(route) : name,
      in: "path",
      required: true,
      description,
      schema: { type: "string" },
    };
  });
}

function headerParameters(route: Route): readonly object[] {
  const { document, access, fence } = route;
  const resumed = streamsEvents(route) ? { "Last-Event-ID": "the ID of the last event, on a reconnect" } : {};
  const idempotency =
    access === "write" && !document.refusesIdempotencyKey ? { "Idempotency-Key": IDEMPOTENCY } : {};
  const freshness =
    access === "read" ? { "Kvd-Min-Revision": "the minimum revision that the response must reflect" } : {};
  const fenced = fence === true ? { "Kvd-Fence": FENCE } : {};
  return Object.entries({ ...document.headers, ...resumed, ...idempotency, ...freshness, ...fenced }).map(
    ([name, description]) => {
      return { name, in: "header", description, schema: { type: "string" } };
    },
  );
}

function queryParameters(parameter: Parameter): readonly object[] {
  const { name, describe } = parameter;
  const asText = { name, in: "query", description: describe, schema: parameterSchema(parameter) };
  if (parameter.kind !== "bytes") return [asText];
  const encoded = { type: "string", contentEncoding: "base64" };
  return [asText, { name: `${name}_b64`, in: "query", description: `${name}, in base64`, schema: encoded }];
}

function parameterSchema(parameter: Parameter): Schema {
  switch (parameter.kind) {
    case "bytes":
    case "text":
      return { type: "string" };
    case "flag":
      return { type: "boolean" };
    case "duration":
      return { type: "string", examples: ["30s", "1m30s", "7d"] };
    case "integer":
      return { type: "integer", minimum: parameter.min, maximum: parameter.max };
    case "choice":
      return { type: "string", enum: parameter.values };
  }
}

function bodyOf({ describe, content }: Content): object {
  return { description: describe, content: contentOf(content) };
}

/** An error in JSON is a problem. A probe also answers in text. */
function responseContent(status: number, content: Content["content"]): Content["content"] {
  if (status < 400) return content;
  const { [JSON_MEDIA_TYPE]: _, ...others } = content;
  return { ...others, [PROBLEM_TYPE]: reference("Problem") };
}

function contentOf(content: Content["content"]): object {
  return Object.fromEntries(Object.entries(content).map(([type, schema]) => [type, { schema }]));
}
