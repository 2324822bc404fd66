// The commands that create keys and members, for the overlap table of command-lock.long.test.ts.
import { rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { keyTagOf } from "../../../src/core/kv/access/certified.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { readKeyFile } from "../../../src/system/io/key-file.ts";
import { verifierOf } from "../../../src/system/io/principal-token.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { keyProbes } from "./key-probes.ts";
import { succeed as succeedOn, testOverlap } from "./overlap-table.ts";

const cluster = await startCluster(t, { isEncrypted: true });
const { client, members, hasNodeFile, isConnected } = await keyProbes(cluster);
/** A cluster whose members are replaced, an unencrypted one, and one whose etcd API stands in for etcd. */
const [renewed, plain, source] = await Promise.all([
  startCluster(t, { isEncrypted: true }),
  startCluster(t, { nodes: 1 }),
  startCluster(t, { nodes: 1, hasEtcdApi: true }),
]);
const [plainClient, sourceClient] = await Promise.all([plain.client(), source.client()]);
await sourceClient.putAll([
  ["a", "1"],
  ["b", "2"],
]);

const hasToken = (id: string) => async () =>
  (await client.principals()).principals.find((one) => one.id === id)?.keyTag ===
  keyTagOf(verifierOf(readKeyFile(join(cluster.dir, `${id}.key`))));
const ADD = "member add n4 127.0.0.1:1 --out @/n4.node --if-missing";
const REMOVE = "member remove n4";
const CREATE = "key create --id app --role read-only --out @/app.key --if-missing";
const succeed = (line: string) => succeedOn(cluster, line);
const remove = () => succeed(REMOVE);

async function revoke(): Promise<void> {
  await succeed("key revoke app");
  rmSync(join(cluster.dir, "app.key"));
}

testOverlap(t, cluster, isConnected, [
  { line: "member rotate-key n2" },
  { line: CREATE, after: revoke, isDone: hasToken("app") },
  { line: "key rotate app --out @/app.key", before: () => succeed(CREATE), isDone: hasToken("app") },
  { line: "cert renew" },
  { line: ADD, after: remove, isDone: hasNodeFile },
  {
    line: REMOVE,
    before: () => succeed(ADD),
    ifDone: [2],
    isDone: async () => (await members()).length === 3,
  },
]);

testOverlap(t, plain, async () => (await plain.kvadmLine("is-ready")).status === 0, [
  {
    line: "cluster secure --out @/prod --if-missing --yes",
    after: async () => rmSync(join(plain.dir, "prod"), { recursive: true }),
    async isDone() {
      const tag = keyTagOf(verifierOf(readKeyFile(join(plain.dir, "prod/admin.key"))));
      return (await plainClient.principals()).principals.some(({ keyTag }) => keyTag === tag);
    },
  },
  {
    line: `import-etcd ${source.etcdUrls()[0]}`,
    ifDone: [1, 5],
    after: async () => void (await plainClient.deleteRange({ prefix: "" })),
    isDone: async () =>
      (await plainClient.range({ prefix: "" })).items.map(({ key }) => keyText(key)).join() === "a,b",
  },
]);

let newest = 3;
testOverlap(t, renewed, async () => (await renewed.kvcli("set", "probe", "1")).status === 0, [
  {
    line: () => `member replace n${newest - 1} n${newest} --wait`,
    before: () => renewed.join(`n${++newest}`),
    after: () => renewed.stop(`n${newest - 1}`),
    isDone: async () => (await renewed.kvadmLine("member ls")).stdout.match(/voter/g)?.length === 3,
  },
]);
