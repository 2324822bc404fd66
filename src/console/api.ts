import { concatBytes, equalBytes, prefixEnd, toHex } from "../base/bytes.ts";
import { escaped, fromBase64, toBase64, unescaped } from "./bytes-text.ts";
import type { ClusterReport, HistoryReport, SessionReport } from "./reports.ts";

const SLASH = 0x2f;
const TREE_PAGE_KEYS = 200;
const SCAN_PAGE_KEYS = 1_000;
/** How far back the stream of changes begins. */
export const RECENT_REVISIONS = 200;
const HISTORY_PAGE_CHANGES = 20;
/** Longer than the five seconds after which the node reports a time-out itself. */
const REQUEST_MS = 15_000;
/** A node sends an event every five seconds, and ends the stream after ten without a leader. */
const SILENCE_MS = 20_000;
const SURVEY_MS = 3_000;

/** A list that is fetched as it is read, one request for each page. A page may be empty. */
export type Pages<Item> = AsyncGenerator<readonly Item[], void>;

/** A key, or a folder: the prefix up to and including a slash. */
export interface Entry {
  readonly key: Uint8Array;
  readonly isFolder: boolean;
}

export interface Stored {
  readonly value: Uint8Array;
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: number | undefined;
  readonly ttlMs: number | undefined;
}

export interface Change {
  readonly key: Uint8Array;
  readonly revision: number;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  readonly isCreation: boolean;
}

export interface Watched {
  readonly changes: readonly (Change & { readonly previous: Uint8Array | undefined })[];
  /** Opaque. A watch that is given it continues after these changes. */
  readonly cursor: string | undefined;
  /** The changes up to this revision happened before the watch began. */
  readonly pastRevision?: number;
}

/** A write that applies only if the store still is as the viewer saw it. An empty `ttl` keeps the lifetime. */
export type Write =
  | {
      readonly kind: "put";
      readonly key: Uint8Array;
      readonly seen: Stored | undefined;
      readonly value: Uint8Array;
      readonly ttl: string;
    }
  | { readonly kind: "delete"; readonly key: Uint8Array; readonly seen: Stored }
  | { readonly kind: "delete-folder"; readonly key: Uint8Array; readonly keys: readonly Uint8Array[] };

/** An error as the HTTP interface reports it. */
export interface Problem {
  readonly code: string;
  readonly detail: string;
  readonly outcome: "not_applied" | "unknown";
  readonly retryable: boolean;
  /** With `compacted`: the first revision that is left. */
  readonly oldest?: number;
}

const UNREACHABLE: Problem = {
  code: "unreachable",
  detail: "the node that serves this page does not answer; check it, or open the console of another member",
  outcome: "unknown",
  retryable: true,
};

/** A request that was refused. */
export class ApiError extends Error {
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.detail);
    this.problem = problem;
  }
}

/** An error for a request that the page refuses without asking the node. */
export function refusal(detail: string): ApiError {
  return new ApiError({ code: "bad_request", detail, outcome: "not_applied", retryable: false });
}

/** Explains an error of `Api`. The browser gives no reason for a failed connection. */
export function problemOf(error: unknown): Problem {
  return error instanceof ApiError ? error.problem : UNREACHABLE;
}

/** A record or a change, as docs/HTTP.md describes it. */
interface Item extends Partial<Record<`${"key" | "value"}${"" | "_b64"}`, string>> {
  readonly kind?: "put" | "delete";
  readonly revision: number;
  readonly create_revision: number;
  readonly version: number;
  readonly lease: number | null;
  readonly ttl_ms?: number | null;
  readonly previous?: Item | null;
}

type Listing<Name extends string> = Record<Name, readonly Item[]> & { readonly next: string | null };
type Options = Pick<RequestInit, "method" | "body" | "signal"> & {
  readonly headers?: Record<string, string>;
};

/** All of the page's access to the node. No other module knows a route, or how a range or a watch continues. */
export class Api {
  readonly #base: string;
  readonly #headers: Readonly<Record<string, string>>;

  /** `base` is the address of the page. */
  constructor(base: string, token: string | undefined) {
    this.#base = base;
    this.#headers = token === undefined ? {} : { Authorization: `Bearer ${token}` };
  }

  session(): Promise<SessionReport> {
    return this.#json("/console/session");
  }

  cluster(): Promise<ClusterReport> {
    return this.#json("/console/cluster", { signal: AbortSignal.timeout(SURVEY_MS) });
  }

