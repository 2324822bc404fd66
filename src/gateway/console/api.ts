import { concatBytes, equalBytes, keyAfter, prefixEnd } from "../../core/base/bytes.ts";
import { SLOT_KEYS_MAX } from "../../core/base/limits.ts";
import { NAMESPACES, REGISTRY } from "../../tools/kube/objects/names.ts";
import {
  type Audited,
  auditRowOf,
  bytesIn,
  type Differing,
  type Item,
  type Leased,
  type ListedPrincipal,
  type Listing,
  type Locked,
  leaseRowOf,
  loadOf,
  lockRowOf,
  type Octets,
  pastKeyOf,
  principalRowOf,
  restorationOf,
  spaceOf,
  stampOf,
} from "./answers.ts";
import { contains, escaped, unescaped } from "./bytes-text.ts";
import { formatNumber } from "./format.ts";
import { ALL_KEYS, below, demand, isBefore, type KeyRange, only, partsWithin } from "./key-ranges.ts";
import type {
  AuditRow,
  Contender,
  LeaseRow,
  Load,
  LockRow,
  PastKey,
  PrincipalRow,
  Space,
  Stamp,
} from "./listings.ts";
import { mapped, merged, type Pages } from "./pages.ts";
import { ApiError, type Problem, problemOf, refusal, UNREACHABLE } from "./problem.ts";
import type {
  ClusterReport,
  HistoryReport,
  ObjectPlanReport,
  PlanReport,
  SessionReport,
  TimelineEnd,
  TimelineReport,
} from "./reports.ts";

export const KUBERNETES_KEYS = below(unescaped(REGISTRY));

const SLASH = 0x2f;
const TREE_PAGE_KEYS = 200;
const SCAN_PAGE_KEYS = 1_000;
/** How far back the stream of changes begins. */
export const RECENT_REVISIONS = 200;
const HISTORY_PAGE_CHANGES = 20;
const LIST_PAGE_ROWS = 100;
/** The name of each costs a request. */
const CONTENDERS_MAX = 10;

type Queued = Octets<"key" | "value"> & { readonly lease: number };
/** Longer than the five seconds after which the node reports a timeout itself. */
const REQUEST_MS = 15_000;
/** A node sends an event every five seconds, and ends the stream after ten without a leader. */
const SILENCE_MS = 20_000;
const POLL_MS = 3_000;
/** A node rejects reads during a leader change. The retries last long enough to cover one. */
const READ_TRIES = 5;
const RETRY_MS = 500;

/** A key, or a folder: the prefix up to and including a slash. */
export interface FolderItem {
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

export interface ShownChange extends Stamp {
  readonly key: Uint8Array;
  readonly revision: number;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  readonly isCreation: boolean;
}

export interface Watched {
  readonly changes: readonly (ShownChange & { readonly previous: Uint8Array | undefined })[];
  /** An opaque cursor that resumes a watch after these changes. */
  readonly cursor: string | undefined;
}

/** A write that applies only if the data is unchanged since the viewer loaded it. An empty `ttl` keeps the TTL. */
export type Write =
  | {
      readonly kind: "put";
      readonly key: Uint8Array;
      readonly seen: Stored | undefined;
      readonly value: Uint8Array;
      readonly ttl: string;
    }
  | { readonly kind: "delete"; readonly key: Uint8Array; readonly seen: Stored }
  | ({ readonly kind: "delete-folder"; readonly key: Uint8Array } & Folder);

export interface Folder {
  readonly keys: readonly { readonly key: Uint8Array; readonly revision: number }[];
  /** The revision at which the listing began. */
  readonly revision: number;
}

/** Restore parameters. `from` is a time or revisions. */
export interface Restore {
  readonly prefix: Uint8Array;
  readonly from: Date | string;
  /** Which keys to restore: all that differ, those that existed at `from`, or only the deleted ones. */
  readonly scope: "all" | "existed" | "deleted";
  /** The `written` value of the restore being undone. */
  readonly only?: string;
}

/** Reverts the write of `KIND/NAME` at a revision, or else the restore with the number `undo`. */
export interface ObjectWish {
  readonly object: string;
  readonly namespace: string | undefined;
  readonly revision: number;
  readonly time_ms: number | undefined;
  readonly undo: number | undefined;
  readonly roll_back: boolean;
}

/** A request that may read from an encrypted backup. */
interface Opening {
  readonly identity: string | undefined;
  readonly signal: AbortSignal | null;
}

type Options = Pick<RequestInit, "method" | "body" | "signal"> & {
  readonly headers?: Record<string, string>;
};

/** The console's API client. It encapsulates all routes, range pagination and watch resumption. */
export class Api {
  readonly #base: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #readable: readonly KeyRange[];

