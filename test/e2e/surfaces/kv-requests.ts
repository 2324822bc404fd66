import { type Ask, keyOf } from "./ask.ts";

export interface HttpRequest {
  readonly method?: "GET" | "PUT" | "POST" | "PATCH" | "DELETE";
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent as JSON, unless it is a string. */
  readonly body?: unknown;
}

/** A request to the endpoints under `/kv`, which have only the basic operations. */
export function kvRequest(prefix: string, ask: Ask): HttpRequest {
  const key = "key" in ask ? keyOf(prefix, ask) : "";
  switch (ask.kind) {
    case "put":
      return { method: "POST", path: "/kv/set", query: { key, value: ask.value, ...lifetimeOf(ask) } };
    case "get":
      return { path: "/kv/get", query: { key } };
    case "delete":
      return { method: "POST", path: "/kv/delete", query: { key } };
    case "put-all": {
      const items = ask.entries.map(([key, value]) => ({ key: prefix + key, value }));
      return { method: "POST", path: "/kv/set-multi", body: { items } };
    }
    case "keys": {
      const page = { prefix, after: prefix + ask.after, limit: `${ask.limit}` };
      return { path: "/kv/keys", query: { ...page, consistency: "linearizable" } };
    }
    case "modify":
    case "cas":
      return { method: "POST", path: "/kv/rmw", body: { key, ...modifyBody(ask) } };
    default:
      throw new Error(`/kv has no endpoint for ${ask.kind}`);
  }
}

export function modifyBody(ask: Extract<Ask, { kind: "modify" | "cas" }>): object {
  if (ask.kind === "cas") return { expected: ask.expected, new: ask.value };
  return { op: ask.op, arg: ask.argument, ...lifetimeOf(ask) };
}

/** The lifetime as fields of a query or a body. */
export function lifetimeOf(ask: Ask): Readonly<Record<string, string>> {
  return { ...("ttlMs" in ask && { ttl: `${ask.ttlMs}ms` }), ...("keepTtl" in ask && { keep_ttl: "true" }) };
}
