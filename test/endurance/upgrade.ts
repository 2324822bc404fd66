import { randomBytes, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { moduleOf } from "../../bench/systems/checkout.ts";
import type { Client } from "../../src/client/client.ts";
import { type KvdError, openClient, parseRequestId } from "../../src/client/open.ts";
import {
  CLUSTER_0_2,
  CLUSTER_0_3,
  CLUSTER_0_4,
  CLUSTER_LATEST,
  CLUSTER_VERSIONS,
  type ClusterVersion,
  releaseOf,
} from "../../src/core/base/cluster-version.ts";
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../../src/core/base/limits.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { faultOfCheck } from "./replicas.ts";

const SHARDED = "counts/";
/** Two shards' keys, and one that stays in home. */
const PLACES = [`${SHARDED}a/`, `${SHARDED}b/`, "home/"];
const INCR = { op: "incr", argument: 1 } as const;
const TIMEOUT_MS = 60_000;
const REPEATABLE_MS = 10 * 60_000;
/** How long the load runs on each mix of versions. */
const STAGE_MS = 2_000;

/** Sends one increment under its id, and returns the count that it gave. */
type Repeat = () => Promise<string>;
/** Begins an increment of this key. */
type Way = (key: string) => Promise<Repeat>;

/** Increments one key again and again. The n-th increment must answer n, whenever it is repeated. */
class Counter {
  readonly key: string;
  readonly #way: Way;
  readonly #repeats: Repeat[] = [];
  readonly #faults: string[];

  constructor(key: string, way: Way, faults: string[]) {
    this.key = key;
    this.#way = way;
    this.#faults = faults;
  }

  get count(): number {
    return this.#repeats.length;
  }

  async run(pauseMs: number, stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await this.check(this.#repeats.push(await this.#way(this.key)));
      await sleep(pauseMs);
    }
  }

  async check(count: number): Promise<void> {
    const endMs = performance.now() + TIMEOUT_MS;
    let answer: string | undefined;
    while (answer === undefined)
      answer = await this.#repeats[count - 1]?.().catch(async (error: unknown) => {
        if ((error as Partial<KvdError>).failure?.retryable === false || performance.now() > endMs)
          return `${error}`;
        await sleep(100);
        return undefined;
      });
    if (answer !== `${count}`) this.#faults.push(`increment ${count} of ${this.key} answered ${answer}`);
  }

  /** Repeats every increment so far. */
  async checkAll(): Promise<void> {
    await Promise.all(this.#repeats.map((_, index) => this.check(index + 1)));
  }
}

/** The caller gives up on a call that is under way, and repeats it with the error's request id. */
function byRequestId(client: Client): Way {
  return async (key) => {
    for (;;) {
      const aborting = new AbortController();
      const first = client.modify(key, INCR, { signal: aborting.signal });
      aborting.abort();
      const { requestId: text = "" } = (await first.catch((error: unknown) => error)) as KvdError;
      const requestId = parseRequestId(text);
      if (requestId !== undefined) return async () => countOf(await client.modify(key, INCR, { requestId }));
      // Nothing was sent, for lack of a link. This write waits for one.
      await client.put(`${key}-linked`, "").catch(() => undefined);
    }
  };
}

function byIdentity(client: Client): Way {
  return async (key) => {
    const identity = { client: randomBytes(16), sequence: 1, repeatableMs: REPEATABLE_MS };
    return async () => countOf(await client.modify(key, INCR, { identity }));
  };
}

/** Each attempt goes to the next node. */
function byIdempotencyKey(urls: readonly string[], token: string): Way {
  let attempts = 0;
  return async (key) => {
    const headers = { Authorization: `Bearer ${token}`, "Idempotency-Key": randomUUID() };
    return async () => {
      const url = `${urls[attempts++ % urls.length]}/kv/rmw?key=${key}&op=incr`;
      const response = await fetch(url, { method: "POST", headers });
      const text = await response.text();
      if (response.status >= 500) throw new Error(text);
      return response.ok ? (JSON.parse(text) as { new: string }).new : text;
    };
  };
}

function countOf({ value }: Awaited<ReturnType<Client["modify"]>>): string {
  return Buffer.from(value ?? []).toString();
}

/** After the upgrade, two principals that use one id have two requests. */
async function sharedIdFaults(clients: readonly Client[]): Promise<readonly string[]> {
  const faults: string[] = [];
  for (const place of PLACES) {
    const identity = { client: randomBytes(16), sequence: 1, repeatableMs: REPEATABLE_MS };
    const counts: string[] = [];
    for (const client of clients)
      counts.push(countOf(await client.modify(`${place}shared`, INCR, { identity })));
    if (counts.join() !== "1,2") faults.push(`two principals with one id counted ${counts} in ${place}`);
  }
  return faults;
}

const LARGE = { key: `${SHARDED}a/large`, value: randomBytes(VALUE_BYTES_MAX) };

