import { isDeepStrictEqual } from "node:util";
import { VALUE_BYTES_MAX } from "../../src/core/base/limits.ts";
import { enterNetwork } from "../../test/framework/machines/network.ts";
import { type Cell, median, type Ratios, ratiosOf } from "../cluster/cell.ts";
import { measureFloor } from "../cluster/floor.ts";
import {
  CONNECTIONS_MAX,
  DISK_OPTIONS,
  diskWritesOf,
  LOAD_OPTIONS,
  mtuOf,
  NETWORK_OPTIONS,
  OUTSTANDING_MAX,
  SCHEDULE_OPTIONS,
  scheduleOf,
} from "../cluster/options.ts";
import { measureOutage } from "../cluster/outage.ts";
import { measureRounds, type Trial } from "../cluster/rounds.ts";
import { choices, commandLine, PlanError, runCommand, whole, wholes } from "../command-line.ts";
import { KEYS_MAX } from "../load/keys.ts";
import { DEFAULT_LOAD, keysFor, type Load } from "../load/load.ts";
import { cellTable, floorTable, warningsOf } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { limitDisks } from "../systems/disk-limit.ts";
import { ETCD } from "../systems/etcd.ts";
import { startEtcdApi } from "../systems/etcd-api.ts";
import { prepareKvd, startKvd } from "../systems/kvd.ts";
import type { Peer } from "../systems/peer.ts";
import { SKELETON, startSkeleton } from "../systems/skeleton.ts";
import { ZOOKEEPER } from "../systems/zookeeper.ts";

const PEERS = [ETCD, ZOOKEEPER];
const ETCD_API = "kvd's etcd API";
const PEER_NAMES = PEERS.map(({ name }) => name);
/** Gets run first, because a burst of writes slows the reads of etcd 3.4 until it restarts. */
const OPS = ["get", "put"] as const;
/** Gets put off no work, so their windows may be shorter. */
const GET_WINDOW_PART = 1 / 4;
const LEASED = "kvd with lease";
const LEASE_MS = 250;
const PARTS = [...OPS, "failover"];
const LOAD_COLUMNS = { valueBytes: "value bytes", connections: "clients", outstanding: "outstanding" };

type Shape = Pick<Load, "connections" | "outstanding">;

/** One load on all systems. A peer has a cell for each number of connections that it tried. */
interface Comparison {
  readonly load: Load;
  readonly cells: readonly Cell[];
}

