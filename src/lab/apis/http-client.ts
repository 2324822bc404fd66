import type { WatchEvent } from "../../client/replies.ts";
import { hasCode } from "../../core/base/errors.ts";
import type { Acquired, Cleared, Listed, Swap, Swapped } from "../oracles/api-answers.ts";
import { asRefusal } from "../workload/retries.ts";
import {
  type Api,
  CUT_CHANCE,
  drawTimeoutMs,
  isOneKey,
  onMisuse,
  RESUME_MS,
  STREAM_TIMEOUT_MS,
} from "./api.ts";
import { type ApiCaller, onlyReply } from "./connection.ts";
import { eventOf, type JsonChange, type JsonItem, recordOf } from "./http-json.ts";
import { chunksOf, errorOf, type HttpChunk, type HttpProblem, type HttpRequest } from "./http-requests.ts";

const KEYED_CHANCE = 0.7;
const ATTEMPTS_MAX = 3;
const POLL_WAITS = ["1ms", "100ms", "2s"] as const;
const LOCK_WAITS = ["0s", "300ms", "2s"] as const;
const CONSISTENCIES = ["linearizable", "sequential", "stale"] as const;
const MISUSE_STATUSES: readonly number[] = [400, 401, 403, 413, 422];
const QUEUES = ["/v1/locks/*", "/v1/elections/*"] as const;

type ListRequest = Pick<HttpRequest, "query" | "headers">;
type Response<Body> = HttpChunk & { readonly body: Body };

/** Where a watch resumes: at a revision, at the cursor of a sharded prefix, or after an event of a stream. */
interface Position {
  start: { readonly from?: number; readonly cursor?: string };
  lastEventId: string | undefined;
}

/** A client of the HTTP API, as docs/guides/http.md describes it. */
export class HttpClient implements Api {
  readonly name = "http";
  readonly #caller: ApiCaller;

  constructor(caller: ApiCaller) {
    this.#caller = caller;
  }

