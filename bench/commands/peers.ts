import { VALUE_BYTES_MAX } from "../../src/base/limits.ts";
import { type Cell, median, type Ratios, ratiosOf } from "../cluster/cell.ts";
import { measureFloor } from "../cluster/floor.ts";
import {
  CONNECTIONS_MAX,
  DISK_OPTIONS,
  diskWritesOf,
  LOAD_OPTIONS,
  OUTSTANDING_MAX,
  SCHEDULE_OPTIONS,
  scheduleOf,
} from "../cluster/options.ts";
import { measureOutage } from "../cluster/outage.ts";
import { measureRounds, type Trial } from "../cluster/rounds.ts";
import { choices, commandLine, PlanError, runCommand, whole, wholes } from "../command-line.ts";
import { KEYS_MAX } from "../load/keys.ts";
import { DEFAULT_LOAD, keysFor, type Load, type Op } from "../load/load.ts";
import { cellTable, floorTable, warningsOf } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { limitDisks } from "../systems/disk-limit.ts";
import { ETCD } from "../systems/etcd.ts";
import { startKvd } from "../systems/kvd.ts";
import type { Peer } from "../systems/peer.ts";
import { SKELETON, startSkeleton } from "../systems/skeleton.ts";
import { ZOOKEEPER } from "../systems/zookeeper.ts";

const PEERS = [ETCD, ZOOKEEPER];
const PEER_NAMES = PEERS.map(({ name }) => name);
/** Gets run first, because a burst of writes slows the reads of etcd 3.4 until it restarts. */
const OPS = ["get", "put"] as const;
/** Gets put off no work, so their windows may be shorter. */
const GET_WINDOW_PART = 1 / 4;
const LEASED = "kvd with lease";
const LEASE_MS = 250;
const PARTS = [...OPS, "failover"];

await runCommand(async () => {
  const options = commandLine(
    "peers",
    "An encrypted kvd beside etcd and ZooKeeper, three servers each, in turns.",
  )
    .options({ ...SCHEDULE_OPTIONS, ...DISK_OPTIONS })
    // kvd writes its state at least every five seconds. A shorter window would miss that work, or get too much of it.
    .default({ seconds: 5, "warm-up": 50 })
    .option("only", { type: "string", default: PARTS.join(","), describe: "the parts to measure" })
    .option("peers", {
      type: "string",
      default: PEER_NAMES.join(","),
      describe: "the peers to run, if installed",
    })
    .option("outstanding", {
      type: "string",
      default: "1,16,64,256",
      describe: "numbers of requests in flight",
    })
    .option("value-bytes", {
      type: "string",
      default: String(DEFAULT_LOAD.valueBytes),
      describe: "the size of a value, such as 64KiB",
    })
    .option("keys", { type: "number", describe: LOAD_OPTIONS.keys.describe })
    .option("connections", {
      type: "number",
      describe: "the number of clients of every system, each with its own socket",
    })
    .option("peer-connections", {
      type: "string",
      default: "8",
      describe: "without --connections: the numbers that each peer tries, of which its best counts",
    })
    .option("skeleton", {
      type: "boolean",
      default: false,
      describe: "also measure the bound that UDP, the cipher and the journal set",
    })
    .option("lease", {
      type: "boolean",
      default: false,
      describe: "also measure the gets of a kvd with the leader lease",
    })
    .option("kills", { type: "number", default: 20, describe: "how often each system loses its leader" })
    .example("$0 --html peers.html", "everything, with plots")
    .example("$0 --only put --outstanding 64 --value-bytes 64KiB", "large values")
    .example("$0 --only put --keys 200000 --disk-writes 3000", "many keys on slow disks")
    .example("$0 --peers etcd --only failover", "the time without service")
    .parseSync();
  const [schedule, diskWrites] = [scheduleOf(options), diskWritesOf(options)];
  const parts = choices("only", options.only, PARTS);
  const counts = wholes("outstanding", options.outstanding, OUTSTANDING_MAX);
  const [valueBytes, ...further] = wholes("value-bytes", options.valueBytes, VALUE_BYTES_MAX);
  if (valueBytes === undefined || further.length > 0) throw new PlanError("--value-bytes: name one size");
  const load: Load = {
    ...DEFAULT_LOAD,
    valueBytes,
    keys: whole("keys", options.keys ?? keysFor(valueBytes), KEYS_MAX),
    connections: whole("connections", options.connections ?? 1, CONNECTIONS_MAX),
  };
  const connections =
    options.connections === undefined
      ? wholes("peer-connections", options.peerConnections, CONNECTIONS_MAX)
      : [load.connections];
  const kills = whole("kills", options.kills, 1000);
  const peers = installed(choices("peers", options.peers, PEER_NAMES));
  const versions = await Promise.all(peers.map(async (peer) => `${peer.name} ${await peer.prepare()}`));
  const report = new Report(`kvd (encrypted) beside ${versions.join(" and ")} (plain)`, options);
  const starts = [() => startKvd(), ...peers.map((peer) => () => peer.start())];
  const ops = OPS.filter((op) => parts.includes(op));
  if (ops.length > 0) {
    const floor = await measureFloor();
    const clusters: Cluster[] = [];
    for (const start of starts) clusters.push(await start());
    if (options.skeleton) clusters.push(await startSkeleton());
    if (diskWrites !== undefined) for (const cluster of clusters) await limitDisks(cluster, diskWrites);
    const cells: Cell[] = [];
    for (const op of ops) {
      const leased = op === "get" && options.lease ? [await startLeased()] : [];
      const trials = counts.flatMap((outstanding) =>
        trialsOf([...clusters, ...leased], { ...load, op, outstanding }, connections),
      );
      const seconds = schedule.seconds * (op === "get" ? GET_WINDOW_PART : 1);
      cells.unshift(...(await measureRounds(trials, { ...schedule, seconds })));
      for (const cluster of leased) await cluster.remove();
    }
    for (const cluster of clusters) await cluster.remove();
    reportRatios(report, "kvd", cells, counts);
    if (options.skeleton) reportRatios(report, SKELETON, cells, counts);
    if (options.lease) reportRatios(report, LEASED, cells, counts);
    const table = cellTable(cells, schedule, connections.length === 1 ? "connections" : undefined);
    report.add({ ...table, notes: [...(table.notes ?? []), "The windows of gets are a quarter as long."] });
    report.add(floorTable(floor));
  }
  if (parts.includes("failover")) await reportOutages(report, starts, kills);
});

