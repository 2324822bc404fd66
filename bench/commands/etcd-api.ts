import { join } from "node:path";
import { present } from "../../src/core/base/assert.ts";
import { enterNetwork, isInside, onClientHost } from "../../test/framework/machines/network.ts";
import { builtCheckout } from "../../test/framework/processes/checkout.ts";
import {
  deviceBytesWritten,
  memoryOf,
  threadWakeUps,
  udpSendsOf,
  usageOf,
} from "../../test/framework/processes/process-usage.ts";
import { type CommandLine, outputOf } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { mtuOf, NETWORK_OPTIONS } from "../cluster/options.ts";
import { choices, commandLine, positive, runCommand, whole } from "../command-line.ts";
import { type BystanderResult, USERS_LOADS, type UsersLoad } from "../load/etcd-users.ts";
import type { LoadResult, Timing } from "../load/load.ts";
import { Report } from "../report/report.ts";
import { textOf } from "../report/table.ts";
import type { Cluster } from "../systems/cluster.ts";
import { ETCD, ETCD_GENERATOR, startEtcd } from "../systems/etcd.ts";
import { startEtcdApi } from "../systems/etcd-api.ts";
import { Generator } from "../systems/generator.ts";
import { type Kvd, prepareKvd } from "../systems/kvd.ts";

const SYSTEMS = ["kvd", "etcd"] as const;
const NAMES = USERS_LOADS.map(({ name }) => name);
/** The rows of the summary: a title, a load, and a measurement of that load. */
const SUMMARY = [
  ["at 50 updates a second: sends for one", "update-usual", "sendsPerCall"],
  ["  wake-ups of the nodes' main threads", "update-usual", "wakeUpsPerCall"],
  ["  processor time, µs", "update-usual", "cpuUsPerCall"],
  ["  median latency, ms", "update-usual", "p50"],
  ["updates a second", "update", "rate"],
  ["gets a second", "get", "rate"],
  ["lists a second", "list", "rate"],
] as const;
const ROUNDS_MAX = 100;
/** Only a load's first window has the whole warm-up. */
const RESTART_MS = 1_000;
const SETTLE_MS_MAX = 30_000;

/** A running system, with the clients that it has besides its generator. */
interface Contender {
  readonly cluster: Cluster;
  readonly bystander?: CommandLine;
  /** One process serves the calm load and then the burst, so that neither window pays for compiling the library. */
  readonly library?: Generator;
}

interface Result extends LoadResult {
  readonly system: string;
  readonly of: UsersLoad;
  readonly rate: number;
  readonly cpuUsPerCall: number;
  /** These two are for all nodes, without their gateways. NaN for etcd, which uses TCP and has no main thread. */
  readonly sendsPerCall: number;
  readonly wakeUpsPerCall: number;
  /** These two are for one server. */
  readonly kbPerCall: number;
  readonly anonymousMiB: number;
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
    "etcd-api",
    "kvd beside etcd on the loads of etcd's users: three servers each, with TLS.",
  )
    .options(NETWORK_OPTIONS)
    .option("only", { type: "string", describe: `some of the loads: ${NAMES.join(", ")}` })
    .option("summary", { type: "boolean", describe: "only the four loads of the summary" })
    .conflicts("summary", "only")
    .option("systems", { type: "string", default: SYSTEMS.join(), describe: "the systems to measure" })
    .option("before", {
      type: "string",
      describe: "a commit or a built checkout of kvd to measure too, except in bursts",
    })
    .option("seconds", { type: "number", default: 6, describe: "the length of a measured window" })
    .option("warm-up", {
      type: "number",
      default: 6,
      describe: "the unrecorded seconds before a load's first window",
    })
    .option("rounds", { type: "number", default: 3, describe: "how often each window and each burst comes" })
    .example("$0 --mtu 1500", "every load, in about half an hour")
    .example("$0 --mtu 1500 --summary --rounds 1", "a first look")
    .example("$0 --systems kvd --only update-burst", "one burst, in about three minutes")
    .parseSync();
  const names: readonly string[] = options.summary
    ? SUMMARY.map(([, name]) => name)
    : choices("only", options.only ?? NAMES.join(), NAMES);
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
  const before =
    options.before && (await prepareKvd({ name: "before", checkout: await builtCheckout(options.before) }));
  const all = before ? [...contenders, { cluster: await startEtcdApi(before) }] : contenders;
  const results: Result[] = [];
  const bursts: (readonly Round[])[] = [];
  for (const load of USERS_LOADS.filter(({ name }) => names.includes(name))) {
    const able = ({ library }: Contender): boolean => library !== undefined || !load.isLibrary;
    if (load.calm === undefined) results.push(...(await measureCalm(all.filter(able), load, timing, rounds)));
    else
      for (const contender of contenders.filter(able))
        await measureBurst(contender, load, timing, rounds).then(
          (measured) => bursts.push(measured),
          (error: Error) => noteFailure(`${load.name} at ${contender.cluster.system.name}`, error),
        );
  }
  report.add(loadTable([...results, ...bursts.map((rounds) => middleOf(rounds))]));
  report.add(costTable(results));
  if (bursts.length > 0) report.add(burstTable(bursts));
  const summary = summaryTable(results);
  if (summary.rows.length > 0) report.add(summary);
});