  activity(): Promise<HistoryReport> {
    return this.#json("/console/history");
  }

  /** The keys and folders directly below a prefix. It skips the contents of a folder, however large. */
  async *children(prefix: Uint8Array): Pages<Entry> {
    const end = prefixEnd(prefix);
    const from = (start: Uint8Array) =>
      pathOf("/v1/kv", { start, end, keys_only: true, limit: TREE_PAGE_KEYS });
    for (let path = from(prefix); ; ) {
      const { items, next } = await this.#json<Listing<"items">>(path);
      const entries = items.map((item) => entryOf(bytesIn(item, "key"), prefix));
      yield [...new Map(entries.map((entry) => [toHex(entry.key), entry])).values()];
      if (next === null) return;
      const last = entries.at(-1);
      const behind = last?.isFolder === true ? prefixEnd(last.key) : undefined;
      path = behind === undefined ? next : from(behind);
    }
  }

  async *keys(prefix: Uint8Array): Pages<Uint8Array> {
    const path = pathOf("/v1/kv", { prefix, keys_only: true, limit: SCAN_PAGE_KEYS });
    for await (const items of this.#pages(path, "items")) yield items.map((item) => bytesIn(item, "key"));
  }

  /** The keys below `root` that begin with the text, which needs no scan; then those that contain it in any case. */
  async *search(root: Uint8Array, text: string): Pages<Uint8Array> {
    const typed = unescaped(text);
    const prefix = startsWith(typed, root) ? typed : concatBytes([root, typed]);
    yield* this.keys(prefix);
    const wanted = text.toLowerCase();
    for await (const keys of this.keys(root))
      yield keys.filter((key) => !startsWith(key, prefix) && escaped(key).toLowerCase().includes(wanted));
  }

  /** Undefined if there is no such key. The value is fetched only if it is not that of `known`. */
  async get(key: Uint8Array, known?: Stored): Promise<Stored | undefined> {
    const path = pathOf("/v1/kv", { prefix: key, limit: 1, keys_only: known !== undefined });
    const [item] = (await this.#json<Listing<"items">>(path)).items;
    if (item === undefined || !equalBytes(bytesIn(item, "key"), key)) return undefined;
    if (known !== undefined && known.revision !== item.revision) return this.get(key);
    return {
      value: known?.value ?? bytesIn(item, "value"),
      revision: item.revision,
      createRevision: item.create_revision,
      version: item.version,
      lease: item.lease ?? undefined,
      ttlMs: item.ttl_ms ?? undefined,
    };
  }

  /** The retained changes of a key, newest first. */
  async *history(key: Uint8Array): Pages<Change> {
    if (/^\.\.?$/.test(escaped(key)))
      throw refusal("a browser cannot put this key in a path; use kvcli history");
    const path = pathOf(`/v1/kv/${toHex(key).replace(/../g, "%$&")}/history`, {
      limit: HISTORY_PAGE_CHANGES,
    });
    for await (const items of this.#pages(path, "changes")) yield items.map(changeOf);
  }

  /** The changes after `cursor`, or from now on. It ends or throws when the connection is lost. */
  async *watch(prefix: Uint8Array, cursor: string | undefined, signal: AbortSignal): AsyncGenerator<Watched> {
    // EventSource cannot send a token.
    const headers = { Accept: "text/event-stream", ...(cursor !== undefined && { "Last-Event-ID": cursor }) };
    const response = await this.#fetch(pathOf("/v1/watch", { prefix, prev: true }), { headers, signal });
    for await (const events of eventsOf(response)) {
      const items = events.filter(({ event }) => event === "put" || event === "delete");
      const changes = items.map(({ data = "" }) => {
        const item: Item = JSON.parse(data);
        return { ...changeOf(item), previous: item.previous ? bytesIn(item.previous, "value") : undefined };
      });
      const reset = events.find(({ event }) => event === "reset");
      const last = events.findLast((event) => event !== reset);
      if (last !== undefined) yield { changes, cursor: last.id };
      if (reset !== undefined) throw new ApiError(JSON.parse(reset.data ?? ""));
    }
  }

  /** Like `watch`, but starts a few revisions in the past if it can. */
  async *watchRecent(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Watched> {
    const path = pathOf("/v1/kv", { prefix, limit: 1, keys_only: true });
    const { revision } = await this.#json<{ revision: number }>(path);
    let isBegun = false;
    for (let after = Math.max(0, revision - RECENT_REVISIONS); ; ) {
      try {
        for await (const watched of this.watch(prefix, `${after}`, signal)) {
          isBegun = true;
          yield { ...watched, pastRevision: revision };
        }
        return;
      } catch (error) {
        const { code, oldest = 0 } = problemOf(error);
        if (!isBegun && code === "cross_shard") return yield* this.watch(prefix, undefined, signal);
        if (isBegun || oldest <= after + 1) throw error;
        after = oldest - 1;
      }
    }
  }

  /** Calls with the same `id` apply the write at most once. */
  async write(write: Write, id: string): Promise<void> {
    const headers = { "Idempotency-Key": id, "Content-Type": "application/json" };
    if (write.kind === "delete-folder") {
      const path = pathOf("/v1/kv", { prefix: write.key, confirm: write.keys.length });
      await this.#json(path, { method: "DELETE", headers }).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.problem.code !== "cross_shard") throw error;
        // A request id is valid in only one group. The expected count still stops a retry from deleting a changed folder.
        return this.#json(path, { method: "DELETE" });
      });
    } else await this.#json("/v1/txn", { method: "POST", headers, body: JSON.stringify(txnOf(write)) });
  }

  async *#pages<Name extends string>(first: string, name: Name): Pages<Item> {
    for (let path: string | null = first; path !== null; ) {
      const listing: Listing<Name> = await this.#json(path);
      yield listing[name];
      path = listing.next;
    }
  }

  async #json<Body>(path: string, options: Options = {}): Promise<Body> {
    const response = await this.#fetch(path, { signal: AbortSignal.timeout(REQUEST_MS), ...options });
    return (await response.json()) as Body;
  }

