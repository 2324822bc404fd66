import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Client } from "../../../src/client/client.ts";
import { encode } from "../../../src/system/etcd-protocol/codec.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { boltSnapshot, type NewRow, newRow } from "../../../src/tools/migration/bolt/bolt-writer.ts";
import { revisionKey } from "../../../src/tools/migration/snapshot/buckets.ts";
import { startCluster } from "../../framework/clusters/test-cluster.ts";
import { withDirectory } from "../../framework/clusters/with-cluster.ts";
import { replay, valuesOf } from "../../framework/etcd/recorded-kubernetes.ts";
import { FLAG, runCheck, whole } from "../../framework/long-check.ts";
import { memoryOf } from "../../framework/processes/process-usage.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { withScope } from "../../framework/scope.ts";

const USAGE = `npm run check -- undo [--keys 1000000] [--kube]

Times kvcli du, diff and restore on one node with many keys, and fails unless all keys come back.
With --kube it times kvcli kube, with a tenth as many objects, and with a file that has 2 KiB for each key.`;
const BATCH_KEYS = 1_000;
const WRITERS = 100;
/** A prime. */
const STRIDE = 618_041;
const FILE_MIB_MAX = 500;
const PATIENT = { timeoutMs: 600_000 };

function keyOf(number: number): string {
  return `app/${`${number}`.padStart(12, "0")}`;
}

async function fill(client: Client, keys: number): Promise<number> {
  let revision = 0;
  for (let first = 0; first < keys; first += BATCH_KEYS) {
    const numbers = Array.from({ length: Math.min(BATCH_KEYS, keys - first) }, (_, index) => first + index);
    const entries = numbers.map((number) => [keyOf(number), `${number}`.padEnd(100, ".")] as const);
    ({ revision } = await client.putAll(entries, PATIENT));
  }
  await client.compact(revision);
  return revision;
}

/** Changes one key in a hundred, in an order that is far from that of the keys. */
async function scatter(client: Client, keys: number): Promise<void> {
  for (let first = 0; first < keys / 100; first += WRITERS) {
    const numbers = Array.from({ length: WRITERS }, (_, index) => ((first + index) * STRIDE) % keys);
    await Promise.all(numbers.map((number) => client.put(keyOf(number), "changed", PATIENT)));
  }
}

async function digestOf(client: Client): Promise<string> {
  const hash = createHash("sha256");
  for await (const { items } of client.pages({ limit: 10_000, ...PATIENT }))
    for (const { key, record } of items) hash.update(key).update(record.value);
  return hash.digest("hex");
}

/** The memory of a process without the files that it has mapped; 0 once it has ended. */
function memoryMib(pid: number | undefined): number {
  try {
    return memoryOf(pid).anonymousMiB;
  } catch {
    return 0;
  }
}

