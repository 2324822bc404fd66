import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { type KvdError, openClient } from "../../../src/client/open.ts";
import { CLUSTER_LATEST } from "../../../src/core/base/cluster-version.ts";
import { VALUE_BYTES_MAX } from "../../../src/core/base/limits.ts";
import { CHANGE_KINDS, ChangeDraw } from "../../../src/lab/workload/drawn-change.ts";
import { HotKeys } from "../../../src/lab/workload/hot-keys.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { moduleOf } from "../../framework/processes/checkout.ts";
import {
  byIdempotencyKey,
  byIdentity,
  byRequestId,
  Counter,
  countOf,
  INCR,
  REPEATABLE_MS,
  TIMEOUT_MS,
} from "./repeated-counters.ts";
import { TwoReleases } from "./two-releases.ts";

const SHARDED = "counts/";
/** Two shards' keys, and one that stays in home. */
const PLACES = [`${SHARDED}a/`, `${SHARDED}b/`, "home/"];
/** How long the load runs on each mix of versions. */
const STAGE_MS = 2_000;
const NAMES = ["n1", "n2", "n3"];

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

/** An older member would ignore the guard of a range delete, so it must apply only once the upgrade is finished. */
async function newFormFaults(client: Client, isFinished: boolean): Promise<readonly string[]> {
  const prefix = "home/guarded/";
  const seen = await client.revisions({ prefix });
  await client.put(`${prefix}new`, "");
  const answer = await client.deleteRange({ prefix, seen }).then(
    () => "done",
    (error: KvdError) => `${error.failure.code}: ${error.message}`,
  );
  await client.deleteRange({ prefix });
  return answer.startsWith(isFinished ? "condition_failed" : "done") ? [] : [`a guarded delete: ${answer}`];
}

/**
 * Sends every kind of write that the lab draws, and returns how often each kind succeeded. A write may be refused for
 * what it asks, but the cluster must always answer. Members that execute one differently fail `kvadm check`.
 */
async function writeEveryKind(
  client: Client,
  faults: string[],
  stop: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  const [random, hot] = [new SeededRandom(1), new HotKeys()];
  const draw = new ChangeDraw(random, hot, () => `v${random.below(1000)}`);
  // A compaction would cut a gap into the backup, so it comes at the end.
  const kinds = CHANGE_KINDS.filter((kind) => kind !== "compact");
  const counts = new Map(kinds.map((kind) => [kind, 0]));
  while (!stop.aborted) {
    const kind = random.pick(kinds);
    try {
      const reply = await draw.draw(kind).ask(client, {});
      if ("leaseId" in reply && typeof reply.leaseId === "number" && reply.leaseId > 0)
        hot.granted(reply.leaseId);
      counts.set(kind, (counts.get(kind) ?? 0) + 1);
    } catch (error) {
      if ((error as Partial<KvdError>).failure?.retryable !== false) faults.push(`${kind}: ${error}`);
    }
    await sleep(20);
  }
  return counts;
}

/** Does a step, lets the load run, and checks all answers so far. */
type Stage = (what: string, step: () => Promise<void>) => Promise<void>;

/** Every node goes up and down again, and snapshots travel in both directions. */
async function upAndDown(nodes: TwoReleases, stage: Stage): Promise<void> {
  await stage("n1 upgraded", () => nodes.restart("n1", "new"));
  await stage("n1 leads", () => nodes.lead("n1"));
  await stage("n1 gone back", () => nodes.restart("n1", "old"));
  await stage("n1 upgraded by a snapshot of the old release", () => nodes.restartFarBehind("n1", "new"));
  for (const name of NAMES.slice(1)) await stage(`${name} upgraded`, () => nodes.restart(name, "new"));
  await stage("backed up by the new kvadm, restored by the old one", () => nodes.backUp("new", "old"));
  await stage("n1 gone back by a snapshot of the new release", () => nodes.restartFarBehind("n1", "old"));
  await stage("n2 killed, and gone back", () => nodes.restart("n2", "old", "kill"));
  await stage("n3 gone back", () => nodes.restart("n3", "old"));
  await stage("the old kvadm goes on with that backup", () => nodes.backUp("old", "new"));
}

/**
 * Upgrades an encrypted, sharded cluster from the build in `from` to this one, a node at a time, while clients of both
 * versions repeat their writes. It downgrades once on the way. With `madeBy`, that earlier build has
 * created the cluster, whose upgrade to `from` was never finished. Returns the faults.
 */
export async function upgradeFrom(
  from: string,
  dir: string,
  rate: number,
  madeBy?: string,
): Promise<readonly string[]> {
  const oldLibrary = await moduleOf<typeof import("../../../src/client/open.ts")>(from, "client/open.js");
  const oldTokens = await moduleOf<typeof import("../../../src/system/io/principal-token.ts")>(
    from,
    "system/io/principal-token.js",
  );
  const nodes = await TwoReleases.up(from, dir, madeBy);
  const { cluster, oldVersion } = nodes;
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
    const writing = writeEveryKind(admin, faults, stop.signal);
    const stage: Stage = async (what, step) => {
      await step();
      await sleep(STAGE_MS);
      const total = counters.reduce((sum, { count }) => sum + count, 0);
      for (const counter of counters) await counter.checkRecent();
      await nodes.check();
      console.log(`${what}: ${total} increments so far, each repeated under its id; ${faults.length} faults`);
    };
    await stage("before the upgrade", async () => undefined);
    await upAndDown(nodes, stage);
    for (const name of NAMES) {
      await stage(`${name} upgraded`, () => nodes.restart(name, "new"));
      if (name === NAMES[0]) await stage("shards moved between versions", () => spread(3));
      faults.push(...(await newFormFaults(admin, oldVersion === CLUSTER_LATEST)));
    }
    await stage(
      "history compacted",
      async () => void (await admin.compact((await admin.get("any")).revision)),
    );
    await stage("upgrade finished", () => nodes.finish());
    faults.push(...(await newFormFaults(admin, true)));
    await admin.put(LARGE.key, LARGE.value);
    if (oldVersion === CLUSTER_LATEST)
      await stage("n1 gone back, since the rules are the same", () => nodes.restart("n1", "old"));
    else await stage("the old release is refused", () => nodes.expectRefusal("n1"));
    await stage("shards moved", () => spread(2));
    if (!LARGE.value.equals((await app.get(LARGE.key)).record?.value ?? Buffer.of()))
      faults.push("the old client did not read the large value");
    stop.abort();
    await running;
    for (const [kind, count] of await writing) if (count === 0) faults.push(`no ${kind} has succeeded`);
    for (const { key, count } of counters) {
      const stored = Buffer.from((await admin.get(key)).record?.value ?? []).toString();
      if (stored !== `${count}`) faults.push(`${key} holds ${stored} after ${count} increments`);
    }
    await nodes.check();
    return [...faults, ...(await sharedIdFaults(clients))];
  } finally {
    stop.abort();
    for (const client of clients) client.close();
  }
}
