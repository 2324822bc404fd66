import { enterNetwork } from "../../test/framework/machines/network.ts";
import { isInstalled } from "../../test/framework/processes/processes.ts";
import { pageFaults } from "../../test/framework/storage/page-faults.ts";
import { choices, commandLine, positive, runCommand, whole } from "../command-line.ts";
import { KEYS_MAX } from "../load/keys.ts";
import { type Contender, etcdContender, kvdContender, NEWCOMER } from "../recovery/contender.ts";
import { LargeStore, type Measurement, STEPS } from "../recovery/large-store.ts";
import { Report } from "../report/report.ts";
import { textOf } from "../report/table.ts";
import { ETCD } from "../systems/etcd.ts";

const SYSTEMS = ["kvd", "etcd"] as const;
const MTU = 1500;

type SystemName = (typeof SYSTEMS)[number];

async function takeCensus({ cluster, dataDirectories }: Contender): Promise<void> {
  for (const server of dataDirectories.keys()) await cluster.killServer(server);
  const faults = await pageFaults(dataDirectories);
  if (faults.length > 0) throw new Error(faults.join("\n"));
  console.error("every page of kvd's files is in use or free");
}

await runCommand(async () => {
  const options = commandLine(
    "size",
    "kvd beside etcd with a large store: its copies, and the return of its disk space.",
  )
    .option("only", { type: "string", default: STEPS.join(), describe: "the steps after the fill" })
    .option("systems", { type: "string", default: SYSTEMS.join(), describe: "the systems to measure" })
    .option("mb", { type: "number", default: 1000, describe: "the size of all values together" })
    .option("value-bytes", { type: "number", default: 4096, describe: "the size of each value" })
    .option("nodes", { type: "number", default: NEWCOMER, describe: "the servers before one joins" })
    .option("loaded", { type: "boolean", default: false, describe: "run a light load beside every step" })
    .example("$0 --mb 50", "a quick look")
    .example("$0 --systems kvd --mb 320 --value-bytes 64", "five million small keys")
    .parseSync();
  const steps = choices("only", options.only, STEPS);
  const systems = choices("systems", options.systems, SYSTEMS);
  const valueBytes = whole("value-bytes", options.valueBytes, 65_536);
  const nodes = whole("nodes", options.nodes, NEWCOMER);
  const keys = whole("mb", Math.ceil((positive("mb", options.mb) * 1e6) / valueBytes), KEYS_MAX);
  if (!(ETCD.isInstalled() && isInstalled("etcdctl") && isInstalled("cc")))
    throw new Error(
      `etcd's clients or a C compiler are missing: apt-get install ${ETCD.packages} etcd-client gcc`,
    );
  await enterNetwork(MTU, NEWCOMER + 1);
  const report = new Report(`A large store: kvd beside etcd ${await ETCD.prepare()}`, options);
  const rows = new Map<
    string,
    { readonly what: string } & Partial<Record<SystemName, Measurement["value"]>>
  >();
  for (const system of systems) {
    const contender = await (system === "kvd"
      ? kvdContender({ nodes, hasListener: true })
      : etcdContender(nodes));
    const store = new LargeStore(contender, { keys, valueBytes, isLoaded: options.loaded });
    for await (const { what, value } of store.measure(steps)) {
      console.error(`${what}: ${system} ${textOf(value)}`);
      rows.set(what, { what, ...rows.get(what), [system]: value });
    }
    if (system === "kvd") await takeCensus(contender);
    await contender.cluster.remove();
  }
  report.add({
    title: `${textOf(keys)} keys of ${textOf(valueBytes)} bytes`,
    notes: [
      `Encrypted servers: ${nodes}, with default settings. Disk and memory are those of the one that has most.`,
    ],
    columns: { what: "figure", kvd: "kvd", etcd: "etcd", ratio: "ratio" },
    rows: [...rows.values()].map((row) => ({
      ...row,
      ratio: (row.kvd ?? Number.NaN) / (row.etcd ?? Number.NaN),
    })),
  });
});
