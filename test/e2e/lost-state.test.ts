import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import type { Client } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { slot } from "../../src/core/base/ids.ts";
import type { Address } from "../../src/core/base/seams.ts";
import type { NodeStatus } from "../../src/core/wire/status-messages.ts";
import type { DevNode } from "../../src/tools/dev/cluster.ts";
import { servingLeader } from "../framework/clusters/leader.ts";
import { NodeCaller } from "../framework/clusters/node-caller.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { until } from "../framework/until.ts";

const WAIT_MS_MAX = 120_000;
const KEYS = 40;

/** Writes until every node has dropped the beginning of its log. */
async function writeUntilCut(client: Client, addresses: readonly Address[]): Promise<void> {
  await until("the logs are cut", async () => {
    for (let index = 0; index < KEYS; index++) await client.put(`key/${index}`, `value ${index}`);
    const all = await Promise.all(addresses.map((address) => client.status(address)));
    return all.every(({ firstKept }) => firstKept > 1);
  });
}

function loseState({ dir }: DevNode): void {
  for (const name of readdirSync(dir)) {
    if (/^(state|snapshot)-/.test(name)) rmSync(join(dir, name), { recursive: true });
  }
}

const essence = ({ applied, revision, keys, digest }: NodeStatus) => ({ applied, revision, keys, digest });

t.test("a node with a lost state starts, and fetches an equal one", { timeout: 300_000 }, async (t) => {
  const startArguments = ["--tail-slots", "20"];
  const cluster = await startCluster(t, { startArguments });
  const client = await cluster.client();
  await writeUntilCut(client, cluster.addresses());
  const leader = await servingLeader(cluster);
  const index = cluster.list().findIndex(({ id }) => id !== leader);
  const [node, address] = [cluster.list()[index], cluster.addresses()[index]];
  if (node === undefined || address === undefined) throw new Error("there is no follower");
  await cluster.kill(node.id);
  loseState(node);
  await client.put("while it was away", "1");
  cluster.start(node.id);
  const statusOf = (at: Address) => client.status(at, { timeoutMs: 2000 }).catch(() => undefined);
  const equal = await until("it has caught up", async () => {
    const [mine, ...others] = await Promise.all([address, ...cluster.addresses()].map(statusOf));
    const isEqual = others.every((other) => other !== undefined && other.applied === mine?.applied);
    return isEqual && mine !== undefined && mine.revision > 0 ? [mine, ...others] : undefined;
  });
  const [mine, ...others] = equal.flatMap((status) => (status === undefined ? [] : [status]));
  if (mine === undefined) throw new Error("it has no status");
  for (const other of others) t.same(essence(mine), essence(other), other.name);
  t.same(mine.alarms, [], "the alarm is over");
  const caller = await NodeCaller.open(address);
  const records = await caller.allRecords(slot(0), WAIT_MS_MAX);
  caller.close();
  t.equal(records.size, KEYS + 1);
  const text = readFileSync(node.log, "utf8");
  t.match(text, /state_lost .*data\.mdb is missing/);
  t.match(text, /the state is lost: this node votes/);
});

t.test(
  "a key is still there after a bit of its name has flipped in a stopped node",
  { timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster(t, { nodes: 1 });
    const client = await cluster.client();
    const patient = { timeoutMs: WAIT_MS_MAX };
    const { id, dir } = present(cluster.list()[0], "there is one node");
    const file = join(dir, "state-1", "data.mdb");
    await client.put("resting/key", "1", patient);
    await until("the key is on disk", async () => readFileSync(file).includes("resting/key"));
    await cluster.stop(id);
    writeFileSync(file, readFileSync(file, "latin1").replaceAll("resting/key", "resting/kex"), "latin1");
    cluster.start(id);
    t.match(await client.get("resting/key", patient), { record: { version: 1 } });
    const taken = client.put("resting/key", "2", { ifAbsent: true, ...patient });
    t.match(await taken.catch((error: unknown) => error), {
      failure: { code: "condition_failed" },
    });
  },
);
