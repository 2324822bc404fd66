import { join } from "node:path";
import { present } from "../../src/base/assert.ts";
import { mtuOf, NETWORK_OPTIONS } from "../cluster/options.ts";
import { usageOf } from "../cluster/process-usage.ts";
import { choices, commandLine, positive, runCommand } from "../command-line.ts";
import { type BystanderResult, USERS_LOADS, type UsersLoad } from "../load/etcd-users.ts";
import type { LoadResult, Timing } from "../load/load.ts";
import { Report } from "../report/report.ts";
import { textOf } from "../report/table.ts";
import { REPOSITORY } from "../systems/checkout.ts";
import type { Cluster } from "../systems/cluster.ts";
import { startDoor } from "../systems/door.ts";
import { ETCD, ETCD_GENERATOR, startEtcd } from "../systems/etcd.ts";
import { Generator } from "../systems/generator.ts";
import { type Kvd, prepareKvd } from "../systems/kvd.ts";
import { enterNetwork, onClientHost } from "../systems/network.ts";
import { type CommandLine, outputOf } from "../systems/processes.ts";

const SYSTEMS = ["kvd", "etcd"] as const;
const NAMES = USERS_LOADS.map(({ name }) => name);
const SETTLE_MS_MAX = 30_000;

/** A running system, with the clients that it has besides its generator. */
interface Contender {
  readonly cluster: Cluster;
  readonly bystander: CommandLine;
  /** One process serves the calm load and then the burst, so that neither window pays for compiling the library. */
  readonly library?: Generator;
}

interface Result extends LoadResult {
  readonly system: string;
  readonly of: UsersLoad;
  readonly rate: number;
  readonly cpuUsPerCall: number;
  readonly bystander: BystanderResult | undefined;
}

await runCommand(async () => {
  const options = commandLine(
    "door",
    "kvd beside etcd on the loads of etcd's users: three servers each, with TLS.",
  )
    .options(NETWORK_OPTIONS)
    .option("only", { type: "string", describe: `some of the loads: ${NAMES.join(", ")}` })
    .option("systems", { type: "string", default: SYSTEMS.join(), describe: "the systems to measure" })
    .option("seconds", { type: "number", default: 6, describe: "the length of a measured window" })
    .option("warm-up", { type: "number", default: 6, describe: "the unrecorded seconds before each window" })
    .example("$0 --mtu 1500", "the tables of the manual, in about seven minutes")
    .example("$0 --systems kvd --only update,update-burst", "one burst, and the load to compare it with")
    .parseSync();
  const names = choices("only", options.only ?? NAMES.join(), NAMES);
  const systems = choices("systems", options.systems, SYSTEMS);
  const timing = {
    warmUpMs: Math.ceil(1000 * positive("warm-up", options["warm-up"])),
    windowMs: Math.ceil(1000 * positive("seconds", options.seconds)),
  };
  if (!ETCD.isInstalled()) throw new Error(`etcd or its client is missing: apt-get install ${ETCD.packages}`);
  await enterNetwork(mtuOf(options));
  const report = new Report(`kvd beside etcd ${await ETCD.prepare()}`, options);
  const kvd = await prepareKvd({});
  const contenders: Contender[] = [];
  for (const system of systems)
    contenders.push(await (system === "kvd" ? kvdContender(kvd) : etcdContender(kvd)));
  const results: Result[] = [];
  for (const load of USERS_LOADS.filter(({ name }) => names.includes(name)))
    for (const contender of contenders.filter(({ library }) => library || !load.isLibrary)) {
      const result = await measure(contender, load, timing);
      console.error(
        `${load.name} at ${result.system}: ${textOf(result.rate)} a second, ${result.errors} errors`,
      );
      results.push(result);
      const { cluster } = contender;
      // The other system must not pay for writes that this one has put off.
      if (contenders.length > 1)
        await cluster.waitFor(async () => !(await cluster.system.hasDeferredWork?.()), SETTLE_MS_MAX);
    }
  report.add(loadTable(results));
  if (results.some(({ bystander }) => bystander)) report.add(burstTable(results));
});

async function kvdContender(kvd: Kvd): Promise<Contender> {
  const cluster = await startDoor(kvd);
  const certificate = join(kvd.directory, "bystander.pem");
  const create = ["key", "create", "--id", "bystander", "--role", "read-write", "--cert", certificate];
  await outputOf([process.execPath, join(REPOSITORY, "bin/kvadm"), ...create], {
    env: { KVD_ENDPOINTS: kvd.endpoints.join(), KVD_KEY_FILE: kvd.keyFile, KVD_TIMEOUT: "60s" },
  });
  const { authority } = present(kvd.certificates, "the nodes are encrypted");
  const library = new Generator(onClientHost(kvd.generator), kvd.directory);
  return { cluster, bystander: [ETCD_GENERATOR, authority, certificate], library };
}