async function startLeased(): Promise<Cluster> {
  const cluster = await startKvd({ name: LEASED });
  await cluster.system.client.operator.setLeaderLease(LEASE_MS);
  return cluster;
}

function installed(names: readonly string[]): readonly Peer[] {
  const wanted = PEERS.filter(({ name }) => names.includes(name));
  const missing = wanted.filter((peer) => !peer.isInstalled());
  for (const { name, packages } of missing)
    console.error(`${name} is left out. To include it: apt-get install ${packages}`);
  if (missing.length === wanted.length) throw new Error("no peer is installed");
  return wanted.filter((peer) => !missing.includes(peer));
}

function trialsOf(
  clusters: readonly Cluster[],
  load: Load,
  peerConnections: readonly number[],
): readonly Trial[] {
  const usable = [...new Set(peerConnections.map((count) => Math.min(count, load.outstanding)))];
  return clusters.flatMap((cluster) =>
    (PEER_NAMES.includes(cluster.system.name) ? usable : [load.connections]).map((connections) => ({
      cluster,
      load: { ...load, connections },
    })),
  );
}

function reportRatios(report: Report, name: string, cells: readonly Cell[], counts: readonly number[]): void {
  const rows = counts.map((outstanding) => {
    const ratios = (op: Op, rivals: readonly string[]): Ratios | undefined => {
      const alike = cells.filter((cell) => cell.op === op && cell.outstanding === outstanding);
      const own = alike.find(({ system }) => system === name);
      return (
        own &&
        ratiosOf(
          own,
          alike.filter(({ system }) => rivals.includes(system)),
        )
      );
    };
    const put = ratios("put", PEER_NAMES);
    return {
      outstanding,
      puts: put?.opsPerSecond,
      p50: put?.p50,
      p99: put?.p99,
      gets: ratios("get", PEER_NAMES)?.opsPerSecond,
      serverCpu: put?.serverCpu,
      serverCpuToEtcd: ratios("put", [ETCD.name])?.serverCpu,
    };
  });
  report.add({
    title: `Ratios of ${name} to the best peer in each cell`,
    notes: warningsOf(cells),
    columns: {
      outstanding: "outstanding",
      puts: "puts/s",
      p50: "p50",
      p99: "p99",
      gets: "linearizable gets/s",
      serverCpu: "server CPU/put",
      serverCpuToEtcd: "server CPU/put to etcd",
    },
    rows,
  });
}

/** Each system gets a new cluster, because an empty server restarts quickly. */
async function reportOutages(
  report: Report,
  starts: readonly (() => Promise<Cluster>)[],
  kills: number,
): Promise<void> {
  const rows = [];
  for (const start of starts) {
    const cluster = await start();
    const system = cluster.system.name;
    const outagesMs: number[] = [];
    while (outagesMs.length < kills) {
      outagesMs.push(Math.round(await measureOutage(cluster)));
      console.error(`kill ${outagesMs.length} of ${kills}: ${system}: ${outagesMs.at(-1)} ms`);
    }
    await cluster.remove();
    rows.push({
      system,
      kills,
      bestMs: Math.min(...outagesMs),
      medianMs: median(outagesMs),
      worstMs: Math.max(...outagesMs),
      outagesMs,
    });
  }
  const ownMs = rows[0]?.medianMs as number;
  report.add({
    title: "Time without service after the leader is killed",
    columns: {
      system: "system",
      kills: "kills",
      bestMs: "best ms",
      medianMs: "median ms",
      worstMs: "worst ms",
      ratio: "kvd's median to this one",
    },
    rows: rows.map((row) => ({ ...row, ratio: ownMs / row.medianMs })),
    plots: { x: "system", y: ["medianMs", "worstMs"] },
  });
}
