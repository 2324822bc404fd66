import type { Client } from "../../client/client.ts";
import { hasCode } from "../../core/base/errors.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import type { Api } from "../apis/api.ts";
import { equalData } from "../oracles/equal-data.ts";
import type { Action, History, OpenOperation, Outcome } from "../oracles/history/history.ts";
import { demand } from "../oracles/violation.ts";
import { LargeDelete } from "../workload/large-delete.ts";
import { asRefusal } from "../workload/retries.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import { PREFIXES, ROOT_FAMILY } from "./plan.ts";
import { inEffect, type Reference, type Version } from "./reference.ts";

export const REQUESTS = [
  "register",
  "incr",
  "txn",
  "put-ttl",
  "touch",
  "delete",
  "get",
  "stale",
  "past",
  "at",
  "history",
  "range",
  "count",
  "delete-range",
  "large-delete",
] as const;
export type RequestKind = (typeof REQUESTS)[number];

const TTLS_MS = [100, 400, 3000, 8000] as const;
const STALENESS_MS = [20, 300, 2000] as const;
/** Enough concurrent reads that a client connects to further replicas. */
const BURST = 8;
/** Small enough that a range delete's slot also has room for expiries. */
const DELETED_MAX = 500;
/** Range deletes target this prefix, so it holds no registers. */
const DELETED_PREFIX = PREFIXES[1];
/** Checking cost grows quickly with unknown outcomes, so registers are rotated after this many. */
const UNKNOWN_PER_REGISTER_MAX = 4;

export interface RequestsOptions {
  readonly name: string;
  readonly random: SeededRandom;
  readonly reference: Reference;
  /** Counts an event for the report. */
  readonly count: (name: string) => void;
  /** The operations on registers: keys that the key checker verifies from client responses alone. */
  readonly history: History;
}

/** Issues one client machine's requests, and verifies its reads. The ledger checks the writes. */
export class Requests {
  readonly #options: RequestsOptions;
  readonly #open = new Set<OpenOperation>();
  #values = 0;

  constructor(options: RequestsOptions) {
    this.#options = options;
  }