/** etcd's members run on the hosts of kvd's nodes, so they use the same certificates. */
async function etcdContender({ certificates }: Kvd): Promise<Contender> {
  const cluster = await startEtcd(certificates);
  return { cluster, bystander: cluster.system.generator };
}

async function measure(contender: Contender, of: UsersLoad, calmTiming: Timing): Promise<Result> {
  const { cluster } = contender;
  const { name: system, directory } = cluster.system;
  const endpoints = cluster.system.endpoints.join();
  const isBurst = of.calm !== undefined;
  // The start is the hardest part of a burst, so all of it is recorded.
  const timing = isBurst ? { warmUpMs: 0, windowMs: calmTiming.warmUpMs + calmTiming.windowMs } : calmTiming;
  if (of.load.op !== "put") await cluster.fill({ ...of.load, op: "put" });
  const bystander = isBurst ? new Generator(onClientHost(contender.bystander), directory) : undefined;
  bystander?.send("bystand", { endpoints });
  await bystander?.read();
  const library = of.isLibrary && contender.library;
  const generator = library ?? cluster.generator;
  generator.send("window", { ...of.load, ...timing, endpoints });
  await generator.read(timing.warmUpMs);
  const before = usageOf(cluster.pids());
  await generator.read(timing.windowMs);
  const cpuUs = usageOf(cluster.pids()).cpuUs - before.cpuUs;
  const result: LoadResult = JSON.parse(await generator.read());
  bystander?.mark();
  const seen: BystanderResult | undefined = bystander && JSON.parse(await bystander.read());
  // A thousand idle clients would disturb the later loads.
  if (isBurst) await Promise.all([bystander?.stop(), library?.stop()]);
  return {
    ...result,
    system,
    of,
    rate: result.ops / result.secs,
    cpuUsPerCall: cpuUs / result.ops,
    bystander: seen,
  };
}

function loadTable(results: readonly Result[]) {
  const rows = [...new Set(results.map(({ of }) => of))].map((load) => {
    const [kvd, etcd] = SYSTEMS.map((name) =>
      results.find(({ system, of }) => system === name && of === load),
    );
    return {
      load: load.title,
      kvd: kvd?.rate,
      etcd: etcd?.rate,
      ratio: kvd && etcd && kvd.rate / etcd.rate,
      kvdP50: kvd?.p50,
      etcdP50: etcd?.p50,
      kvdP99: kvd?.p99,
      etcdP99: etcd?.p99,
      kvdCpuUs: kvd?.cpuUsPerCall,
      etcdCpuUs: etcd?.cpuUsPerCall,
    };
  });
  return {
    title: "Successful calls a second",
    notes: results.flatMap(warningsOf),
    columns: {
      load: "load",
      kvd: "kvd",
      etcd: "etcd",
      ratio: "ratio",
      kvdP99: "kvd p99 ms",
      etcdP99: "etcd p99 ms",
      kvdCpuUs: "kvd CPU µs",
      etcdCpuUs: "etcd CPU µs",
    },
    rows,
  };
}

/** Failed calls, and watchers that fall behind, make a rate look better than it is. */
function warningsOf({ system, of, errors, errorsByCode = {}, ops, watchEvents = 0 }: Result): string[] {
  const codes = Object.entries(errorsByCode).map(([code, count]) => `, ${textOf(count)} with ${code}`);
  const percent = Math.round((100 * watchEvents) / (ops * of.load.watchers));
  return [
    ...(errors > 0 ? [`${textOf(errors)} calls failed${codes.join("")}`] : []),
    ...(percent < 90 ? [`the watchers got only ${percent} % of the changes within the window`] : []),
  ].map((warning) => `${system}, "${of.title}": ${warning}.`);
}

function burstTable(results: readonly Result[]) {
  const rows = results.flatMap(({ system, of, rate, bystander }) => {
    if (bystander === undefined) return [];
    const calm = results.find((other) => other.system === system && other.of.name === of.calm);
    return { burst: of.title, system, share: calm && rate / calm.rate, ...bystander };
  });
  return {
    title: "During the bursts",
    columns: {
      burst: "burst",
      system: "system",
      share: "rate, to that at 64 in flight",
      leasesLost: "leases lost",
      leadersChanged: "leaders changed",
      ops: "bystander: successes",
      errors: "failures",
      p99: "p99 ms",
    },
    rows,
  };
}
