import {
  type Ask,
  type Compared,
  type Done,
  type Fenced,
  keyOf,
  known,
  levelTold,
  refused,
  type Surface,
  type Then,
  type Told,
} from "./ask.ts";
import { type Json, JsonAnswers, jsonLines } from "./json-answers.ts";
import { type HttpRequest, kvRequest, lifetimeOf, modifyBody } from "./kv-requests.ts";

const PREFIX = "http/";
const LEASES = 3_000;

interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly lines: readonly Json[];
}

/** The resources under `/v1`, or the few endpoints under `/kv`, at one node after the other. */
export function httpSurface(urls: readonly string[], root: Root): Surface {
  const http = new Http(urls, root);
  return { name: root, ask: async (ask) => known(await http.ask(ask)) };
}

type Root = "/v1" | "/kv";

class Http {
  readonly #root: Root;
  readonly #urls: readonly string[];
  readonly #json = new JsonAnswers({
    prefix: PREFIX,
    leases: LEASES,
    changedField: "revision",
    kindField: "kind",
    noLease: null,
  });
  readonly #revisions = this.#json.revisions;
  #callCount = 0;

  constructor(urls: readonly string[], root: Root) {
    this.#root = root;
    this.#urls = urls;
  }

  async ask(ask: Ask): Promise<Told> {
    const request = this.#root === "/kv" ? kvRequest(PREFIX, ask) : this.#requestOf(ask);
    const answer = await this.#send({ ...request, headers: { ...request.headers, ...this.#fence(ask) } });
    const [shown = {}] = answer.lines;
    if (ask.kind === "leader" && shown["held"] === false) return refused("not_found");
    if (ask.kind === "try" && answer.status < 300)
      await this.#release(ask.lock, `${shown["lease"]}`, `${shown["fencing_token"]}`);
    if (answer.status < 300) return this.#told(ask, answer);
    const code = String(shown["code"]);
    // HTTP has an error status for these; the other surfaces have an answer.
    if (ask.kind === "delete" && code === "not_found") return { deleted: false };
    if (ask.kind === "txn" && code === "condition_failed") return { succeeded: false, answers: [] };
    return this.#json.refusal(shown);
  }

  async #release(name: string, lease: string, fencing_token: string): Promise<void> {
    await this.#send({
      method: "DELETE",
      path: `/v1/locks/${PREFIX}${name}`,
      query: { lease, fencing_token },
    });
  }

  async #send({ method = "GET", path, query = {}, headers = {}, body }: HttpRequest): Promise<Answer> {
    const url = this.#urls[this.#callCount++ % this.#urls.length] ?? "";
    const isText = typeof body === "string";
    const type = isText || body === undefined ? {} : { "content-type": "application/json" };
    const send = () =>
      fetch(`${url}${path}?${new URLSearchParams({ ...query, timeout: "30s" })}`, {
        method,
        headers: { ...type, ...headers },
        ...(body === undefined ? {} : { body: isText ? body : JSON.stringify(body) }),
      });
    const first = await send();
    // After an aborted request of an earlier test, `fetch` keeps an unused connection, which the node times out.
    const response = first.status === 408 ? await send() : first;
    return { status: response.status, headers: response.headers, lines: jsonLines(await response.text()) };
  }

  #fence({ fence }: Fenced): Readonly<Record<string, string>> {
    return fence === undefined
      ? {}
      : { "kvd-fence": `${PREFIX}${fence.key}:${this.#revisions.at(fence.made)}` };
  }

  #requestOf(ask: Ask): HttpRequest {
    switch (ask.kind) {
      case "put":
      case "delete":
      case "get":
      case "get-at":
      case "touch":
        return this.#itemRequest(ask);
      case "put-all": {
        const operations = ask.entries.map(([key, value]) => stepOf({ op: "put", key, value }));
        return { method: "POST", path: "/v1/batch", body: { operations } };
      }
      case "modify":
      case "cas": {
        const patch = { method: "PATCH", path: `/v1/kv/${PREFIX}${ask.key}` } as const;
        if (ask.kind === "cas") return { ...patch, body: { op: "cas", ...modifyBody(ask) } };
        if (ask.op !== "json-merge") return { ...patch, body: modifyBody(ask) };
        return { ...patch, headers: { "content-type": "application/merge-patch+json" }, body: ask.argument };
      }
      case "keys":
        return {
          path: "/v1/kv",
          query: { prefix: PREFIX, after: PREFIX + ask.after, limit: `${ask.limit}`, keys_only: "" },
        };
      case "txn": {
        const compare = ask.if.map((compared) => this.#compare(compared));
        const members = [
          `"compare":${JSON.stringify(compare)}`,
          `"then":${JSON.stringify(ask.do.map(stepOf))}`,
          ...(ask.else === undefined ? [] : [`"else":${JSON.stringify(ask.else.map(stepOf))}`]),
        ];
        const headers = { "content-type": "application/json" };
        return { method: "POST", path: "/v1/txn", headers, body: `{${members.join(",")}}` };
      }
      case "range": {
        const query = { prefix: PREFIX, after: PREFIX + ask.after, limit: `${ask.limit}` };
        return { path: "/v1/kv", query: { ...query, ...this.#then(ask) } };
      }
      case "lines": {
        const headers = { accept: "application/x-ndjson" };
        return { path: "/v1/kv", query: { prefix: PREFIX, ...this.#then(ask) }, headers };
      }
      case "count":
        return { path: "/v1/kv", query: { prefix: PREFIX, count_only: "", ...this.#then(ask) } };
      case "dry-run":
        return { method: "DELETE", path: "/v1/kv", query: { prefix: PREFIX, dry_run: "true" } };
      case "delete-range": {
        const query = { prefix: PREFIX + ask.prefix, confirm: `${ask.count}` };
        return { method: "DELETE", path: "/v1/kv", query };
      }
      case "grant":
        return {
          method: "POST",
          path: "/v1/leases",
          body: { ttl: `${ask.ttlMs}ms`, id: LEASES + ask.lease },
        };
      case "keep-alive":
        return { method: "PUT", path: `/v1/leases/${LEASES + ask.lease}/keepalive` };
      case "show":
        return { path: `/v1/leases/${LEASES + ask.lease}` };
      case "revoke":
        return { method: "DELETE", path: `/v1/leases/${LEASES + ask.lease}` };
      case "history": {
        const { limit, before } = ask;
        const query = {
          ...(limit === undefined ? {} : { limit: `${limit}` }),
          ...(before === undefined ? {} : { before: `${this.#revisions.at(before)}` }),
        };
        return { path: `/v1/kv/${PREFIX}${ask.key}/history`, query };
      }
      case "watch": {
        const from = `${this.#revisions.at(ask.from)}`;
        return { path: "/v1/watch", query: { prefix: PREFIX + ask.prefix, from, prev: "", wait: "30s" } };
      }
      case "holder":
        return { path: `/v1/locks/${PREFIX}${ask.lock}` };
      case "leader":
        return { path: `/v1/elections/${PREFIX}${ask.lock}` };
      case "try":
        return { method: "POST", path: `/v1/locks/${PREFIX}${ask.lock}`, body: { ttl: "60s" } };
    }
  }

  #then({ revision, later = 0 }: Then): Readonly<Record<string, string>> {
    return revision === undefined ? {} : { revision: `${this.#revisions.at(revision) + later}` };
  }

  #itemRequest(ask: Extract<Ask, { kind: "put" | "delete" | "get" | "get-at" | "touch" }>): HttpRequest {
    const path = `/v1/kv/${keyOf(PREFIX, ask)}`;
    const match = (number: number | undefined) =>
      number === undefined ? {} : { "if-match": `"${this.#revisions.at(number)}"` };
    switch (ask.kind) {
      case "put": {
        const { ifAbsent, ifRevision, previous, lease, name } = ask;
        const query = {
          ...(previous === undefined ? {} : { prev: "" }),
          ...(lease === undefined ? {} : { lease: `${LEASES + lease}` }),
          ...lifetimeOf(ask),
        };
        const headers = {
          ...match(ifRevision),
          ...(ifAbsent === undefined ? {} : { "if-none-match": "*" }),
          ...(name === undefined ? {} : { "idempotency-key": name }),
        };
        return { method: "PUT", path, query, headers, body: ask.value };
      }
      case "delete": {
        const query = ask.previous === undefined ? {} : { prev: "" };
        return { method: "DELETE", path, query, headers: match(ask.ifRevision) };
      }
      case "get-at":
        return { path, query: this.#then(ask) };
      case "get": {
        const { level, maxStalenessMs } = ask;
        const age = maxStalenessMs === undefined ? {} : { max_staleness: `${maxStalenessMs}ms` };
        return { path, query: { ...(level && { consistency: level }), ...age } };
      }
      case "touch":
        return { method: "PATCH", path, body: { ttl: `${ask.ttlMs}ms` } };
    }
  }

  #compare(compare: Compared): Json {
    const key = PREFIX + compare.key;
    if ("revision" in compare) return { key, revision: this.#revisions.at(compare.revision) };
    return { ...compare, key };
  }

  #told(ask: Ask, { headers, lines }: Answer): Told {
    const [shown = {}] = lines;
    switch (ask.kind) {
      case "put":
        return this.#json.told(ask, [{ previous: null, ...shown }]);
      case "put-all": {
        const count = this.#root === "/kv" ? shown["count"] : (shown["answers"] as readonly Json[]).length;
        return this.#json.told(ask, [{ ...shown, count }]);
      }
      case "modify":
      case "cas":
        if (shown["changed"] === true) this.#revisions.take(Number(shown["revision"]));
        return { old: shown["old"], new: shown["new"], changed: shown["changed"] };
      case "keys": {
        const items =
          this.#root === "/kv"
            ? (shown["keys"] as readonly string[]).map((key) => ({ key }))
            : (shown["items"] as readonly Json[]);
        return { keys: items.map((item) => this.#json.nameOf(item)), more: shown["more"] };
      }
      case "delete": {
        if (shown["deleted"] === true) this.#revisions.take(Number(shown["revision"]));
        const previous = ask.previous === undefined ? undefined : this.#json.recordOrNull(shown["previous"]);
        return { deleted: shown["deleted"], previous };
      }
      case "get": {
        const level = levelTold(ask.level, headers.get("kvd-consistency"));
        const isAgeTold = ask.level === "stale" ? headers.has("kvd-staleness-ms") : undefined;
        return { ...this.#json.record(shown), ends: shown["ttl_ms"] !== null, level, isAgeTold };
      }
      case "range": {
        const { items, more } = shown as { items: readonly Json[]; more: boolean };
        return {
          items: items.map((item) => ({ key: this.#json.nameOf(item), ...this.#json.record(item) })),
          more,
        };
      }
      case "show": {
        const keys = (shown["keys"] as readonly string[]).map((key) => key.slice(PREFIX.length));
        const lease = Number(shown["id"]) - LEASES;
        return { lease, ttlMs: shown["ttl_ms"], keys, count: shown["key_count"] };
      }
      case "history":
        return { changes: (shown["changes"] as readonly Json[]).map((change) => this.#json.changed(change)) };
      case "holder":
        return { value: shown["value"], waiters: shown["waiters"] };
      case "leader":
        return { value: shown["value"] };
      case "watch":
        return {
          changes: (shown["events"] as readonly Json[]).map((event) => ({
            ...this.#json.changed(event),
            before: this.#json.recordOrNull(event["previous"]),
          })),
        };
      default:
        return this.#json.told(ask, lines);
    }
  }
}

function stepOf({ op, key, ...more }: Done): Json {
  return op === "delete-range" ? { op, prefix: PREFIX + key } : { op, key: PREFIX + key, ...more };
}
