import { randomBytes } from "node:crypto";
import { present } from "../../src/core/base/assert.ts";
import { memoryOf } from "../../test/framework/processes/process-usage.ts";
import { isInstalled } from "../../test/framework/processes/processes.ts";
import { median } from "../cluster/cell.ts";
import { choices, commandLine, runCommand, whole } from "../command-line.ts";
import { Report } from "../report/report.ts";
import { type ApiServer, MAPS, startApiServer } from "../systems/api-server.ts";
import type { Cluster } from "../systems/cluster.ts";
import { ETCD, startEtcd } from "../systems/etcd.ts";
import { startEtcdApi } from "../systems/etcd-api.ts";
import { type Certificates, prepareKvd } from "../systems/kvd.ts";

const SYSTEMS = ["kvd", "etcd"] as const;
const OBJECT_BYTES = 4096;
const OBJECTS_MAX = 1_000_000;
const CREATORS = 32;

await runCommand(async () => {
  const options = commandLine(
    "kubernetes",
    "A real kube-apiserver on kvd and on etcd: its restart, and the stores' memory.",
  )
    .option("objects", { type: "number", default: 50_000, describe: "ConfigMaps of 4 KiB" })
    .option("rounds", { type: "number", default: 3, describe: "restarts; the median is shown" })
    .option("systems", { type: "string", default: SYSTEMS.join(), describe: "the systems to measure" })
    .example("$0 --objects 500 --rounds 1", "a quick look")
    .parseSync();
  const size = {
    objects: whole("objects", options.objects, OBJECTS_MAX),
    rounds: whole("rounds", options.rounds, 100),
  };
  const systems = choices("systems", options.systems, SYSTEMS);
  if (!ETCD.isInstalled()) throw new Error(`etcd or its client is missing: apt-get install ${ETCD.packages}`);
  if (!isInstalled("kube-apiserver")) throw new Error("kube-apiserver is missing: put it on the PATH");
  const report = new Report(`kube-apiserver on kvd and on etcd ${await ETCD.prepare()}`, options);
  const rows = [];
  for (const system of systems) {
    // Both systems and the API server use the certificates of these nodes.
    const kvd = await prepareKvd({});
    const certificates = present(kvd.certificates, "the nodes are encrypted");
    const store = await (system === "kvd" ? startEtcdApi(kvd) : startEtcd(certificates));
    rows.push({ system, ...(await measure(store, certificates, size)) });
    await store.remove();
  }
  report.add({
    title: `${size.objects} objects of 4 KiB`,
    notes: [
      "Memory is the mean of the three servers after the last restart. A node counts together with its gateway.",
    ],
    columns: {
      system: "store",
      createsPerSecond: "creates/s",
      readySeconds: "s until ready",
      residentMiB: "resident MiB",
      anonymousMiB: "without mapped files",
    },
    rows,
  });
});

async function measure(
  store: Cluster,
  certificates: Certificates,
  { objects, rounds }: Record<"objects" | "rounds", number>,
) {
  const { name, servers } = store.system;
  let api = await startApiServer(store, certificates);
  console.error(`creating ${objects} objects: ${name}`);
  const createsPerSecond = await create(api, objects);
  const seconds: number[] = [];
  while (seconds.length < rounds) {
    console.error(`restarting the API server: ${name}`);
    await api.kill();
    const startMs = performance.now();
    api = await startApiServer(store, certificates);
    seconds.push((performance.now() - startMs) / 1000);
  }
  const memories = store.pids().map(memoryOf);
  await api.kill();
  const mean = (kind: "residentMiB" | "anonymousMiB"): number =>
    memories.reduce((sum, memory) => sum + memory[kind], 0) / servers.length;
  return {
    createsPerSecond,
    readySeconds: median(seconds),
    residentMiB: mean("residentMiB"),
    anonymousMiB: mean("anonymousMiB"),
  };
}

/** Returns how many objects it has created in each second. */
async function create(api: ApiServer, objects: number): Promise<number> {
  const startMs = performance.now();
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < objects) {
      const data = { text: randomBytes(OBJECT_BYTES / 2).toString("hex") };
      await api.ask(MAPS, { metadata: { name: `map-${next++}` }, data });
    }
  };
  await Promise.all(Array.from({ length: CREATORS }, work));
  return (1000 * objects) / (performance.now() - startMs);
}