/** What is new in a release must be refused while a member is older, and must work afterwards. */
async function newFormFaults(client: Client, oldest: ClusterVersion): Promise<readonly string[]> {
  const range = { prefix: "home/" };
  const forms: readonly (readonly [string, ClusterVersion, () => Promise<unknown>])[] = [
    ["a large value", CLUSTER_0_3, () => client.put(LARGE.key, LARGE.value)],
    ["a range compare", CLUSTER_0_3, () => client.txn({ if: [{ range, exists: true }] })],
    ["a nested range", CLUSTER_0_3, () => client.txn({ do: [{ txn: { do: [{ range }] } }] })],
    ["an advance", CLUSTER_0_3, () => client.advanceRevision(100_000)],
    ["a floor", CLUSTER_0_3, () => client.raiseFloor(1)],
    ["a long key", CLUSTER_0_4, () => client.put("home/".padEnd(KEY_BYTES_MAX, "k"), "")],
    ["a long key in a shard", CLUSTER_0_4, () => client.put(`${SHARDED}a/`.padEnd(KEY_BYTES_MAX, "k"), "")],
  ];
  const faults: string[] = [];
  for (const [name, needed, form] of forms) {
    const answer = await form().then(
      () => "done",
      (error: KvdError) => `${error.failure.code}: ${error.message}`,
    );
    if (!(oldest >= needed ? /^done/ : /^(bad_request|too_large)/).test(answer))
      faults.push(`${name}: ${answer}`);
  }
  return faults;
}

/**
 * Upgrades an encrypted, sharded cluster from the build in `from` to this one, a node at a time, while clients of both
 * versions repeat their writes. Returns the faults.
 */
export async function upgradeFrom(from: string, dir: string, rate: number): Promise<readonly string[]> {
  const oldDev = await moduleOf<typeof import("../../src/tools/dev/cluster.ts")>(
    from,
    "tools/dev/cluster.js",
  );
  const oldLibrary = await moduleOf<typeof import("../../src/client/open.ts")>(from, "client/open.js");
  const oldTokens = await moduleOf<typeof import("../../src/system/io/principal-token.ts")>(
    from,
    "system/io/principal-token.js",
  );
  const release: unknown = JSON.parse(readFileSync(join(from, "package.json"), "utf8")).version;
  const oldVersion = CLUSTER_VERSIONS.find((version) => releaseOf(version) === release) ?? CLUSTER_0_2;
  await oldDev.DevCluster.up({ dir, nodes: 3, isEncrypted: true });
  const cluster = DevCluster.open({ dir });
  const token = oldTokens.newToken("app");
  const key = oldTokens.formatToken(token);
  const timing = { timeoutMs: TIMEOUT_MS, repeatableMs: REPEATABLE_MS };
  const admin = await openClient({ ...cluster.access, ...timing });
  const clients = [admin];
  const stop = new AbortController();
  try {
    await admin.createPrincipal("app", { role: "read-write", verifier: oldTokens.verifierOf(token) });
    const app = await oldLibrary.openClient({ endpoints: cluster.addresses(), key, ...timing });
    clients.push(app);
    const spread = async (groups: number): Promise<void> => {
      await admin.shards.spread(SHARDED, groups);
      await admin.shards.settled({ signal: AbortSignal.timeout(5 * TIMEOUT_MS) });
    };
    await spread(2);
    const faults: string[] = [];
    const ways = [
      ...clients.map(byRequestId),
      ...clients.map(byIdentity),
      byIdempotencyKey(cluster.urls(), key),
    ];
    const counters = PLACES.flatMap((place) =>
      ways.map((way, at) => new Counter(`${place}${at}`, way, faults)),
    );
    const running = Promise.all(
      counters.map((one) => one.run((1_000 * counters.length) / rate, stop.signal)),
    );
    const stage = async (what: string, step: () => Promise<void>): Promise<void> => {
      await step();
      await sleep(STAGE_MS);
      const total = counters.reduce((sum, { count }) => sum + count, 0);
      for (const counter of counters) await counter.checkAll();
      console.log(`${what}: ${total} increments so far, each repeated under its id; ${faults.length} faults`);
    };
    await stage("before the upgrade", async () => undefined);
    for (const [index, { id }] of cluster.list().entries()) {
      await stage(`${id} upgraded`, () => cluster.restart(id));
      if (index === 0) await stage("shards moved between versions", () => spread(3));
      faults.push(
        ...(await newFormFaults(admin, index === cluster.list().length - 1 ? CLUSTER_LATEST : oldVersion)),
      );
      const difference = await faultOfCheck(cluster);
      if (difference !== undefined) faults.push(`after ${id}: ${difference}`);
    }
    await stage("shards moved", () => spread(2));
    if (!LARGE.value.equals((await app.get(LARGE.key)).record?.value ?? Buffer.of()))
      faults.push("the old client did not read the large value");
    stop.abort();
    await running;
    for (const { key, count } of counters) {
      const stored = Buffer.from((await admin.get(key)).record?.value ?? []).toString();
      if (stored !== `${count}`) faults.push(`${key} holds ${stored} after ${count} increments`);
    }
    const difference = await faultOfCheck(cluster);
    return [...faults, ...(await sharedIdFaults(clients)), ...(difference === undefined ? [] : [difference])];
  } finally {
    stop.abort();
    for (const client of clients) client.close();
  }
}
