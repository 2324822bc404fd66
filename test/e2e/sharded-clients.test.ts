import t from "tap";
import type { Client } from "../../src/client/client.ts";
import type { RangeOptions } from "../../src/client/options.ts";
import type { Watch } from "../../src/client/watches/watch.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { withScope } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const PATIENT = { timeoutMs: 30_000 };
const USERS = Array.from({ length: 300 }, (_, index) => `u/${index}/name`).sort();
const shown = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString();
const refusal = (code: string) => ({ name: "KvdError", failure: { code } });

async function keysOf(client: Client, options: RangeOptions): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of client.scan({ ...PATIENT, ...options })) keys.push(shown(key));
  return keys;
}

async function changesOf(watch: Watch, count: number): Promise<string[]> {
  const changes: string[] = [];
  for await (const event of watch) {
    if (event.kind === "put" && changes.push(`${shown(event.key)}=${shown(event.record.value)}`) === count)
      break;
  }
  return changes;
}

/** Counts up some keys while the prefix moves. Returns the changes in their order. */
async function countDuringMoves(client: Client, groups: number): Promise<string[]> {
  await client.shards.spread("u/", groups, PATIENT);
  let isSettled = false;
  const settled = client.shards.settled(PATIENT).finally(() => {
    isSettled = true;
  });
  const changes: string[] = [];
  while (!isSettled || changes.length < 12) {
    const key = `u/c${changes.length % 12}`;
    changes.push(`${key}=${shown((await client.modify(key, { op: "incr" }, PATIENT)).value)}`);
  }
  await settled;
  return changes;
}

const byKey = (changes: string[]) =>
  changes.toSorted((left, right) => left.replace(/=.*/, "").localeCompare(right.replace(/=.*/, "")));

t.setTimeout(180_000);

// With four nodes, each group is missing at one of them.
await withScope(async (scope) => {
  const cluster = await startCluster(scope, { nodes: 4, hasHttp: true });
  const client = await cluster.client();
  const kvcli = (...args: string[]) =>
    runProgram("kvcli", ["--endpoints", cluster.endpoints().join(), ...args]);
  const { revision: loaded } = await client.putAll(
    ["a", ...USERS, "z"].map((key) => [key, "v"]),
    PATIENT,
  );

  await t.test(
    "watches that began before the moves report each change once, and each key's in order",
    async (t) => {
      const [all, one] = [client.watch({ prefix: "" }), client.watch({ key: "u/c1" })];
      await Promise.all([all.started, one.started]);
      const changes = [...(await countDuringMoves(client, 2)), ...(await countDuringMoves(client, 3))];
      const ofOne = changes.filter((change) => change.startsWith("u/c1="));
      t.same(
        ofOne,
        ofOne.map((_, index) => `u/c1=${index + 1}`),
        "no increment is lost or doubled",
      );
      t.same(byKey(await changesOf(all, changes.length)), byKey(changes));
      t.same(await changesOf(one, ofOne.length), ofOne);
      t.match(one.cursor, /^c752f6331\.\.sg-\w+$/, "one key has one revision");
      const first = client.watch({ prefix: "u/", from: loaded + 1 });
      const head = await changesOf(first, changes.length - 7);
      const tail = await changesOf(client.watch({ prefix: "u/", cursor: `${first.cursor}` }), 7);
      t.same(byKey([...head, ...tail]), byKey(changes), "a cursor goes on where a watch was left");
      t.equal((await client.deleteRange({ prefix: "u/c", ...PATIENT })).count, 12);
    },
  );

  await t.test("ranges are merged in the order of keys", async (t) => {
    t.same(await keysOf(client, { limit: 37 }), ["a", ...USERS, "z"]);
    t.same(
      await keysOf(client, { prefix: "u/2", bytesMax: 900, consistency: "sequential" }),
      USERS.filter((key) => key.startsWith("u/2")),
    );
    t.match(await client.range({ prefix: "u/", limit: 300 }), { more: false, items: { length: 300 } });
    t.equal((await kvcli("count")).stdout, "302\n");
    t.match(JSON.parse((await kvcli("du", "--depth", "1", "-o", "json")).stdout), {
      keys: 302,
      children: { length: 1, 0: { name: "u/", keys: 300 } },
    });
    // The console's poll waits for only a moment, so on a busy machine it may lack the groups at first.
    const report = await until("the console has counted the keys", async () => {
      const seen = (await (await fetch(`${cluster.urls()[0]}/console/cluster`)).json()) as { keys?: number };
      return seen.keys !== undefined && seen;
    });
    t.match(report, { keys: 302, groups: { length: 4 } });
  });

  await t.test("what needs one group is refused across tags, and works within one", async (t) => {
    await t.rejects(
      client.putAll([
        ["u/1/a", ""],
        ["u/2/a", ""],
      ]),
      /'u\/1\/a' and 'u\/2\/a' do not share a tag/,
    );
    await t.rejects(
      client.putAll([
        ["u/1/a", ""],
        ["a", ""],
      ]),
      refusal("cross_shard"),
    );
    await t.rejects(
      client.put("u/1/a", "", { leaseId: (await client.grantLease({ ttlMs: 60_000 })).leaseId }),
      /--ttl/,
    );
    const { revision } = await client.putAll([
      ["u/{t}/a", "1"],
      ["u/{t}/b", "2"],
    ]);
    await t.rejects(client.range({ prefix: "u/", revision }), refusal("cross_shard"));
    await t.rejects(client.count({ prefix: "u/", revision }), refusal("cross_shard"));
    await t.rejects(client.watch({ prefix: "u/", from: revision }).started, refusal("cross_shard"));
    await t.rejects(client.get("u/1/name", { revision: loaded }), refusal("compacted"));
    t.equal((await client.deleteRange({ prefix: "u/{t}", expectedCount: 2 })).count, 2);
    t.same(await keysOf(client, { prefix: "u/{t}", revision }), ["u/{t}/a", "u/{t}/b"]);
    t.match(await client.count({ prefix: "u/{t}", revision }), { count: 2 });
  });

  await t.test("every node serves all keys over HTTP, and kvcli takes its cursor", async (t) => {
    for (const url of cluster.urls()) {
      const json = async (path: string) => (await (await fetch(url + path)).json()) as { cursor: string };
      t.match(await json("/v1/kv?prefix=u/&count_only=true"), { count: 300 });
      const { cursor } = await json("/v1/watch?prefix=u/&wait=1ms");
      t.equal((await fetch(`${url}/v1/kv/u/7/name`, { method: "PUT", body: url })).status, 200);
      t.match(await json(`/v1/watch?prefix=u/&cursor=${cursor}`), {
        events: [{ key: "u/7/name", value: url }],
      });
      t.equal(
        (await kvcli("watch", "--prefix", "u/", "--cursor", cursor, "--once", "-o", "value")).stdout,
        `${url}\n`,
      );
    }
  });

  await t.test("a range is deleted from its start, and the rest is there after a merge", async (t) => {
    await t.rejects(client.deleteRange({ prefix: "u/", expectedCount: 299 }), /holds 300 keys, not 299/);
    t.match(await client.deleteRange({ prefix: "", limit: 101, ...PATIENT }), { count: 101, more: true });
    await client.shards.spread("u/", 0, PATIENT);
    t.same((await client.shards.settled(PATIENT)).prefixes, []);
    t.same(await keysOf(client, {}), [...USERS.slice(100), "z"]);
    t.equal(
      (
        await client.putAll([
          ["u/1/a", ""],
          ["u/2/a", ""],
        ])
      ).count,
      2,
    );
  });
});
