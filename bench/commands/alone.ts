import { readdirSync } from "node:fs";
import { join } from "node:path";
import { OUTSTANDING_MAX, SCHEDULE_OPTIONS, scheduleOf } from "../cluster/options.ts";
import { allowedCpus } from "../cluster/process-usage.ts";
import { measureCell, warmUp } from "../cluster/rounds.ts";
import { choices, commandLine, runCommand, whole } from "../command-line.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { warningsOf } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { startKvd } from "../systems/kvd.ts";
import { outputOf } from "../systems/processes.ts";

const LAYOUTS = {
  single: "single node",
  stubbed: "leader of two stubs",
  real: "leader of three",
} as const;
const LAYOUT_NAMES = Object.keys(LAYOUTS) as (keyof typeof LAYOUTS)[];
const STUB = join(import.meta.dirname, "../systems/stub-follower.js");

await runCommand(async () => {
  const options = commandLine(
    "bench:alone",
    "Puts of an encrypted node that has cores to itself: alone, and with stubbed or real followers.",
  )
    .options(SCHEDULE_OPTIONS)
    .default({ seconds: 2 })
    .option("outstanding", { type: "number", default: 1024, describe: "requests in flight" })
    .option("only", { type: "string", default: LAYOUT_NAMES.join(","), describe: "the layouts to measure" })
    .option("cores", {
      type: "number",
      describe:
        "the pinned leader's cores, half by default; with all, the others get only the time that it leaves",
    })
    .example("$0 --cores 2", "two cores for the leader, the rest for the others")
    .parseSync();
  const schedule = scheduleOf(options);
  const load = { ...DEFAULT_LOAD, outstanding: whole("outstanding", options.outstanding, OUTSTANDING_MAX) };
  const cpus = allowedCpus();
  if (cpus.length < 2) throw new Error("pinning needs two cores, and this process may use only one");
  const cores = whole("cores", options.cores ?? cpus.length >> 1, cpus.length);
  const layouts = choices("only", options.only, LAYOUT_NAMES);
  const report = new Report("kvd: one node on its own cores", options);
  const rows = [];
  for (const layout of layouts) {
    const cluster = await startKvd({ nodes: layout === "single" ? 1 : 3 });
    if (layout === "stubbed") await stubFollowers(cluster);
    const cold = await warmUp([{ cluster, load }], schedule.warmUpSeconds);
    for (const isPinned of [false, true]) {
      if (isPinned) await pin(cluster, cpus.slice(0, cores), cpus.slice(cores));
      const cell = await measureCell({ cluster, load }, { ...schedule, warmUpSeconds: 0 });
      rows.push({
        layout: `${LAYOUTS[layout]}, ${isPinned ? `pinned to ${cores} of ${cpus.length}` : `sharing ${cpus.length}`} cores`,
        ...cell,
        isCold: cold.length > 0,
        leaderCpus: (cell.leaderCpuUsPerOp * cell.opsPerSecond) / 1e6,
        bound: 1e6 / cell.leaderMainUsPerOp,
      });
    }
    await cluster.remove();
  }
  report.add({
    title: `Puts at ${load.outstanding} outstanding`,
    notes: [
      "The bound is computed, not measured: it is the rate at which the main thread would fill one core.",
      ...warningsOf(rows),
    ],
    columns: {
      layout: "node",
      opsPerSecond: "puts/s",
      spread: "spread",
      p99Ms: "p99 ms",
      leaderCpus: "cores used",
      leaderCpuUsPerOp: "us/put",
      leaderMainUsPerOp: "main thread us/put",
      bound: "bound, puts/s",
    },
    rows,
    plots: { x: "layout", y: ["opsPerSecond", "bound"] },
  });
});

/** Replaces the followers one at a time, so that the leader keeps its quorum. */
async function stubFollowers(cluster: Cluster): Promise<void> {
  // A stub must know the principals, or it could not say whether it leads.
  await cluster.fill(DEFAULT_LOAD);
  const leader = await cluster.leader();
  for (const [server, [node, , ...args]] of cluster.system.servers.entries()) {
    if (server === leader) continue;
    await cluster.killServer(server);
    cluster.startServer(server, [node, STUB, ...args]);
    if ((await cluster.leader()) !== leader)
      throw new Error("the leader changed while its followers were replaced: run again on a quieter machine");
  }
}

/** Moves all threads of the leader to `own`, and the followers and the generator to `rest`, or else behind it. */
async function pin(cluster: Cluster, own: readonly number[], rest: readonly number[]): Promise<void> {
  const leaderPid = cluster.pid(await cluster.leader());
  for (const pid of [...cluster.pids(), cluster.generator.pid]) {
    const cpus = pid === leaderPid ? own : rest;
    if (cpus.length > 0) await outputOf(["taskset", "-a", "-c", "-p", cpus.join(","), String(pid)]);
    else await outputOf(["renice", "-n", "19", "-p", ...readdirSync(`/proc/${pid}/task`)]);
  }
}