/** Runs kvcli, and prints how long it took and the most memory that it and the node had. */
async function measure(cluster: DevCluster, title: string, line: string): Promise<number> {
  const startMs = performance.now();
  const argv = [join(REPOSITORY, "bin/kvcli"), ...line.split(" "), "-E", cluster.endpoints().join(",")];
  const child = spawn(process.execPath, [...argv, "--timeout", "60s"], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const pids = [child.pid, ...cluster.pids()];
  let peaks = pids.map(memoryMib);
  const timer = setInterval(() => {
    peaks = peaks.map((mib, index) => Math.max(mib, memoryMib(pids[index])));
  }, 100);
  const [status] = await once(child, "exit");
  clearInterval(timer);
  if (status !== 0) throw new Error(`kvcli ${line} ended with status ${status}`);
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const [client, node] = peaks.map(Math.round);
  console.log(`${title}: ${seconds} s, ${client} MiB in kvcli, ${node} MiB in the node`);
  return client ?? 0;
}

/** A small namespace is deleted, and then a large one of recorded ConfigMaps, Secrets and Deployments. */
async function checkObjects(cluster: DevCluster, client: Client, keys: number): Promise<void> {
  const paths = ["configmaps/shop/settings", "secrets/shop/database", "deployments/shop/web"];
  const kinds = paths.map(
    (path) => [`/registry/${path.replace("shop", "mall")}`, valuesOf(path)[0]!] as const,
  );
  await client.put("/registry/namespaces/mall", valuesOf("namespaces/shop")[0]!);
  for (let first = 0; first < keys / 10; first += BATCH_KEYS) {
    const [prefix, value] = kinds[first % kinds.length]!;
    await client.putAll(
      Array.from({ length: BATCH_KEYS }, (_, index) => [prefix + (first + index), value]),
      PATIENT,
    );
  }
  await replay(client);
  await measure(cluster, "the changes of the small namespace", "kube changes -n shop");
  await measure(cluster, "all changes", "kube changes");
  await measure(cluster, "the restore of the small namespace", "kube restore ns/shop --yes");
  const digest = await digestOf(client);
  await withDirectory(async (backup) => {
    execFileSync(join(REPOSITORY, "bin/kvadm"), [
      "backup",
      "run",
      "--to",
      backup,
      "-E",
      cluster.endpoints().join(),
    ]);
    // The Deployment would come back with another generation.
    for (const path of ["namespaces/shop", ...paths.slice(0, 2)]) await client.delete(`/registry/${path}`);
    await measure(cluster, "the same from a backup", `kube restore ns/shop --from ${backup} --yes`);
  });
  await client.delete("/registry/namespaces/mall");
  for (const [prefix] of kinds) await client.deleteRange({ prefix, ...PATIENT });
  await measure(cluster, "the restore of the large one", "kube restore ns/mall --yes");
  if ((await digestOf(client)) !== digest) throw new Error("the restored objects differ");
  console.log(`all ${keys / 10} objects are back`);
}

/** A snapshot of etcd with many small objects, which is the most work for its index. */
async function checkFile(cluster: DevCluster, directory: string, keys: number): Promise<void> {
  const file = join(directory, "etcd.db");
  const small = Buffer.from(
    JSON.stringify({ apiVersion: "v1", metadata: { uid: "1" }, data: "x".repeat(1_800) }),
  );
  function* rows(): Generator<NewRow> {
    for (let revision = 1; revision <= keys; revision++) {
      const path =
        revision === 1 ? "namespaces/shop" : `configmaps/n${(revision * STRIDE) % 1_000}/${revision}`;
      const value = revision === 1 ? valuesOf(path)[0]! : small;
      const record = {
        key: Buffer.from(`/registry/${path}`),
        value,
        createRevision: revision,
        modRevision: revision,
        version: 1,
      };
      yield newRow(revisionKey(revision), encode("KeyValue", record));
    }
  }
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for await (const { blob } of boltSnapshot({ key: { [Symbol.iterator]: rows } })) yield blob;
  }
  await writeFile(file, pieces());
  const title = `the manifests of a namespace in a file of ${Math.round(statSync(file).size / 2 ** 20)} MiB`;
  const mib = await measure(cluster, title, `kube restore ns/shop --from ${file} --manifests`);
  if (mib > FILE_MIB_MAX) throw new Error(`kvcli took more than ${FILE_MIB_MAX} MiB`);
}

async function checkKeys(cluster: DevCluster, client: Client, keys: number): Promise<void> {
  const revision = await fill(client, keys);
  const digest = await digestOf(client);
  await measure(cluster, "du", "du");
  await scatter(client, keys);
  await measure(cluster, "a diff after 1 % of the keys have changed", `diff app/ --from ${revision}`);
  await client.deleteRange({ prefix: "app/", ...PATIENT });
  await measure(cluster, "a diff after a delete of all", `diff app/ --from ${revision} --summary`);
  await measure(cluster, "their restore", `restore --prefix app/ --rev ${revision} --yes`);
  if ((await digestOf(client)) !== digest) throw new Error("the restored keys differ");
  console.log(`all ${keys} keys are back`);
}

await runCheck({ usage: USAGE, options: { keys: whole(1_000_000), kube: FLAG } }, async ({ keys, kube }) => {
  await withScope(async (scope) => {
    const cluster = await startCluster(scope, { nodes: 1 });
    const client = await cluster.client();
    if (!kube) return checkKeys(cluster, client, keys);
    await withDirectory((directory) => checkFile(cluster, directory, keys));
    await checkObjects(cluster, client, keys);
  });
  return [];
});