  async get(key: string): ReturnType<Api["get"]> {
    const response = await this.#send<JsonItem>(
      this.#caller.random.isLucky(0.5)
        ? { route: "GET /v1/kv/*", params: { "*": key } }
        : { route: "GET /kv/get", query: { key } },
    );
    return {
      record: response.status === 404 ? undefined : recordOf(response.body),
      revision: revisionOf(response),
    };
  }

  async put(key: string, value: Uint8Array): ReturnType<Api["put"]> {
    const { body } = await this.#write<JsonItem>({
      route: "PUT /v1/kv/*",
      params: { "*": key },
      body: value,
    });
    return {
      kind: "put",
      revision: body.revision,
      createRevision: body.create_revision,
      version: body.version,
    };
  }

  async delete(key: string): ReturnType<Api["delete"]> {
    const response = await this.#write({ route: "DELETE /v1/kv/*", params: { "*": key } });
    return { kind: "deleted", deleted: response.status === 200, revision: revisionOf(response) };
  }

  list(prefix: string, seen?: number): Promise<Listed> {
    const { random } = this.#caller;
    const consistency = seen === undefined ? "linearizable" : random.pick(CONSISTENCIES);
    const headers = consistency === "linearizable" ? {} : { "kvd-min-revision": `${seen}` };
    return random
      .pick([this.#listKeys, this.#listPage, this.#listLines])
      .call(this, { query: { prefix, consistency }, headers });
  }

  async swap({ guard, puts, deletes, prefix }: Swap): Promise<Swapped> {
    const range = { op: "range", prefix };
    const steps = [
      ...puts.map(([key, value]) => ({ op: "put", key, value })),
      ...deletes.map((key) => ({ op: "delete", key })),
      range,
    ];
    // biome-ignore lint/suspicious/noThenProperty: the API names its first branch so.
    const txn = { compare: [guard], then: steps, else: [range] };
    type Answers = readonly { readonly items?: readonly JsonItem[] }[];
    const { body } = await this.#write<{ succeeded: boolean; revision: number; answers: Answers }>({
      route: "POST /v1/txn",
      body: txn,
    });
    return { ...body, items: itemsOf(body.answers.at(-1)?.items ?? []) };
  }

  async clear(prefix: string): Promise<Cleared> {
    const { body } = await this.#send<{ count: number }>({
      route: "DELETE /v1/kv",
      query: { prefix, dry_run: true },
    });
    return (await this.#write<Cleared>({ route: "DELETE /v1/kv", query: { prefix, confirm: body.count } }))
      .body;
  }

  /** Without `from`, it begins at the present. */
  async *watch(prefix: string, from?: number): AsyncGenerator<WatchEvent> {
    const { random, host } = this.#caller;
    const position: Position = {
      start: from === undefined ? {} : { from },
      lastEventId: undefined,
    };
    const isPolling = random.isLucky(0.5);
    for (;;) {
      try {
        yield* isPolling ? this.#poll(prefix, position) : this.#stream(prefix, position);
      } catch (thrown) {
        if (!asRefusal(thrown).failure.retryable) throw thrown;
        await host.sleep(RESUME_MS);
      }
    }
  }

  grant(id: number, ttlMs: number): Promise<unknown> {
    return this.#write({ route: "POST /v1/leases", body: { id, ttl: `${ttlMs}ms` } });
  }

  renew(id: number): Promise<unknown> {
    return this.#send({ route: "PUT /v1/leases/:id/keepalive", params: { id: `${id}` } });
  }

  revoke(id: number): Promise<unknown> {
    return this.#write({ route: "DELETE /v1/leases/:id", params: { id: `${id}` } });
  }

  async acquire(name: string, leaseId: number): Promise<Acquired> {
    const { random } = this.#caller;
    const request = { params: { "*": name }, body: { lease: leaseId, wait: random.pick(LOCK_WAITS) } };
    const { body } = await this.#send<{ key: string; fencing_token: number; revision: number }>(
      { ...request, route: `POST ${random.pick(QUEUES)}` },
      true,
    );
    return { name, leaseId, key: body.key, token: body.fencing_token, revision: body.revision };
  }

  /** All attempts of one release identify it alike: by its token, or by an idempotency key. */
  release({ name, leaseId: lease, token = 0 }: Acquired): Promise<unknown> {
    const route = `DELETE ${this.#caller.random.pick(QUEUES)}` as const;
    const identity =
      token % 2 === 0
        ? { query: { lease, fencing_token: token } }
        : { query: { lease }, headers: { "idempotency-key": `release-${token}` } };
    return this.#send({ route, params: { "*": name }, ...identity }, true);
  }

  async *observe(name: string): AsyncGenerator<number> {
    const request = { params: { "*": name }, headers: { accept: "text/event-stream" } };
    const route = `GET ${this.#caller.random.pick(QUEUES)}` as const;
    for await (const chunk of chunksOf(
      this.#caller,
      { ...request, route },
      { timeoutMs: STREAM_TIMEOUT_MS },
    )) {
      if (isHeartbeat(chunk)) continue;
      const { data } = serverEventOf(chunk);
      if (data.held) yield data.fencing_token;
    }
  }

  async #listKeys(asked: ListRequest): Promise<Listed> {
    const { body } = await this.#send<{ keys: string[]; more: boolean; revision: number }>({
      route: "GET /kv/keys",
      ...asked,
    });
    return { items: body.keys.map((key) => ({ key })), more: body.more, revision: body.revision };
  }

  async #listPage(asked: ListRequest): Promise<Listed> {
    const { body } = await this.#send<{ items: JsonItem[]; more: boolean; revision: number }>({
      route: "GET /v1/kv",
      ...asked,
    });
    return { items: itemsOf(body.items), more: body.more, revision: body.revision };
  }

  async #listLines(asked: ListRequest): Promise<Listed> {
    const headers = { ...asked.headers, accept: "application/x-ndjson" };
    const request = { ...asked, route: "GET /v1/kv", headers } as const;
    const items: JsonItem[] = [];
    let revision = 0;
    for await (const chunk of chunksOf(this.#caller, request, {
      timeoutMs: drawTimeoutMs(this.#caller),
    })) {
      revision = revisionOf(checked(chunk));
      for (const line of chunk.text.split("\n").filter((one) => one !== "")) {
        const item: JsonItem | { readonly error: HttpProblem } = JSON.parse(line);
        if ("error" in item) throw errorOf(item.error);
        items.push(item);
      }
    }
    return { items: itemsOf(items), more: false, revision };
  }

  async *#poll(prefix: string, position: Position): AsyncGenerator<WatchEvent> {
    const query = { ...watched(prefix), ...position.start, wait: this.#caller.random.pick(POLL_WAITS) };
    const chunks = chunksOf(
      this.#caller,
      { route: "GET /v1/watch", query },
      { timeoutMs: STREAM_TIMEOUT_MS },
    );
    const {
      events,
      next = 1,
      cursor,
    }: { events: JsonChange[]; next?: number; cursor?: string } = JSON.parse(
      checked(await onlyReply(chunks)).text,
    );
    this.#caller.trace.count("situation:long-poll");
    for (const [at, change] of events.entries())
      yield eventOf(change, events[at + 1]?.revision !== change.revision);
    yield { kind: "progress", revision: next - 1 };
    position.start = cursor === undefined ? { from: next } : { cursor };
    if (events.length === 0) await this.#caller.host.sleep(RESUME_MS);
  }

  /** Like `EventSource`, it repeats its first request with the ID of the last event. */
  async *#stream(prefix: string, position: Position): AsyncGenerator<WatchEvent> {
    const { random, trace } = this.#caller;
    const { start, lastEventId } = position;
    const headers = { accept: "text/event-stream", ...(lastEventId && { "last-event-id": lastEventId }) };
    const request = { route: "GET /v1/watch", query: { ...watched(prefix), ...start }, headers } as const;
    if (lastEventId !== undefined && isInsideRevision(lastEventId))
      trace.count("situation:stream-resumed-inside-revision");
    for await (const chunk of chunksOf(this.#caller, request, { timeoutMs: STREAM_TIMEOUT_MS })) {
      if (isHeartbeat(chunk)) continue;
      const { kind, id, data } = serverEventOf(chunk);
      yield kind === "progress" ? { kind, revision: data.revision } : eventOf(data, !isInsideRevision(id));
      position.lastEventId = id;
      if (random.isLucky(CUT_CHANCE)) return;
    }
  }

  /** Most writes have an `Idempotency-Key`, and are repeated while their outcome is unknown. */
  async #write<Body>(request: HttpRequest): Promise<Response<Body>> {
    const { random, trace } = this.#caller;
    if (!random.isLucky(KEYED_CHANCE)) return this.#send(request);
    const keyed = { ...request, headers: { "idempotency-key": random.bytes(8).toHex() } };
    for (let attempt = 1; ; attempt++) {
      try {
        const response = await this.#send<Body>(keyed, true);
        if ("Idempotency-Replayed" in response.headers) trace.count("situation:keyed-write-replayed");
        return response;
      } catch (thrown) {
        if (asRefusal(thrown).failure.outcome !== "unknown" || attempt === ATTEMPTS_MAX) throw thrown;
        if (hasCode(thrown, "result_too_large")) throw thrown;
      }
    }
  }

  async #send<Body>(request: HttpRequest, mayBeLate = false): Promise<Response<Body>> {
    const terms = { timeoutMs: drawTimeoutMs(this.#caller), mayBeLate };
    const response = await onlyReply(chunksOf(this.#caller, request, terms));
    return { ...checked(response), body: JSON.parse(response.text) };
  }
}

/** Throws if the response is an error. An absent key is none. */
function checked(response: HttpChunk): HttpChunk {
  if (response.status < 400 || (response.status === 404 && "Kvd-Revision" in response.headers))
    return response;
  if (MISUSE_STATUSES.includes(response.status)) onMisuse(response.text);
  throw errorOf(JSON.parse(response.text));
}

function isInsideRevision(eventId: string): boolean {
  return /^\d+\.|~\w+\./.test(eventId);
}

function isHeartbeat({ text }: HttpChunk): boolean {
  return text.startsWith(":");
}

/** Throws the error of a `reset` event. */
function serverEventOf(chunk: HttpChunk) {
  const field = (name: string): string =>
    new RegExp(`^${name}: (.*)$`, "m").exec(checked(chunk).text)?.[1] ?? "";
  const event = { kind: field("event"), id: field("id"), data: JSON.parse(field("data")) };
  if (event.kind === "reset") throw errorOf(event.data);
  return event;
}

function watched(prefix: string): HttpRequest["query"] {
  return { [isOneKey(prefix) ? "key" : "prefix"]: prefix, prev: true };
}

function revisionOf({ headers }: HttpChunk): number {
  return Number(headers["Kvd-Revision"]);
}

function itemsOf(items: readonly JsonItem[]): Listed["items"] {
  return items.map((item) => ({ key: item.key, record: recordOf(item) }));
}
