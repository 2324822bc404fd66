import { join } from "node:path";
import { present } from "../../src/core/base/assert.ts";
import { mtuOf, NETWORK_OPTIONS } from "../cluster/options.ts";
import { usageOf } from "../cluster/process-usage.ts";
import { choices, commandLine, positive, runCommand, whole } from "../command-line.ts";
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
const ROUNDS_MAX = 100;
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

/** One round of a burst. */
interface Round extends Result {
  /** Its rate, divided by the mean rate of the calm windows before and after it. */
  readonly share: number;
  readonly after: Result;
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
    .option("rounds", { type: "number", default: 3, describe: "how often each burst comes" })
    .example("$0 --mtu 1500", "the tables of the manual, in about 17 minutes")
    .example("$0 --systems kvd --only update-burst", "one burst, in about three minutes")
    .parseSync();
  const names = choices("only", options.only ?? NAMES.join(), NAMES);
  const systems = choices("systems", options.systems, SYSTEMS);
  const rounds = whole("rounds", options.rounds, ROUNDS_MAX);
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
  const bursts: (readonly Round[])[] = [];
  for (const load of USERS_LOADS.filter(({ name }) => names.includes(name)))
    for (const contender of contenders.filter(({ library }) => library || !load.isLibrary)) {
      if (load.calm === undefined) results.push(await measure(contender, load, timing));
      else bursts.push(await measureBurst(contender, load, timing, rounds));
    }
  report.add(loadTable([...results, ...bursts.map(middleOf)]));
  if (bursts.length > 0) report.add(burstTable(bursts));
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

/** A machine's speed drifts, and nodes get faster as they warm up. So bursts and calm windows take turns. */
async function measureBurst(
  contender: Contender,
  burst: UsersLoad,
  timing: Timing,
  rounds: number,
): Promise<readonly Round[]> {
  const calm = present(
    USERS_LOADS.find(({ name }) => name === burst.calm),
    "a burst has a calm load",
  );
  // The start is the hardest part of a burst, so all of it is recorded.
  const unbroken = { warmUpMs: 0, windowMs: timing.warmUpMs + timing.windowMs };
  const measured: Round[] = [];
  let before = await measureBeside(contender, calm, timing);
  while (measured.length < rounds) {
    const result = await measureBeside(contender, burst, unbroken);
    const after = await measureBeside(contender, calm, timing);
    measured.push({ ...result, after, share: result.rate / ((before.rate + after.rate) / 2) });
    before = after;
  }
  // Idle clients would disturb the later loads.
  if (burst.isLibrary) await contender.library?.stop();
  return measured;
}

/** Measures a load while a bystander renews leases and makes single calls. */
function measureBeside(contender: Contender, of: UsersLoad, timing: Timing): Promise<Result> {
  const { directory } = contender.cluster.system;
  return measure(contender, of, timing, new Generator(onClientHost(contender.bystander), directory));
}

async function measure(
  { cluster, library }: Contender,
  of: UsersLoad,
  timing: Timing,
  bystander?: Generator,
): Promise<Result> {
  const { name: system } = cluster.system;
  const endpoints = cluster.system.endpoints.join();
  if (of.load.op !== "put") await cluster.fill({ ...of.load, op: "put" });
  bystander?.send("bystand", { endpoints });
  await bystander?.read();
  const generator = (of.isLibrary && library) ?? cluster.generator;
  generator.send("window", { ...of.load, ...timing, endpoints });
  await generator.read(timing.warmUpMs);
  const before = usageOf(cluster.pids());
  await generator.read(timing.windowMs);
  const cpuUs = usageOf(cluster.pids()).cpuUs - before.cpuUs;
  const result: LoadResult = JSON.parse(await generator.read());
  bystander?.mark();
  const seen: BystanderResult | undefined = bystander && JSON.parse(await bystander.read());
  await bystander?.stop();
  const rate = result.ops / result.secs;
  console.error(`${of.name} at ${system}: ${textOf(rate)} a second, ${result.errors} errors`);
  // The next window must not pay for writes that this one has put off.
  await cluster.waitFor(async () => !(await cluster.system.hasDeferredWork?.()), SETTLE_MS_MAX);
  return { ...result, system, of, rate, cpuUsPerCall: cpuUs / result.ops, bystander: seen };
}

function loadTable(results: readonly Result[]) {
  const loads = USERS_LOADS.filter((load) => results.some(({ of }) => of === load));
  const rows = loads.map((load) => {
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
    notes: results.filter(({ of }) => of.calm === undefined).flatMap(warningsOf),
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

function burstTable(bursts: readonly (readonly Round[])[]) {
  const rows = bursts.map((rounds) => {
    const { system, of } = middleOf(rounds);
    // A burst is also to blame for what goes wrong in the calm window after it.
    const windows = rounds.flatMap((round) => [round, round.after]);
    return {
      burst: of.title,
      system,
      share: sum(rounds.map(({ share }) => share)) / rounds.length,
      shares: rounds.map(({ share }) => share.toFixed(2)).join(" "),
      leasesLost: sum(figuresOf("leasesLost", windows)),
      leadersChanged: sum(figuresOf("leadersChanged", windows)),
      ops: sum(figuresOf("ops", rounds)),
      errors: sum(figuresOf("errors", windows)),
      p99: Math.max(...figuresOf("p99", rounds)),
    };
  });
  return {
    title: "During the bursts",
    notes: bursts.flat().flatMap((round) => [round, round.after].flatMap(warningsOf)),
    columns: {
      burst: "burst",
      system: "system",
      share: "rate, to that at 64 in flight",
      shares: "in each round",
      leasesLost: "leases lost",
      leadersChanged: "leaders changed",
      ops: "bystander: successes",
      errors: "failures",
      p99: "worst p99 ms",
    },
    rows,
  };
}

function figuresOf(
  figure: "leasesLost" | "leadersChanged" | "ops" | "errors" | "p99",
  windows: readonly Result[],
): number[] {
  return windows.map(({ bystander }) => present(bystander, "a burst has a bystander")[figure]);
}

/** The round with the median rate, or the slower of two. */
function middleOf(rounds: readonly Round[]): Round {
  const sorted = rounds.toSorted((left, right) => left.rate - right.rate);
  return present(sorted[Math.floor((sorted.length - 1) / 2)], "a burst has a round");
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