await runCommand(async () => {
  const options = commandLine(
    "peers",
    "An encrypted kvd beside etcd and ZooKeeper, three servers each, alternately.",
  )
    .options({ ...SCHEDULE_OPTIONS, ...DISK_OPTIONS, ...NETWORK_OPTIONS })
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
      describe: "value sizes, such as 256,64KiB",
    })
    .option("keys", { type: "number", describe: LOAD_OPTIONS.keys.describe })
    .option("connections", {
      type: "number",
      describe: "the number of clients of every system, each with its own socket",
    })
    .option("clients", {
      type: "string",
      describe:
        "instead of --connections and --outstanding: clients and the requests of each, such as 1x64,64x1",
    })
    .conflicts("clients", "connections")
    .option("peer-connections", {
      type: "string",
      default: "8",
      describe: "without --clients or --connections: the numbers that each peer tries; its best counts",
    })
    .option("etcd-api", {
      type: "boolean",
      default: false,
      describe: "also measure kvd through its etcd API, with TLS",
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
    .example("$0 --mtu 1500 --only put,get --clients 64x1 --value-bytes 4KiB", "many clients on a network")
    .example("$0 --only put --keys 200000 --disk-writes 3000", "many keys on slow disks")
    .example("$0 --peers etcd --only failover", "the time without service")
    .parseSync();
  const [schedule, diskWrites] = [scheduleOf(options), diskWritesOf(options)];
  const parts = choices("only", options.only, PARTS);
  const connections = whole("connections", options.connections ?? 1, CONNECTIONS_MAX);
  const shapes =
    options.clients === undefined
      ? wholes("outstanding", options.outstanding, OUTSTANDING_MAX).map((outstanding) => ({
          connections,
          outstanding,
        }))
      : shapesOf(options.clients);
  const sizes = wholes("value-bytes", options.valueBytes, VALUE_BYTES_MAX);
  const loads = shapes.flatMap((shape) =>
    sizes.map((valueBytes): Load => {
      const keys = whole("keys", options.keys ?? keysFor(valueBytes), KEYS_MAX);
      return { ...DEFAULT_LOAD, ...shape, valueBytes, keys };
    }),
  );
  const peerConnections =
    (options.clients ?? options.connections) === undefined
      ? wholes("peer-connections", options.peerConnections, CONNECTIONS_MAX)
      : undefined;
  const kills = whole("kills", options.kills, 1000);
  if (options.skeleton && options.mtu !== undefined)
    throw new PlanError("--skeleton runs only on loopback, without --mtu");
  await enterNetwork(mtuOf(options));
  const peers = installed(choices("peers", options.peers, PEER_NAMES));
  if (options["etcd-api"] && !peers.includes(ETCD))
    throw new PlanError("--etcd-api needs etcd among the peers, for its client");
  const versions = await Promise.all(peers.map(async (peer) => `${peer.name} ${await peer.prepare()}`));
  const report = new Report(`kvd (encrypted) beside ${versions.join(" and ")} (plain)`, options);
  const starts = [() => startKvd(), ...peers.map((peer) => () => peer.start())];
  const ops = OPS.filter((op) => parts.includes(op));
  if (ops.length > 0) {
    const floor = await measureFloor();
    const clusters: Cluster[] = [];
    for (const start of starts) clusters.push(await start());
    if (options["etcd-api"]) clusters.push(await startEtcdApi(await prepareKvd({ name: ETCD_API })));
    if (options.skeleton) clusters.push(await startSkeleton());
    if (diskWrites !== undefined) for (const cluster of clusters) await limitDisks(cluster, diskWrites);
    const comparisons: Comparison[] = [];
    for (const op of ops) {
      const leased = op === "get" && options.lease ? [await startLeased()] : [];
      const planned = loads.map((load) => ({
        load: { ...load, op },
        trials: trialsOf([...clusters, ...leased], { ...load, op }, peerConnections),
      }));
      const seconds = schedule.seconds * (op === "get" ? GET_WINDOW_PART : 1);
      const trials = planned.flatMap((plan) => plan.trials);
      const cells = [...(await measureRounds(trials, { ...schedule, seconds, awaitsDeferredWork: true }))];
      comparisons.unshift(
        ...planned.map((plan) => ({ load: plan.load, cells: cells.splice(0, plan.trials.length) })),
      );
      for (const cluster of leased) await cluster.remove();
    }
    for (const cluster of clusters) await cluster.remove();
    report.add(rateTable(comparisons, options["etcd-api"]));
    report.add(ratioTable("kvd", comparisons, loads));
    if (options.skeleton) report.add(ratioTable(SKELETON, comparisons, loads));
    if (options.lease) report.add(ratioTable(LEASED, comparisons, loads));
    const cells = comparisons.flatMap((comparison) => comparison.cells);
    const table = cellTable(cells, schedule, peerConnections?.length === 1 ? "connections" : undefined);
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

/** Parses a list such as `1x64,64x1`. */
function shapesOf(list: string): readonly Shape[] {
  return list.split(",").map((text) => {
    const [, clients, each] = /^(\d+)x(\d+)$/.exec(text) ?? [];
    if (clients === undefined)
      throw new PlanError(`--clients: "${text}" is not CLIENTSxREQUESTS, such as 64x1`);
    const connections = whole("clients", Number(clients), CONNECTIONS_MAX);
    return { connections, outstanding: whole("clients", connections * Number(each), OUTSTANDING_MAX) };
  });
}

/** Without `peerConnections`, the peers have as many clients as kvd. */
function trialsOf(
  clusters: readonly Cluster[],
  load: Load,
  peerConnections?: readonly number[],
): readonly Trial[] {
  const usable = peerConnections?.map((count) => Math.min(count, load.outstanding)) ?? [load.connections];
  return clusters.flatMap((cluster) =>
    ([...PEER_NAMES, ETCD_API].includes(cluster.system.name) ? [...new Set(usable)] : [load.connections]).map(
      (connections) => ({ cluster, load: { ...load, connections } }),
    ),
  );
}

/** The cells of some systems in one comparison. */
function cellsOf({ cells }: Comparison, systems: readonly string[]): readonly Cell[] {
  return cells.filter(({ system }) => systems.includes(system));
}

/** Undefined if the system was not measured. */
function ratiosIn(
  comparison: Comparison | undefined,
  system: string,
  rivals = PEER_NAMES,
): Ratios | undefined {
  if (comparison === undefined) return undefined;
  const [own] = cellsOf(comparison, [system]).toSorted(
    (left, right) => right.opsPerSecond - left.opsPerSecond,
  );
  return own && ratiosOf(own, cellsOf(comparison, rivals));
}

function rateTable(comparisons: readonly Comparison[], hasListener: boolean) {
  const rows = comparisons.map((comparison) => {
    const { op, valueBytes, connections, outstanding } = comparison.load;
    const rateOf = (system: string): number =>
      Math.max(...cellsOf(comparison, [system]).map(({ opsPerSecond }) => opsPerSecond));
    return {
      ...{ op, valueBytes, connections, outstanding },
      ...{
        kvd: rateOf("kvd"),
        etcdApi: rateOf(ETCD_API),
        etcd: rateOf(ETCD.name),
        zookeeper: rateOf(ZOOKEEPER.name),
      },
      ratio: ratiosIn(comparison, "kvd")?.opsPerSecond,
      etcdApiRatio: ratiosIn(comparison, ETCD_API, [ETCD.name])?.opsPerSecond,
    };
  });
  return {
    title: "Requests per second",
    notes: warningsOf(comparisons.flatMap(({ cells }) => cells)),
    columns: {
      op: "op",
      ...LOAD_COLUMNS,
      kvd: "kvd",
      ...(hasListener && { etcdApi: ETCD_API }),
      etcd: "etcd",
      zookeeper: "ZooKeeper",
      ratio: "kvd to the best peer",
      ...(hasListener && { etcdApiRatio: "etcd API to etcd" }),
    },
    rows: rows.toSorted(
      (left, right) => right.op.localeCompare(left.op) || left.valueBytes - right.valueBytes,
    ),
  };
}

function ratioTable(name: string, comparisons: readonly Comparison[], loads: readonly Load[]) {
  const rows = loads.map((load) => {
    const [put, get] = ["put", "get"].map((op) =>
      comparisons.find((comparison) => isDeepStrictEqual(comparison.load, { ...load, op })),
    );
    const { valueBytes, connections, outstanding } = load;
    const ratios = ratiosIn(put, name);
    return {
      ...{ valueBytes, connections, outstanding },
      puts: ratios?.opsPerSecond,
      p50: ratios?.p50,
      p99: ratios?.p99,
      gets: ratiosIn(get, name)?.opsPerSecond,
      serverCpu: ratios?.serverCpu,
      serverCpuToEtcd: ratiosIn(put, name, [ETCD.name])?.serverCpu,
    };
  });
  return {
    title: `Ratios of ${name} to the best peer in each cell`,
    columns: {
      ...LOAD_COLUMNS,
      puts: "puts/s",
      p50: "p50",
      p99: "p99",
      gets: "linearizable gets/s",
      serverCpu: "server CPU/put",
      serverCpuToEtcd: "server CPU/put to etcd",
    },
    rows,
  };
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