  async #fetch(path: string, options: Options): Promise<Response> {
    // No value may stay behind in the browser's cache.
    const init = {
      ...options,
      headers: { ...this.#headers, ...options.headers },
      cache: "no-store",
    } as const;
    const response = await fetch(new URL(`.${path}`, this.#base), init);
    if (!response.ok)
      throw new ApiError({ ...UNREACHABLE, ...((await response.json()) as Partial<Problem>) });
    return response;
  }
}

export function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return equalBytes(key.subarray(0, prefix.length), prefix);
}

function pathOf(
  route: string,
  parameters: Record<string, Uint8Array | number | boolean | undefined>,
): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value instanceof Uint8Array) query.set(`${name}_b64`, toBase64(value));
    else if (value !== undefined) query.set(name, `${value}`);
  }
  return `${route}?${query}`;
}

function bytesIn(item: Item, name: "key" | "value"): Uint8Array {
  const base64 = item[`${name}_b64`];
  return base64 === undefined ? new TextEncoder().encode(item[name]) : fromBase64(base64);
}

function entryOf(key: Uint8Array, prefix: Uint8Array): Entry {
  const slash = key.indexOf(SLASH, prefix.length);
  return slash === -1 ? { key, isFolder: false } : { key: key.subarray(0, slash + 1), isFolder: true };
}

function changeOf(item: Item): Change {
  const value = item.kind === "put" ? bytesIn(item, "value") : undefined;
  return { key: bytesIn(item, "key"), revision: item.revision, value, isCreation: item.version === 1 };
}

function txnOf(write: Exclude<Write, { kind: "delete-folder" }>): object {
  const key = { key_b64: toBase64(write.key) };
  const condition = write.seen === undefined ? { exists: false } : { revision: write.seen.revision };
  const stored = write.kind === "put" && {
    value_b64: toBase64(write.value),
    ...(write.ttl === "" ? { keep_ttl: true } : { ttl: write.ttl }),
  };
  // biome-ignore lint/suspicious/noThenProperty: the HTTP interface names the branch so.
  return { compare: [{ ...key, ...condition }], then: [{ op: write.kind, ...key, ...stored }] };
}

/** The server-sent events that each chunk of a response completes. */
async function* eventsOf({ body }: Response): Pages<Partial<Record<"event" | "id" | "data", string>>> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    // Without this timer, a connection whose peer has vanished would stay open for hours.
    const silence = setTimeout(() => void reader?.cancel(), SILENCE_MS);
    const chunk = (await reader?.read().finally(() => clearTimeout(silence)))?.value;
    if (chunk === undefined) return;
    const blocks = (rest + chunk).split("\n\n");
    rest = blocks.pop() ?? "";
    yield blocks.map((block) => Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/s))));
  }
}
