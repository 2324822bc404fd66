import t from "tap";
import { type GroupId, nodeId } from "../../../src/core/base/ids.ts";
import { textBytes } from "../../../src/core/kv/key-text.ts";
import { ALL_HOME } from "../../../src/core/kv/shards/map.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { until } from "../../framework/until.ts";
import { succeed, testOverlap } from "./overlap-table.ts";

const cluster = await startCluster(t, { isEncrypted: true });
const client = await cluster.client({ timeoutMs: 60_000 });
await client.put("s/1", "kept");
const NO_SUCH_THING = [2];
const map = async () => (await client.shards.view()).map;
const isKept = async () => (await client.get("s/1")).record !== undefined;
const isGone = async () =>
  (await map()).groups.every(({ id, isRetired }) => id !== group || isRetired) && (await isKept());
const merge = () => succeed(cluster, "shard merge s/");
let group = 1 as GroupId;

async function create(): Promise<void> {
  await succeed(cluster, "shard create s/ --groups 1 --if-missing");
  group = (await map()).prefixes[0]?.owners[0] ?? group;
}

/** Three nodes keep the root group's quorum only if the lost group is smaller than those that kvadm makes. */
async function lose(prefix: string | undefined, members: readonly number[]): Promise<void> {
  group = (await map()).nextGroup as GroupId;
  await client.shards.change(() => [{ kind: "add-group", members: members.map(nodeId), isPinned: true }]);
  if (prefix !== undefined) await assign(prefix);
  await client.shards.settled();
  await client.get("s/1");
  await cluster.stop("n3");
}

function assign(prefix: string) {
  const targets = ALL_HOME.map(() => group);
  return client.shards.change(() => [{ kind: "assign", prefix: textBytes(prefix), targets }]);
}

async function restart(): Promise<void> {
  await cluster.restart("n3");
  await until("all are healthy", async () => (await cluster.kvadm("health")).status === 0);
}

testOverlap(t, cluster, async () => (await client.put("probe", "1")).revision > 0, [
  { line: "shard create s/ --groups 1", after: merge, isDone: isKept },
  { line: "shard rebalance s/ --groups 2", before: create, after: merge, isDone: isKept },
  { line: "shard move s/ home --shards 0-99", before: create, after: merge, isDone: isKept },
  {
    line: "shard merge s/",
    before: create,
    ifDone: NO_SUCH_THING,
    isDone: async () => (await map()).prefixes.length === 0 && (await isKept()),
  },
  ...[() => `group remove ${group}`, () => `group members ${group} n1 n2 n3`].map((line) => ({
    line,
    before: create,
    after: () => cluster.kvadmLine("shard merge s/"),
    ifDone: NO_SUCH_THING,
    isDone: isGone,
  })),
  {
    line: () => `group recover ${group} --yes`,
    before: () => lose("s/", [2, 3]),
    after: () => restart().then(merge),
    ifDone: NO_SUCH_THING,
    isDone: isKept,
  },
  {
    line: () => `group abandon ${group} --yes`,
    before: () => lose("lost/", [3]),
    after: () => restart().then(() => succeed(cluster, "shard merge lost/")),
    ifDone: NO_SUCH_THING,
    isDone: async () => (await client.put("lost/1", "new")).revision > 0,
  },
  {
    line: "shard cancel --yes",
    before: () => lose(undefined, [3]).then(() => assign("s/")),
    after: restart,
    isDone: async () => (await map()).move === undefined && (await isKept()),
  },
  {
    line: "group add n1 n2 n3 --if-missing",
    isDone: async () => (await map()).groups.filter((one) => one.isPinned && !one.isRetired).length === 1,
  },
]);

t.test("a change of a group's members fails if another is already moving its shards elsewhere", async (t) => {
  await lose("s/", [2, 3]);
  const [retired, nodes] = [group, [1, 2, 3].map(nodeId)];
  await client.shards.change(({ map }) => [
    { kind: "add-group", members: nodes, isPinned: true },
    { kind: "add-group", members: nodes.slice(0, 2), isPinned: true },
    { kind: "assign", prefix: textBytes("s/"), targets: ALL_HOME.map(() => (map.nextGroup + 1) as GroupId) },
    { kind: "retire-group", id: retired },
  ]);
  t.match(await cluster.kvadmLine(`group members ${retired} n1 n2 n3`), {
    status: 2,
    stderr: /being removed/,
  });
});
