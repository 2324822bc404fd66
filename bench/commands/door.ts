import { type Cell, median } from "../cluster/cell.ts";
import { CONNECTIONS_MAX, OUTSTANDING_MAX, SCHEDULE_OPTIONS, scheduleOf } from "../cluster/options.ts";
import { memoryOf } from "../cluster/process-usage.ts";
import { measureRounds, type Schedule } from "../cluster/rounds.ts";
import { choices, commandLine, runCommand, whole } from "../command-line.ts";
import { KEYS_MAX } from "../load/keys.ts";
import { DEFAULT_LOAD, type Load } from "../load/load.ts";
import { cellTable, warningsOf } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { startDoor } from "../systems/door.ts";
import { ETCD } from "../systems/etcd.ts";

const PARTS = ["get", "list", "put", "watch"] as const;
const PAGE_KEYS = 500;
/** The door's lists get no faster after this many. */
const WARM_LISTS = 6;

/** One figure of both systems. */
interface Row {
  readonly figure: string;
  readonly door: number;
  readonly etcd: number;
  readonly ratio: number;
}

await runCommand(async () => {
  const options = commandLine(
    "door",
    "kvd's etcd door beside etcd, three servers each, with the same Go client.",
  )
    .options(SCHEDULE_OPTIONS)
    .default({ seconds: 5, "warm-up": 6 })
    .option("only", { type: "string", default: PARTS.join(","), describe: "the parts to measure" })
    .option("outstanding", { type: "number", default: 64, describe: "requests in flight" })
    .option("connections", { type: "number", default: 8, describe: "connections of the client" })
    .option("keys", { type: "number", default: 20_000, describe: "keys, which a list reads in pages of 500" })
    .option("watchers", { type: "number", describe: "watches of one key each; half of the keys by default" })
    .example("$0 --seconds 0.5 --rounds 1 --warm-up 0 --keys 2000", "a quick look")
    .parseSync();
  const schedule = scheduleOf(options);
  const parts = choices("only", options.only, PARTS);
  const load: Load = {
    ...DEFAULT_LOAD,
    keys: whole("keys", options.keys, KEYS_MAX),
    outstanding: whole("outstanding", options.outstanding, OUTSTANDING_MAX),
    connections: whole("connections", options.connections, CONNECTIONS_MAX),
  };
  const watched = {
    ...load,
    watchers: whole("watchers", options.watchers ?? Math.ceil(load.keys / 2), load.keys),
  };
  if (!ETCD.isInstalled()) throw new Error(`etcd or its client is missing: apt-get install ${ETCD.packages}`);
  const report = new Report(`kvd's etcd door beside etcd ${await ETCD.prepare()} (both plain)`, options);
  const clusters = [await startDoor(), await ETCD.start()];
  const rows: Row[] = [];
  const cells: Cell[] = [];
  const measure = async (figure: string, trial: Load, plan = schedule): Promise<void> => {
    const pair = await measureRounds(
      clusters.map((cluster) => ({ cluster, load: trial })),
      plan,
    );
    cells.push(...pair);
    rows.push(
      rowOf(
        figure,
        pair.map(({ opsPerSecond }) => opsPerSecond),
      ),
    );
    if (trial.watchers > 0)
      rows.push(
        rowOf(
          "events for each put",
          pair.map((cell) => cell.watchEventsPerOp),
        ),
      );
  };
  // Writes grow the memory of both systems, and slow the reads of etcd 3.4. So they come last.
  if (parts.includes("watch")) rows.push(...(await watchCost(clusters, watched)));
  if (parts.includes("get"))
    await measure("gets/s", { ...load, op: "get" }, { ...schedule, seconds: schedule.seconds / 2 });
  if (parts.includes("list")) rows.push(await listTime(clusters, load, schedule));
  if (parts.includes("put")) await measure("puts/s", load);
  if (parts.includes("watch")) {
    for (const cluster of clusters) await cluster.fill(load);
    for (const cluster of clusters) await ask(cluster, "watch", watched);
    await measure(`puts/s with ${watched.watchers} watches`, watched, { ...schedule, rounds: 1 });
  }
  for (const cluster of clusters) await cluster.remove();
  const columns = { figure: "figure", door: "door", etcd: "etcd", ratio: "ratio" };
  report.add({ title: "The door and etcd", notes: warningsOf(cells), columns, rows });
  if (cells.length > 0) report.add(cellTable(cells, schedule));
});

function rowOf(figure: string, [door = Number.NaN, etcd = Number.NaN]: readonly number[]): Row {
  return { figure, door, etcd, ratio: door / etcd };
}

/** Runs a command of the generator against the leader, and returns its answer. */
async function ask(cluster: Cluster, command: "list" | "watch" | "unwatch", load: Load): Promise<string> {
  const leader = cluster.system.endpoints[await cluster.leader()] as string;
  cluster.generator.send(command, { ...load, leader, pageKeys: PAGE_KEYS });
  return cluster.generator.read();
}

async function watchCost(clusters: readonly Cluster[], load: Load): Promise<readonly Row[]> {
  const totals: number[] = [];
  const growths: number[] = [];
  const timesMs: number[] = [];
  for (const cluster of clusters) {
    console.error(`opening ${load.watchers} watches: ${cluster.system.name}`);
    const pids = cluster.pidsOf(await cluster.leader());
    const residentMiB = (): number => pids.reduce((sum, pid) => sum + memoryOf(pid).residentMiB, 0);
    const beforeMiB = residentMiB();
    const startMs = performance.now();
    await ask(cluster, "watch", load);
    timesMs.push(performance.now() - startMs);
    totals.push(residentMiB());
    growths.push(residentMiB() - beforeMiB);
    await ask(cluster, "unwatch", load);
  }
  return [
    rowOf(`MiB of a server with ${load.watchers} watches`, totals),
    rowOf("MiB that the watches added", growths),
    rowOf("ms to open the watches", timesMs),
  ];
}

async function listTime(clusters: readonly Cluster[], load: Load, schedule: Schedule): Promise<Row> {
  const medians: number[] = [];
  for (const cluster of clusters) {
    console.error(`listing: ${cluster.system.name}`);
    await cluster.fill(load);
    for (let left = schedule.warmUpSeconds > 0 ? WARM_LISTS : 0; left > 0; left--)
      await ask(cluster, "list", load);
    const timesMs: number[] = [];
    while (timesMs.length < schedule.rounds) timesMs.push(Number(await ask(cluster, "list", load)));
    medians.push(median(timesMs));
  }
  return rowOf(`ms for ${load.keys} keys in pages of ${PAGE_KEYS}`, medians);
}
