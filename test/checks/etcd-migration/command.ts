import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, statSync } from "node:fs";
import { join } from "node:path";
import { EtcdSource } from "../../../src/tools/migration/import/source.ts";
import {
  CannotRunError,
  type Faults,
  inScratchDirectory,
  runCheck,
  whole,
} from "../../framework/long-check.ts";
import { onlyChildOf } from "../../framework/processes/only-child.ts";
import { memoryOf } from "../../framework/processes/process-usage.ts";
import { type CommandLine, isInstalled, outputOf, startChild } from "../../framework/processes/processes.ts";
import { MigratingStore } from "./migrating-store.ts";
import { randomTrip } from "./random-trip.ts";
import { rightsTrip } from "./rights-trip.ts";

const USAGE = `npm run check -- etcd-move [--trips 10] [--sites 12] [--seed 1] [--mebibytes 2048] [--value-bytes 4096]

Migrates a store from the etcd on the PATH to kvd and back, with random changes in between, and compares its
keys, leases, users and history after each step. It does the same with random sites, which have users, roles,
certificates, passwords and leases: each identity must get the same yes or no for each kind of call, and a
watch from each revision the same events. That needs openssl. Then it migrates a large store, and measures the
memory of kvadm and of the gateway. That needs Linux, and a disk with eight times the store's size.`;

const MIB = 2 ** 20;
const MEMORY_MIB_MAX = 500;
const CHANGES = 200;
const SAMPLE_MS = 50;

const options = {
  trips: whole(10, 0),
  sites: whole(12, 0),
  seed: whole(1),
  mebibytes: whole(2048, 0),
  "value-bytes": whole(4096),
};
await runCheck(
  { usage: USAGE, options },
  async ({ trips, sites, seed, mebibytes, "value-bytes": valueBytes }) => {
    if (!isInstalled("etcd") || !isInstalled("etcdctl") || !isInstalled("openssl"))
      throw new CannotRunError("skipped: it needs etcd, etcdctl and openssl");
    const [version = ""] = /3\.\d+\.\d+/.exec(await outputOf(["etcd", "--version"])) ?? [];
    console.log(`etcd ${version}`);
    return inScratchDirectory({ name: "etcd-move" }, async (directory) => {
      for (let site = 0; site < sites; site++) {
        const faults = await rightsTrip(mkdtempSync(join(directory, "site-")), seed + site, version);
        if (faults.length > 0) return faults;
      }
      const store = await MigratingStore.up(directory);
      for (const signal of ["SIGINT", "SIGTERM"])
        process.on(signal, () => store.down().then(() => process.exit(1)));
      try {
        for (let trip = 0; trip < trips; trip++) {
          await randomTrip(store, seed + trip, CHANGES);
          console.log(`seed ${seed + trip}: equal after both migrations`);
        }
        if (mebibytes === 0) return [];
        await fill(store, (mebibytes * MIB) / valueBytes, valueBytes);
        return await largeTrip(store);
      } finally {
        await store.down();
      }
    });
  },
);

/** The keys are random, so their order differs from that of the revisions. */
async function fill({ client }: MigratingStore, keys: number, valueBytes: number): Promise<void> {
  const length = Math.min(128, Math.ceil(MIB / 2 / valueBytes));
  const put = () => ({
    requestPut: { key: Buffer.from(randomBytes(16).toString("hex")), value: randomBytes(valueBytes) },
  });
  for (let done = 0; done < keys; done += length)
    await client.call("KV.Txn", { success: Array.from({ length }, put) });
}

async function largeTrip(store: MigratingStore): Promise<Faults> {
  const faults: string[] = [];
  const measure = async (what: string, pid: number | undefined, work: Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    const mebibytes = await peakMebibytes(pid, work);
    console.log(
      `${what}: ${Math.round((performance.now() - startMs) / 1000)} s, at most ${mebibytes} MiB resident`,
    );
    if (mebibytes === 0 || mebibytes > MEMORY_MIB_MAX) faults.push(`${what} had ${mebibytes} MiB`);
  };
  const before = await digestOf(store.etcd.urls);
  console.log(`etcd has ${before}`);
  await store.toKvd("member", (line: CommandLine) => {
    const child = startChild(line, { stdio: "inherit" });
    return measure("kvadm snapshot restore", child.pid, once(child, "exit"));
  });
  await measure(
    "the gateway during etcdctl snapshot save",
    onlyChildOf(store.kvd.pids()[0]),
    store.save(store.kvd.etcdUrls()),
  );
  await store.toEtcd();
  const after = await digestOf(store.etcd.urls);
  console.log(`from a file of ${Math.round(statSync(store.file).size / MIB)} MiB, etcd has ${after}`);
  return after === before ? faults : [...faults, "the large store has changed"];
}

async function peakMebibytes(pid: number | undefined, work: Promise<unknown>): Promise<number> {
  let peakMiB = 0;
  const timer = setInterval(() => {
    peakMiB = Math.max(peakMiB, memoryOf(pid).peakMiB);
  }, SAMPLE_MS);
  await work.finally(() => clearInterval(timer));
  return Math.round(peakMiB);
}

async function digestOf(urls: readonly string[]): Promise<string> {
  const source = new EtcdSource({ urls, tls: {}, user: undefined }, {});
  const { revision, count } = await source.state();
  const hash = createHash("sha256");
  for await (const { key, value, ...numbers } of source.keys({ revision }))
    hash.update(key).update(value).update(Object.values(numbers).join());
  source.close();
  return `${count} keys at revision ${revision}, with the digest ${hash.digest("hex").slice(0, 16)}`;
}