  /** Rejects with the client's error, or with a Violation. */
  make(client: Client, kind: RequestKind, family: string): Promise<unknown> {
    const { random, name } = this.#options;
    const [counter, timed, lasting] = [`${family}n`, `${family}t`, `${family}p`];
    const key = random.pick([counter, timed, lasting]);
    const value = `${name}.${++this.#values}`;
    switch (kind) {
      case "register":
        return family.startsWith(DELETED_PREFIX)
          ? client.put(lasting, value)
          : this.#useRegister(client, family, value);
      case "incr":
        return client.modify(counter, { op: "incr" });
      case "txn":
        return client.txn({
          if: [{ key: timed, exists: true }],
          do: [
            { modify: counter, op: "incr" },
            { put: lasting, value, previous: true },
          ],
          else: [{ delete: lasting }, { get: counter }],
        });
      case "put-ttl":
        return client.put(timed, value, { ttlMs: random.pick(TTLS_MS), ifAbsent: random.isLucky(0.3) });
      case "touch":
        return client.touch(key, random.pick(TTLS_MS));
      case "delete":
        return client.delete(key, { previous: true });
      case "get":
        return this.#get(client, key);
      case "stale":
        return this.#getStale(client, key);
      case "past":
        return this.#getPast(client, key);
      case "at":
        return this.#scanAt(client, key, random.pick(["", family, ...PREFIXES]));
      case "history":
        return random.isLucky(0.5)
          ? this.#readHistory(client, key, random.pick(["linearizable", "stale"] as const))
          : this.#readLaggingHistories(client);
      case "range":
        return this.scan(client, random.pick(["", family, ...PREFIXES]));
      case "count":
        return this.#count(client, family);
      case "delete-range":
        return this.#deleteRange(client, family.startsWith(DELETED_PREFIX) ? DELETED_PREFIX : timed);
      case "large-delete":
        return family.startsWith(DELETED_PREFIX)
          ? this.#deleteRange(client, DELETED_PREFIX, { stepKeys: 1 })
          : new LargeDelete({ ...this.#options, client, prefix: `${family}l/${value}/` }).run();
    }
  }

  /** Like `make`, for a random request of the HTTP API. */
  async makeOverHttp(http: Api, family: string): Promise<unknown> {
    const { reference, random, name } = this.#options;
    const key = `${family}p`;
    const since = reference.moment;
    const kind = random.pick(["get", "put", "put", "list"]);
    if (kind === "get") return reference.checkRead(key, (await http.get(key)).record, since);
    if (kind === "list") return this.#list(http, random.pick([family, ...PREFIXES]));
    const value = textBytes(`${name}.${++this.#values}`);
    const { revision } = await http.put(key, value);
    const puts = reference.versionsOf(key).filter(({ record }) => equalData(record?.value, value));
    return demand(
      reference.lostKeys.has(key) || (puts.length === 1 && puts[0]?.revision === revision),
      "I20 a request is executed once",
      () =>
        `${key} was put at ${puts.map((put) => put.revision).join(" and ")}, and answered with ${revision}`,
    );
  }

  async #list(http: Api, prefix: string): Promise<void> {
    const { reference } = this.#options;
    const since = reference.moment;
    const { items, more } = await http.list(prefix);
    const isAscending = items.every(({ key }, at) => key > (items[at - 1]?.key ?? ""));
    demand(isAscending, "a range is in order", () => `an HTTP list of '${prefix}'`);
    const found = new Map(items.map(({ key, record }) => [key, record]));
    const isCovered = (key: string): boolean => !more || key < (items.at(-1)?.key ?? "");
    for (const key of new Set([...found.keys(), ...reference.keys(prefix).filter(isCovered)])) {
      // If a key existed during a list without values, so did its last record.
      const last = reference.versionsOf(key).findLast(({ record }) => record !== undefined)?.record;
      reference.checkRead(key, found.has(key) ? (found.get(key) ?? last) : undefined, since);
    }
  }

  /** Reads all keys of a prefix, in a few pages. */
  async scan(client: Client, prefix: string): Promise<void> {
    const { reference, random } = this.#options;
    const since = reference.moment;
    const limit = 1 + Math.floor(reference.keys(prefix).length / random.between(1, 4));
    const found = new Map<string, KeyRecord>();
    let last = "";
    try {
      for await (const item of client.scan({ prefix, limit })) {
        const key = keyText(item.key);
        demand(
          key > last && key.startsWith(prefix),
          "a range is in order",
          () => `${key} follows ${last} under '${prefix}'`,
        );
        found.set(key, item.record);
        last = key;
      }
    } catch (thrown) {
      // A scan shows one state, so a move or a compaction may end it. Before its first key, it has to start again.
      if (found.size === 0 || !hasCode(thrown, "compacted")) throw thrown;
      return this.scan(client, prefix);
    }
    for (const key of new Set([...found.keys(), ...reference.keys(prefix)]))
      reference.checkRead(key, found.get(key), since);
  }

  /** Call when the process is killed. The outcomes of its pending requests remain unknown. */
  abandon(): void {
    for (const open of this.#open) this.#finish(open, { kind: "unknown" });
  }

  async #get(client: Client, key: string): Promise<void> {
    const { reference, random } = this.#options;
    const since = reference.moment;
    // A stale read that waits for the key's last revision is equivalent to a linearizable read.
    const minRevision = random.isLucky(0.5) ? reference.versionsOf(key).at(-1)?.revision : undefined;
    const { record } = await client.get(
      key,
      minRevision === undefined ? {} : { consistency: "stale", minRevision },
    );
    reference.checkRead(key, record, since);
  }

  /** `ShardAnswers` checks the bound. */
  async #getStale(client: Client, key: string): Promise<void> {
    const { reference, random } = this.#options;
    const { record } = await client.get(key, {
      consistency: "stale",
      maxStalenessMs: random.pick(STALENESS_MS),
    });
    reference.checkRead(key, record, 0);
  }