/** A system may not recover from a burst. The other rows are still worth their time. */
function noteFailure(what: string, { message }: Error): void {
  console.error(`bench: ${what} has no result: ${message}`);
  process.exitCode = 1;
}

async function kvdContender(kvd: Kvd): Promise<Contender> {
  const cluster = await startEtcdApi(kvd);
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

/** The systems alternate, because a machine's speed drifts. Returns the median window of each. */
async function measureCalm(
  contenders: readonly Contender[],
  load: UsersLoad,
  timing: Timing,
  rounds: number,
): Promise<readonly Result[]> {
  const windows = contenders.map((): Result[] => []);
  for (let round = 0; round < rounds; round++)
    for (const [index, contender] of contenders.entries())
      windows[index]?.push(
        await measure(contender, load, round === 0 ? timing : { ...timing, warmUpMs: RESTART_MS }),
      );
  return windows.map((results) => {
    const middle = (measurement: (result: Result) => number): number =>
      measurement(middleOf(results, measurement));
    return {
      ...middleOf(results),
      p50: middle(({ p50 }) => p50),
      cpuUsPerCall: middle(({ cpuUsPerCall }) => cpuUsPerCall),
      sendsPerCall: middle(({ sendsPerCall }) => sendsPerCall),
      wakeUpsPerCall: middle(({ wakeUpsPerCall }) => wakeUpsPerCall),
      kbPerCall: middle(({ kbPerCall }) => kbPerCall),
      anonymousMiB: middle(({ anonymousMiB }) => anonymousMiB),
    };
  });
}

/** A machine's speed drifts, and nodes get faster as they warm up. So bursts and calm windows alternate. */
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
  return measure(
    contender,
    of,
    timing,
    new Generator(onClientHost(present(contender.bystander, "a burst has a bystander")), directory),
  );
}

async function measure(
  { cluster, library }: Contender,
  of: UsersLoad,
  timing: Timing,
  bystander?: Generator,
): Promise<Result> {
  const { name: system, directory, servers } = cluster.system;
  const endpoints = cluster.system.endpoints.join();
  if (of.load.op !== "put") await cluster.fill({ ...of.load, op: "put" });
  // A window must not pay for writes that earlier work has put off.
  const settle = async (): Promise<number> => {
    await cluster.waitFor(async () => !(await cluster.system.hasDeferredWork?.()), SETTLE_MS_MAX);
    return deviceBytesWritten(directory);
  };
  const writtenBefore = await settle();
  bystander?.send("bystand", { endpoints });
  await bystander?.read();
  const generator = (of.isLibrary && library) ?? cluster.generator;
  generator.send("window", { ...of.load, ...timing, endpoints });
  await generator.read(timing.warmUpMs);
  const before = workOf(cluster);
  await generator.read(timing.windowMs);
  const after = workOf(cluster);
  const anonymousMiB = sum(cluster.pids().map((pid) => memoryOf(pid).anonymousMiB)) / servers.length;
  const result: LoadResult = JSON.parse(await generator.read());
  bystander?.mark();
  const seen: BystanderResult | undefined = bystander && JSON.parse(await bystander.read());
  await bystander?.stop();
  const rate = result.ops / result.secs;
  console.error(`${of.name} at ${system}: ${textOf(rate)} a second, ${result.errors} errors`);
  // The warm-up has written too, at about the same rate.
  const calls = (rate * (timing.warmUpMs + timing.windowMs)) / 1000;
  const kbPerCall = ((await settle()) - writtenBefore) / 1000 / calls / servers.length;
  return {
    ...result,
    system,
    of,
    rate,
    cpuUsPerCall: (after.cpuUs - before.cpuUs) / result.ops,
    sendsPerCall: (after.sends - before.sends) / result.ops,
    wakeUpsPerCall: (after.wakeUps - before.wakeUps) / result.ops,
    kbPerCall,
    anonymousMiB,
    bystander: seen,
  };
}

