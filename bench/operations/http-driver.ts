import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { createInterface } from "node:readline";
import { json, text } from "node:stream/consumers";
import type { GrpcTls } from "../../src/system/etcd-protocol/grpc-client.ts";
import { batchesOf, type Driver, inLanes, PAGE_KEYS, sumOf, TTL_SECONDS } from "./driver.ts";

const ttl = `${TTL_SECONDS}s`;
const asOf = (revision?: number): string => (revision === undefined ? "" : `&revision=${revision}`);

/** The fields that the driver reads. Each response has only some of them. */
interface Reply extends Readonly<Record<"count" | "keys" | "ttl_ms" | "lease" | "fencing_token", number>> {
  readonly value: string;
  readonly kind: string;
  readonly seen: string;
  readonly next: string | null;
}

/** Each request in flight has its own connection, which stays open. A `line` is such as `GET /v1/kv`. */
function clientOf(url: string, agent: Agent) {
  const send = async (line: string, body?: string | object, accept = "application/json") => {
    const [method, path] = line.split(" ");
    const headers = {
      Accept: accept,
      ...(typeof body === "object" && { "Content-Type": "application/json" }),
    };
    const sent = request(`${url}${path}`, { method, agent, headers });
    sent.end(typeof body === "object" ? JSON.stringify(body) : body);
    // From here on, the response reports a lost connection.
    const [response] = (await once(
      sent.on("error", () => {}),
      "response",
    )) as [IncomingMessage];
    if ((response.statusCode ?? 0) >= 300) throw new Error(`${response.statusCode} ${await text(response)}`);
    return response;
  };
  const call = async (line: string, body?: string | object) => (await json(await send(line, body))) as Reply;
  return {
    call,
    async *lines(path: string): AsyncGenerator<Reply> {
      const input = await send(`GET ${path}`, undefined, "application/x-ndjson");
      try {
        for await (const line of createInterface({ input }).on("error", () => {})) yield JSON.parse(line);
      } finally {
        input.destroy();
      }
    },
    async countPages(path: string): Promise<number> {
      let count = 0;
      for (let next: string | null = path; next !== null;) {
        const page: Reply = await call(`GET ${next}`);
        count += page.count;
        next = page.next;
      }
      return count;
    },
  };
}

export function httpDriver(url: string, { ca, cert, key }: GrpcTls): Driver {
  const agent = new Agent({ ca, cert, key, keepAlive: true, maxFreeSockets: Number.POSITIVE_INFINITY });
  const { call, lines, countPages } = clientOf(url, agent);
  const putsOf = (keys: readonly string[], fields: object) =>
    keys.map((key) => ({ op: "put", key, ...fields }));
  return {
    get: async (key, revision) => (await call(`GET /v1/kv/${key}?${asOf(revision).slice(1)}`)).value.length,
    list: (prefix, revision) =>
      sumOf(lines(`/v1/kv?prefix=${prefix}${asOf(revision)}`), ({ value }) => value.length),
    count: async (prefix, revision) =>
      (await call(`GET /v1/kv?count_only=true&prefix=${prefix}${asOf(revision)}`)).count,
    usage: async (prefix) => (await call(`GET /v1/usage?prefix=${prefix}`)).keys,
    diff: (prefix, revision) => countPages(`/v1/diff?prefix=${prefix}&from=${revision}`),
    history: (key) => countPages(`/v1/kv/${key}/history`),
    async *watch(prefix, from) {
      for await (const { kind } of lines(`/v1/watch?prefix=${prefix}&from=${from}`))
        yield Number(kind !== "progress");
    },
    put: (key, value) => call(`PUT /v1/kv/${key}`, value),
    delete: (key) => call(`DELETE /v1/kv/${key}`),
    increment: (key) => call("POST /kv/rmw", { key, op: "incr", arg: 1 }),
    touch: (key) => call(`PATCH /v1/kv/${key}`, { ttl }),
    txn: (keys, value) =>
      call("POST /v1/txn", {
        compare: [{ key: keys[0], revision: 0 }],
        // biome-ignore lint/suspicious/noThenProperty: the API names the branch so
        then: putsOf(keys, { value }),
      }),
    import: (keys, value, hasTtl) =>
      inLanes(batchesOf(keys, PAGE_KEYS), 1, (batch) =>
        call("POST /v1/batch", { operations: putsOf(batch, { value, ...(hasTtl && { ttl }) }) }),
      ),
    deleteRange: (prefix, keys) => call(`DELETE /v1/kv?prefix=${prefix}&confirm=${keys}`),
    async restore(prefix, revision) {
      const path = `/v1/restore?prefix=${prefix}&from=${revision}`;
      await call(`POST ${path}&seen=${(await call(`GET ${path}`)).seen}`);
    },
    leases: () => countPages("/v1/leases"),
    grant: () => call("POST /v1/leases", { ttl }),
    renew: async (lease) => (await call(`POST /v1/leases/${lease}/keepalive`)).ttl_ms / 1000,
    revoke: (lease) => call(`DELETE /v1/leases/${lease}`),
    async lock(name, whileHeld) {
      const { lease, fencing_token } = await call(`POST /v1/locks/${name}`, { ttl, wait: "60s" });
      whileHeld();
      await call(`DELETE /v1/locks/${name}?lease=${lease}&fencing_token=${fencing_token}`);
      await call(`DELETE /v1/leases/${lease}`);
    },
    close: () => agent.destroy(),
  };
}