  async #getPast(client: Client, key: string): Promise<void> {
    const { reference, random } = this.#options;
    const version = reference.versionsOf(key).at(-random.between(1, 3));
    if (version === undefined) return;
    const { record } = await client.get(key, { revision: version.revision });
    demand(
      equalData(record, version.record),
      "a read at a past revision is exact, or refused as compacted",
      () => `${key} at revision ${version.revision}`,
    );
  }

  /** Reads a prefix at about the time of one of a key's changes. */
  async #scanAt(client: Client, key: string, prefix: string): Promise<void> {
    const { reference, random } = this.#options;
    const wallMs = reference.versionsOf(key).at(-random.between(1, 3))?.wallMs;
    if (wallMs === undefined) return;
    const at = new Date(wallMs + random.pick([-1, 0, 0, 300]));
    const limit = 1 + Math.floor(reference.keys(prefix).length / random.between(1, 3));
    const found = new Map<string, KeyRecord>();
    for await (const item of client.scan({ prefix, limit, at })) found.set(keyText(item.key), item.record);
    for (const one of new Set([...found.keys(), ...reference.keys(prefix)]))
      reference.checkReadAt(one, found.get(one), at.getTime());
    const { count } = await client.count({ prefix, at });
    demand(
      count === found.size,
      "a count shows its time",
      () => `${count} of ${found.size} keys under '${prefix}'`,
    );
  }

  /** Keys in a family share a revision sequence, regardless of their group. */
  async #count(client: Client, family: string): Promise<void> {
    const { reference } = this.#options;
    const { count, revision } = await client.count({ prefix: family });
    const right = reference
      .keys(family)
      .filter(
        (key) => reference.versionsOf(key).findLast((one) => one.revision <= revision)?.record !== undefined,
      );
    demand(
      count === right.length,
      "a count shows its revision",
      () => `${count} of ${right.length} keys under '${family}' at revision ${revision}`,
    );
  }

  /**
   * In the root group, a client with many stale reads takes turns among the replicas. So each page of these histories can come
   * from another one, which may still lack the burst.
   */
  #readLaggingHistories(client: Client): Promise<unknown> {
    const counter = `${ROOT_FAMILY}n`;
    const changeAndRead = async (): Promise<void> => {
      await client.modify(counter, { op: "incr" });
      await this.#readHistory(client, counter, "stale");
    };
    return Promise.all(Array.from({ length: BURST }, changeAndRead));
  }

  async #readHistory(client: Client, key: string, consistency: "linearizable" | "stale"): Promise<void> {
    const { reference } = this.#options;
    const since = consistency === "stale" ? 0 : reference.moment;
    let newer: number | undefined;
    for await (const change of client.history(key, { consistency })) {
      const record = change.kind === "put" ? change.record : undefined;
      const versions = reference.versionsOf(key);
      const index = versions.findIndex((version) => inEffect(version).revision === change.revision);
      if (newer === undefined) reference.checkRead(key, record, since);
      const isNext =
        index >= 0 && (newer ?? index + 1) === index + 1 && equalData(versions[index]?.record, record);
      demand(isNext, "a history has no gaps", () => `${key} at revision ${change.revision}`);
      demand(
        reference.isSignedLike(inEffect(versions[index] as Version), change),
        "a change has its time and author",
        () => `${key} at revision ${change.revision}`,
      );
      newer = index;
    }
  }

  async #deleteRange(client: Client, prefix: string, steps?: { readonly stepKeys: number }): Promise<void> {
    const { reference } = this.#options;
    const since = reference.moment;
    await client.deleteRange({ prefix, limit: DELETED_MAX, ...steps });
    // The reference follows the steps, and a count waits for them.
    if (steps !== undefined) await client.count({ prefix });
    for (const key of reference.keys(prefix)) reference.checkRead(key, undefined, since);
  }

  async #useRegister(client: Client, family: string, tag: string): Promise<void> {
    const { name, random, history } = this.#options;
    const key = `${family}r${Math.floor(history.counts.unknownWrites / UNKNOWN_PER_REGISTER_MAX)}`;
    const action = random.pick<Action>([
      { kind: "put", tag },
      { kind: "put", tag },
      { kind: "get" },
      { kind: "get" },
      { kind: "delete" },
    ]);
    const open = history.invoke(name, key, action);
    this.#open.add(open);
    try {
      this.#finish(open, await outcomeOf(client, key, action));
    } catch (thrown) {
      const { code, outcome } = asRefusal(thrown).failure;
      this.#finish(open, outcome === "unknown" ? { kind: "unknown" } : { kind: "not-applied", code });
      throw thrown;
    }
  }

  #finish(open: OpenOperation, outcome: Outcome): void {
    if (this.#open.delete(open)) this.#options.history.finish(open, outcome);
  }
}

async function outcomeOf(client: Client, key: string, action: Action): Promise<Outcome> {
  if (action.kind === "put") return { ...(await client.put(key, action.tag)), kind: "put" };
  if (action.kind === "delete") return { ...(await client.delete(key)), kind: "deleted" };
  const { record, revision } = await client.get(key);
  return { kind: "read", revision, record: record && { ...record, tag: keyText(record.value) } };
}