/** What the servers have done since they started. */
function workOf(cluster: Cluster): Readonly<Record<"cpuUs" | "sends" | "wakeUps", number>> {
  const { name, servers } = cluster.system;
  const ofNodes = (count: (pid: number) => number): number =>
    name === ETCD.name ? Number.NaN : sum(servers.map((_, server) => count(cluster.pid(server))));
  return {
    cpuUs: usageOf(cluster.pids()).cpuUs,
    // The kernel counts for a whole network namespace, so each node needs its own.
    sends: isInside ? ofNodes(udpSendsOf) : Number.NaN,
    wakeUps: ofNodes(threadWakeUps),
  };
}

function summaryTable(results: readonly Result[]) {
  const measured = SUMMARY.filter(([, load]) => results.some(({ of }) => of.name === load));
  const hasBefore = results.some(({ system }) => system === "before");
  return {
    title: "Summary",
    notes: [
      ...(isInside ? [] : ["Sends are counted only with --mtu."]),
      ...results
        .filter(({ of, p50 }) => of.name === "update-usual" && p50 > 1000 / of.load.rate)
        .map(
          ({ system }) => `Warning: the paced updates at ${system} overlapped, so they shared their costs.`,
        ),
    ],
    columns: {
      title: "figure",
      kvd: "kvd",
      ...(hasBefore && { before: "before" }),
      etcd: "etcd",
      ratio: "ratio",
      ...(hasBefore && { ratioBefore: "ratio before" }),
    },
    rows: measured.map(([title, load, measurement]) => {
      const at = (name: string): number =>
        results.find(({ system, of }) => system === name && of.name === load)?.[measurement] ?? Number.NaN;
      const [kvd, before, etcd] = [at("kvd"), at("before"), at("etcd")];
      return { title, kvd, before, etcd, ratio: kvd / etcd, ratioBefore: before / etcd };
    }),
  };
}

function loadTable(results: readonly Result[]) {
  const loads = USERS_LOADS.filter((load) => results.some(({ of }) => of === load));
  const rows = loads.map((load) => {
    const [kvd, etcd, before] = [...SYSTEMS, "before"].map((name) =>
      results.find(({ system, of }) => system === name && of === load),
    );
    return {
      load: load.title,
      kvd: kvd?.rate,
      etcd: etcd?.rate,
      ratio: kvd && etcd && kvd.rate / etcd.rate,
      before: before && etcd && before.rate / etcd.rate,
      kvdP99: kvd?.p99,
      etcdP99: etcd?.p99,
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
      ...(results.some(({ system }) => system === "before") && { before: "ratio before" }),
      kvdP99: "kvd p99 ms",
      etcdP99: "etcd p99 ms",
    },
    rows,
  };
}

function costTable(results: readonly Result[]) {
  return {
    title: "Costs",
    columns: {
      load: "load",
      system: "system",
      p50: "median ms",
      cpuUsPerCall: "CPU µs a call",
      kbPerCall: "KB that a server writes for it",
      anonymousMiB: "MiB of a server",
    },
    rows: results.map(({ of, system, p50, cpuUsPerCall, kbPerCall, anonymousMiB }) => {
      return { load: of.title, system, p50, cpuUsPerCall, kbPerCall, anonymousMiB };
    }),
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
      leasesLost: sum(measurementsOf("leasesLost", windows)),
      leadersChanged: sum(measurementsOf("leadersChanged", windows)),
      ops: sum(measurementsOf("ops", rounds)),
      errors: sum(measurementsOf("errors", windows)),
      p99: Math.max(...measurementsOf("p99", rounds)),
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

function measurementsOf(
  measurement: "leasesLost" | "leadersChanged" | "ops" | "errors" | "p99",
  windows: readonly Result[],
): number[] {
  return windows.map(({ bystander }) => present(bystander, "a burst has a bystander")[measurement]);
}

/** The window with the median measurement, or the lower of two. */
function middleOf<One extends Result>(
  windows: readonly One[],
  measurement = ({ rate }: Result) => rate,
): One {
  const sorted = windows.toSorted((left, right) => measurement(left) - measurement(right));
  return present(sorted[Math.floor((sorted.length - 1) / 2)], "a load has a window");
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