  /** `base` is the address of the page. The tree and the search cover only the `readable` keys, and other reads refuse the rest. */
  constructor(base: string, token: string | undefined, readable = ALL_KEYS) {
    this.#base = base;
    this.#readable = readable;
    this.#headers = token === undefined ? {} : { Authorization: `Bearer ${token}` };
  }

  session(): Promise<SessionReport> {
    return this.#json("/console/session");
  }

  cluster(): Promise<ClusterReport> {
    return this.#json("/console/cluster", { signal: AbortSignal.timeout(POLL_MS) }, 1);
  }

  activity(): Promise<HistoryReport> {
    return this.#json("/console/history");
  }

  /** The keys and folders directly below a prefix. Skips the contents of a folder, however large. */
  async *children(prefix: Uint8Array): Pages<FolderItem> {
    // Several ranges may lie in one folder.
    let listed: Uint8Array | undefined;
    for (const { start: first, end } of partsWithin(this.#readable, below(prefix))) {
      const from = (start: Uint8Array) =>
        pathOf("/v1/kv", { start, end, keys_only: true, limit: TREE_PAGE_KEYS });
      let path: string | null = from(first);
      while (path !== null) {
        const { items, next }: Listing<"items"> = await this.#json(path);
        const entries: FolderItem[] = items.map((item) => entryOf(bytesIn(item, "key"), prefix));
        const distinct = new Map(entries.map((entry) => [entry.key.toHex(), entry]));
        if (listed !== undefined) distinct.delete(listed.toHex());
        yield [...distinct.values()];
        const last: FolderItem | undefined = entries.at(-1);
        listed = last?.key ?? listed;
        // The link in `next` keeps the state of this page, which would hide the changes that the tree has been told of since.
        const behind: Uint8Array | undefined = last && (last.isFolder ? prefixEnd : keyAfter)(last.key);
        path = next !== null && behind !== undefined && isBefore(behind, end) ? from(behind) : null;
      }
    }
  }

  async *keys(prefix: Uint8Array): Pages<Uint8Array> {
    for (const part of partsWithin(this.#readable, below(prefix))) {
      const path = pathOf("/v1/kv", { ...part, keys_only: true, limit: SCAN_PAGE_KEYS });
      for await (const items of this.#pages(path, "items")) yield items.map((item) => bytesIn(item, "key"));
    }
  }

  /** All keys below a prefix. Throws if they are too many to delete in one write. */
  async folder(prefix: Uint8Array): Promise<Folder> {
    const keys: Folder["keys"][number][] = [];
    let path: string | null = pathOf("/v1/kv", { prefix, keys_only: true, limit: SCAN_PAGE_KEYS });
    let revision = Number.POSITIVE_INFINITY;
    while (path !== null) {
      const page: Listing<"items"> & { revision: number } = await this.#json(path);
      keys.push(...page.items.map((item) => ({ key: bytesIn(item, "key"), revision: item.revision })));
      if (keys.length > SLOT_KEYS_MAX)
        throw refusal(
          `this folder has more than ${formatNumber(SLOT_KEYS_MAX)} keys, too many for one write; use kvcli del --prefix`,
        );
      revision = Math.min(revision, page.revision);
      path = page.next;
    }
    return { keys, revision };
  }

  /** The keys below `root` that start with the text, which needs no scan, followed by case-insensitive substring matches. */
  async *search(root: Uint8Array, text: string): Pages<Uint8Array> {
    const typed = new TextEncoder().encode(text);
    const prefix = startsWith(typed, root) ? typed : concatBytes([root, typed]);
    yield* this.keys(prefix);
    for await (const keys of this.keys(root))
      yield keys.filter((key) => !startsWith(key, prefix) && contains(key, text));
  }

  /** Undefined if there is no such key. The value is fetched only if it differs from `known`. */
  async get(key: Uint8Array, known?: Stored): Promise<Stored | undefined> {
    demand("read", this.#readable, only(key));
    // The viewer may be allowed to read a key, but not the longer keys that start with it.
    const part = partsWithin(this.#readable, below(key))[0];
    const range = { start: key, end: part?.end };
    const path = pathOf("/v1/kv", { ...range, limit: 1, keys_only: known !== undefined });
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
  async *history(key: Uint8Array): Pages<ShownChange> {
    if (/^\.\.?$/.test(escaped(key)))
      throw refusal("a browser cannot put this key in a path; use kvcli history");
    const path = pathOf(`/v1/kv/${inPath(key)}/history`, {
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
      const last = events.findLast((event) => event !== reset && event.id !== undefined);
      if (last !== undefined) yield { changes, cursor: last.id };
      if (reset !== undefined) throw new ApiError(JSON.parse(reset.data ?? ""));
    }
  }

  /** Like `watch`, but starts a few revisions in the past if it can. */
  async *watchRecent(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Watched> {
    demand("read", this.#readable, below(prefix));
    const path = pathOf("/v1/kv", { prefix, limit: 1, keys_only: true });
    const { revision } = await this.#json<{ revision: number }>(path);
    let isBegun = false;
    for (let after = Math.max(0, revision - RECENT_REVISIONS); ;) {
      try {
        for await (const watched of this.watch(prefix, `${after}`, signal)) {
          isBegun = true;
          yield watched;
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
    try {
      await this.#json("/v1/txn", { method: "POST", headers, body: JSON.stringify(txnOf(write)) });
    } catch (error) {
      if (write.kind !== "delete-folder" || problemOf(error).code !== "cross_shard") throw error;
      await this.#deleteSharded(write.key, write);
    }
  }

  /** No transaction spans shards, so this compares the folder with its preview just before it deletes. */
  async #deleteSharded(prefix: Uint8Array, preview: Folder): Promise<void> {
    const shown = new Map(preview.keys.map(({ key, revision }) => [key.toHex(), revision]));
    const { keys } = await this.folder(prefix);
    if (keys.some(({ key, revision }) => shown.get(key.toHex()) !== revision))
      throw new ApiError({ ...refusal("the folder has changed").problem, code: "condition_failed" });
    await this.#json(pathOf("/v1/kv", { prefix, confirm: keys.length }), { method: "DELETE" });
  }

  /** The keys below a prefix that have changed, in ascending order. Optionally includes unchanged keys. */
  async *past(prefix: Uint8Array, from: Date | string, withUnchanged: boolean): Pages<PastKey> {
    demand("read", this.#readable, below(prefix));
    const path = pathOf("/v1/diff", { prefix, from, limit: LIST_PAGE_ROWS });
    const differing = mapped(this.#pages<"differences", Differing>(path, "differences"), pastKeyOf);
    if (!withUnchanged) return yield* differing;
    const then = pathOf("/v1/kv", {
      prefix,
      [from instanceof Date ? "at" : "revision"]: from,
      limit: LIST_PAGE_ROWS,
    });
    const all = mapped(this.#pages(then, "items"), (item) =>
      pastKeyOf({ ...item, kind: "unchanged", before: item, after: item }),
    );
    yield* merged(differing, all);
  }

  /** Read-only. A large folder can be slow, so there is no timeout; use `signal` to cancel. */
  async plan(wish: Restore, signal: AbortSignal): Promise<PlanReport> {
    return restorationOf(await this.#json(restorePath(wish, undefined), { signal }));
  }

  /** Safe to retry, because the restore skips keys that have changed since revision `seen`. */
  async restore(wish: Restore, seen: string): Promise<PlanReport> {
    return restorationOf(await this.#json(restorePath(wish, seen), { method: "POST", signal: null }));
  }

  async *namespaces(): Pages<string> {
    const prefix = unescaped(`${REGISTRY}${NAMESPACES}/`);
    for await (const keys of this.keys(prefix)) yield keys.map((key) => escaped(key.subarray(prefix.length)));
  }

  async timeline(
    filter: { object: string | undefined; namespace: string | undefined; all: boolean; since_ms: number },
    end: TimelineEnd | undefined,
    opening: Opening,
  ): Promise<TimelineReport> {
    demand("read", this.#readable, KUBERNETES_KEYS);
    return this.#json(
      pathOf("/console/kube/changes", { ...filter, last: end?.last, until_ms: end?.untilMs }),
      optionsOf(opening),
    );
  }

  planObjects(wish: ObjectWish, opening: Opening): Promise<ObjectPlanReport> {
    return this.#json(pathOf("/console/kube/restore", { ...wish }), optionsOf(opening));
  }

  restoreObjects(wish: ObjectWish, seen: string, identity: Opening["identity"]): Promise<ObjectPlanReport> {
    return this.#json(pathOf("/console/kube/restore", { ...wish, seen }), {
      method: "POST",
      ...optionsOf({ identity, signal: null }),
    });
  }

  /** The largest entries directly below a prefix. This can be slow, so there is no timeout; use `signal` to cancel. */
  async space(
    wanted: { prefix: Uint8Array; separator: Uint8Array; keys: boolean },
    signal: AbortSignal,
  ): Promise<Space> {
    demand("read", this.#readable, below(wanted.prefix));
    return spaceOf(
      await this.#json(pathOf("/v1/usage", { ...wanted, depth: 1, limit: LIST_PAGE_ROWS }), { signal }),
    );
  }

  async load(by: string, sort: string): Promise<Load> {
    return loadOf(await this.#json(pathOf("/v1/load", { by, sort })));
  }

  /** Newest first. */
  audit(filter: {
    who: string | undefined;
    what: string | undefined;
    since: Date | undefined;
  }): Pages<AuditRow> {
    return mapped(this.#pages<"entries", Audited>(pathOf("/v1/audit", filter), "entries"), auditRowOf);
  }

  async principals(): Promise<readonly PrincipalRow[]> {
    const { principals } = await this.#json<Listing<"principals", ListedPrincipal>>("/v1/principals");
    return principals.map(principalRowOf);
  }

  leases(): Pages<LeaseRow> {
    const pages = this.#pages<"leases", Leased>(pathOf("/v1/leases", { limit: LIST_PAGE_ROWS }), "leases");
    return mapped(pages, leaseRowOf);
  }

  /** Returns up to 1,000 entries that the user may read. */
  async keysOfLease(id: number): Promise<readonly Uint8Array[]> {
    const { keys } = await this.#json<{ keys: readonly (string | Octets<"key">)[] }>(`/v1/leases/${id}`);
    return keys.map((key) => bytesIn(typeof key === "string" ? { key } : key, "key"));
  }

  async locks(): Promise<{ readonly locks: readonly LockRow[]; readonly more: boolean }> {
    const { locks, more } = await this.#json<{ locks: readonly Locked[]; more: boolean }>("/v1/locks");
    return { locks: locks.map(lockRowOf), more };
  }

  /** The holder of a lock and its first waiters, in their order. Only those not in `known` are looked up in the history. */
  async contenders(name: Uint8Array, known: readonly Contender[] = []): Promise<readonly Contender[]> {
    const { waiting, ...holder } = await this.#json<Queued & { held: boolean; waiting: readonly Queued[] }>(
      `/v1/locks/${inPath(name)}`,
    );
    const contenderOf = async (queued: Queued): Promise<Contender> => {
      const { lease } = queued;
      const value = bytesIn(queued, "value");
      const same = known.find((one) => one.lease === lease && equalBytes(one.value, value));
      if (same !== undefined) return same;
      const page = await this.history(bytesIn(queued, "key")).next();
      const author = page.done ? undefined : page.value[0]?.author;
      return { lease, value, principal: author?.kind === "principal" ? author.id : undefined };
    };
    return Promise.all((holder.held ? [holder, ...waiting] : []).slice(0, CONTENDERS_MAX).map(contenderOf));
  }

  async *#pages<Name extends string, Row = Item>(first: string, name: Name): Pages<Row> {
    for (let path: string | null = first; path !== null;) {
      const listing: Listing<Name, Row> = await this.#json(path);
      yield listing[name];
      path = listing.next;
    }
  }

  async #json<Body>(
    path: string,
    options: Options = {},
    tries = options.method ? 1 : READ_TRIES,
  ): Promise<Body> {
    try {
      const response = await this.#fetch(path, { signal: AbortSignal.timeout(REQUEST_MS), ...options });
      return (await response.json()) as Body;
    } catch (error) {
      if (tries === 1 || !(error instanceof ApiError) || !error.problem.retryable) throw error;
      await sleep(RETRY_MS);
      return this.#json(path, options, tries - 1);
    }
  }

  async #fetch(path: string, options: Options): Promise<Response> {
    // Values must never be stored in the browser's cache.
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

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

export function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return equalBytes(key.subarray(0, prefix.length), prefix);
}

function pathOf(
  route: string,
  parameters: Record<string, Uint8Array | Date | string | number | boolean | undefined>,
): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value instanceof Uint8Array) query.set(`${name}_b64`, value.toBase64());
    else if (value instanceof Date) query.set(name, value.toISOString());
    else if (value !== undefined) query.set(name, `${value}`);
  }
  return `${route}?${query}`;
}

function inPath(name: Uint8Array): string {
  return name.toHex().replace(/../g, "%$&");
}

function restorePath({ scope, ...wish }: Restore, seen: string | undefined): string {
  const kept = { keep_new: scope === "existed", if_absent: scope === "deleted" };
  return pathOf("/v1/restore", { ...wish, ...kept, seen, all: wish.prefix.length === 0 });
}

/** The key itself, or the folder directly below `prefix` that holds it. */
export function entryOf(key: Uint8Array, prefix: Uint8Array): FolderItem {
  const slash = key.indexOf(SLASH, prefix.length);
  return slash === -1 ? { key, isFolder: false } : { key: key.subarray(0, slash + 1), isFolder: true };
}

function changeOf(item: Item): ShownChange {
  const value = item.kind === "put" ? bytesIn(item, "value") : undefined;
  const isCreation = item.version === 1;
  return { ...stampOf(item), key: bytesIn(item, "key"), revision: item.revision, value, isCreation };
}

function txnOf(write: Write): object {
  const [compare, step] = guardedStep(write);
  // biome-ignore lint/suspicious/noThenProperty: the HTTP interface names the branch so.
  return { compare: [compare], then: [step] };
}

function guardedStep(write: Write): readonly [compare: object, step: object] {
  if (write.kind === "delete-folder") {
    const range = { prefix_b64: write.key.toBase64() };
    return [
      { ...range, is: "<", revision: write.revision + 1 },
      { ...range, op: "delete-range" },
    ];
  }
  const key = { key_b64: write.key.toBase64() };
  const condition = write.seen === undefined ? { exists: false } : { revision: write.seen.revision };
  const stored = write.kind === "put" && {
    value_b64: write.value.toBase64(),
    ...(write.ttl === "" ? { keep_ttl: true } : { ttl: write.ttl }),
  };
  return [
    { ...key, ...condition },
    { op: write.kind, ...key, ...stored },
  ];
}

/** Parses a response stream, yielding the complete server-sent events after each chunk. */
async function* eventsOf({ body }: Response): Pages<Partial<Record<"event" | "id" | "data", string>>> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ;) {
    // Without this timer, a connection whose peer has vanished would stay open for hours.
    const silence = setTimeout(() => void reader?.cancel(), SILENCE_MS);
    const chunk = (await reader?.read().finally(() => clearTimeout(silence)))?.value;
    if (chunk === undefined) return;
    const blocks = (rest + chunk).split("\n\n");
    rest = blocks.pop() ?? "";
    yield blocks.map((block) => Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/s))));
  }
}

function optionsOf({ identity, signal }: Opening): Options {
  return { signal, headers: identity === undefined ? {} : { "Kvd-Identity": identity } };
}
