import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { Client } from "../../../src/client/client.ts";
import type { HeldLease } from "../../../src/client/locks/held-lease.ts";
import { Operator } from "../../../src/client/operator.ts";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import { keyTagOf } from "../../../src/core/kv/access/certified.ts";
import { readKeyFile } from "../../../src/system/io/key-file.ts";
import { verifierOf } from "../../../src/system/io/principal-token.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { override, restoreOverrides } from "../../framework/override.ts";
import { keyProbes } from "./key-probes.ts";
import { killedAfter, succeed as succeedOn, testOverlap } from "./overlap-table.ts";

const cluster = await startCluster(t, { isEncrypted: true });
const { client, clusterKeys, members, isConnected } = await keyProbes(cluster);
const kvadm = cluster.kvadmLine;
const ROTATE = "cluster rotate-key";
t.afterEach(restoreOverrides);

const hasOneClusterKey = () => new Set(clusterKeys().flat()).size === 1;
const hasToken = (id: string) => async () =>
  (await client.principals()).principals.find((one) => one.id === id)?.keyTag ===
  keyTagOf(verifierOf(readKeyFile(join(cluster.dir, `${id}.key`))));
const ADD = "member add n4 127.0.0.1:1 --out @/n4.node --if-missing";
const REMOVE = "member remove n4";
const CREATE = "key create --id app --role read-only --out @/app.key --if-missing";
const succeed = (line: string) => succeedOn(cluster, line);

await succeed(CREATE);
testOverlap(t, cluster, isConnected, [{ line: ROTATE, isDone: hasOneClusterKey }]);

t.test("the lock of a crashed command expires, and no lock leaves a trace", async (t) => {
  const { revision } = await client.put("probe", "1");
  await killedAfter(cluster, ROTATE, 1);
  t.match(await kvadm(ROTATE), {
    status: 0,
    stderr: /waiting: another kvadm command is changing the cluster key/,
  });
  t.match(await kvadm(ROTATE), { status: 0, stderr: /^$/ });
  t.same((await client.leases()).leases, []);
  t.equal((await client.get("probe")).revision, revision);
});

t.test("a command whose lock has expired takes no further step", async (t) => {
  const holdLease = Client.prototype.holdLease;
  t.capture(Client.prototype, "holdLease", async function (this: Client, id: number): Promise<HeldLease> {
    const lease = await holdLease.call(this, id);
    lease.lose("has expired");
    await client.revokeLease(id);
    return lease;
  });
  const state = async () => [clusterKeys(), await members(), await hasToken("app")()];
  const earlier = await state();
  for (const line of [ROTATE, "member rotate-key n2", "key rotate app --out @/app.key", ADD])
    t.match(await kvadm(line), { status: 1, stderr: /its lock expired/ }, line);
  t.same(await state(), earlier);
});

t.test("overlapping updates of one principal all take effect", async (t) => {
  await succeed("key update app --role read-write --prefix a/");
  await Promise.all(["--role read-only", "--prefix b/"].map((change) => succeed(`key update app ${change}`)));
  t.match(await kvadm("key ls"), { stdout: /^app +read-only +b\//m });
});

t.test("a second key directory is refused", async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  t.match(await cluster.kvadmLine("cluster secure --out @/one"), { status: 0 });
  t.match(await cluster.kvadmLine("cluster secure --out @/two"), { status: 2, stderr: /files from one run/ });
  t.match(await cluster.kvadmLine("cluster secure --out @/two --yes"), {
    status: 1,
    stderr: /delete the file awaits-keys/,
  });
});

t.test("a rotation whose lock expires during an outage starts again", async (t) => {
  const { holdLease } = Client.prototype;
  const holding = t.capture(Client.prototype, "holdLease", async function (this: Client, id: number) {
    holding.restore();
    const lease = await holdLease.call(this, id);
    lease.lose("has expired");
    await client.revokeLease(id);
    return lease;
  });
  t.match(await kvadm(ROTATE), { status: 0 });
  t.ok(hasOneClusterKey());
});

t.test("a command that changes nothing needs no permission for the lock", async (t) => {
  await succeed("key create --id reader --role backup --out @/reader.key");
  const line = `member add n1 ${cluster.endpoints()[0]} --if-missing --wait --key-file @/reader.key`;
  t.match(await kvadm(line), { status: 0 });
});

t.test("a command runs without the lock if the cluster has no space for it", async (t) => {
  t.capture(Client.prototype, "grantLease", () =>
    Promise.reject(new KvdError(failure("no_space", "not_applied", "full"))),
  );
  t.match(await kvadm(ROTATE), { status: 0 });
});

t.test("a rotation stops before it cuts off a member that was added meanwhile", async (t) => {
  const [[old] = []] = clusterKeys();
  let added: Promise<unknown> | undefined;
  override(Operator.prototype, "changeKeys", (changeKeys) => async (...args) => {
    added ??= kvadm(ADD);
    await added;
    return changeKeys(...args);
  });
  t.match(await kvadm(ROTATE), { status: 1, stderr: /n4: it was added meanwhile/ });
  t.same(
    clusterKeys().map(([active]) => active),
    [old, old, old],
  );
  await kvadm(REMOVE);
});

t.test("a member with another cluster key rejoins once it has the keys of a working member", async (t) => {
  const path = (name: string) => join(cluster.dir, name, "keys");
  const LIST = /^cluster_keys:\n(?: +- .*\n)+/m;
  async function restartWith(list: string): Promise<void> {
    await cluster.stop("n3");
    writeFileSync(path("n3"), readFileSync(path("n3"), "utf8").replace(LIST, list));
    cluster.start("n3");
    await cluster.waitForAnswer("n3");
  }
  await restartWith(`cluster_keys:\n  - ${"ab".repeat(32)}\n`);
  t.notSame(clusterKeys()[2], clusterKeys()[0]);
  await restartWith(LIST.exec(readFileSync(path("n1"), "utf8"))?.[0] ?? "");
  t.match(await kvadm(ROTATE), { status: 0 });
  t.ok(hasOneClusterKey() && (await isConnected()));
});

t.test("the leader's mistyped address can be corrected through any member", async (t) => {
  await succeed("failover --to n1");
  await succeed("member update n1 127.0.0.1:1");
  const [leader, follower] = cluster.endpoints();
  t.match(await kvadm(`member update n1 ${leader} -E ${follower}`), { status: 0 });
});

t.test("a replacement of a former member succeeds again", async (t) => {
  t.match(await kvadm("member replace n4 n3"), { status: 0, stdout: /n4 is no longer a member/ });
});
