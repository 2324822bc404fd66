import { setTimeout as sleep } from "node:timers/promises";
import { GROUPS_MAX } from "../../src/core/base/limits.ts";
import { activityOf, memoryOf } from "../../test/framework/processes/process-usage.ts";
import { OUTSTANDING_MAX, SCHEDULE_OPTIONS, scheduleOf } from "../cluster/options.ts";
import { measureRounds } from "../cluster/rounds.ts";
import { choices, commandLine, positive, runCommand, whole, wholes } from "../command-line.ts";
import { prefixFor } from "../load/keys.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { warningsOf } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";

const PATIENT = { timeoutMs: 60_000 };
const IDLE_KEYS = 1_000;

await runCommand(async () => {
  const options = commandLine(
    "groups",
    "The cost of groups besides home in three encrypted nodes: idle, and under puts.",
  )
    .options(SCHEDULE_OPTIONS)
    .default({ seconds: 2 })
    .option("parts", { type: "string", default: "idle,puts", describe: "what to measure" })
    .option("idle-groups", {
      type: "string",
      default: "64",
      describe: "numbers of idle groups, besides 0 and 1",
    })
    .option("idle-seconds", { type: "number", default: 30, describe: "how long the idle nodes are measured" })
    .option("settle", { type: "number", default: 70, describe: "seconds to wait before that" })
    .option("groups", {
      type: "string",
      default: "3,12",
      describe: "numbers of busy groups, besides 0 and 1",
    })
    .option("outstanding", { type: "number", default: 1024, describe: "puts in flight" })
    .example("$0 --parts puts --groups 6", "puts to home, to one group and to six")
    .parseSync();
  const parts = choices("parts", options.parts, ["idle", "puts"]);
  const idle = [0, 1, ...wholes("idle-groups", options.idleGroups, GROUPS_MAX)];
  const busy = [0, 1, ...wholes("groups", options.groups, GROUPS_MAX)];
  const [seconds, settle] = [
    positive("idle-seconds", options.idleSeconds),
    positive("settle", options.settle),
  ];
  const schedule = scheduleOf(options);
  const load = { ...DEFAULT_LOAD, outstanding: whole("outstanding", options.outstanding, OUTSTANDING_MAX) };
  const report = new Report("kvd with many groups", options);
  if (parts.includes("idle"))
    report.add({
      title: "An idle node, mean of three",
      columns: {
        groups: "groups",
        cpuPercent: "% of a processor",
        toOne: "to one group",
        toNone: "to none",
        wakeUpsPerSecond: "wake-ups/s",
        residentMiB: "resident MiB",
        groupMiB: "MiB a group",
      },
      rows: await idleRows(idle, settle, seconds),
    });
  if (!parts.includes("puts")) return;
  const cells = await measureRounds(
    (await startAll(busy, load.keys)).map((cluster) => ({ cluster, load })),
    schedule,
  );
  const rates = cells.map(({ opsPerSecond }) => opsPerSecond);
  report.add({
    title: `Puts at ${load.outstanding} outstanding`,
    notes: warningsOf(cells),
    columns: {
      system: "cluster",
      opsPerSecond: "puts/s",
      toOne: "to one group",
      toNone: "to none",
      spread: "spread",
      p99Ms: "p99 ms",
      serverCpuUsPerOp: "servers' us/put",
      clientCpuUsPerOp: "client's us/put",
    },
    rows: cells.map((cell) => ({ ...cell, ...ratios(cell.opsPerSecond, rates) })),
    plots: { x: "system", y: ["opsPerSecond"] },
  });
});

/** A cluster for each count, with the load's keys spread over that many groups. */
async function startAll(counts: readonly number[], keys: number): Promise<readonly Cluster<Kvd>[]> {
  const clusters = [];
  for (const groups of counts) {
    const cluster = await startKvd({ name: `home + ${groups}` });
    await cluster.fill({ ...DEFAULT_LOAD, keys });
    const { shards } = cluster.system.client;
    if (groups > 0) await shards.spread(prefixFor(DEFAULT_LOAD.valueBytes), groups, PATIENT);
    await shards.settled(PATIENT);
    clusters.push(cluster);
  }
  return clusters;
}

/** All clusters are measured in the same seconds, so the machine's noise affects them alike. */
async function idleRows(counts: readonly number[], settle: number, seconds: number) {
  const clusters = await startAll(counts, IDLE_KEYS);
  for (const { system, generator } of clusters) {
    system.client.close();
    await generator.stop();
  }
  await sleep(settle * 1000);
  const costs = await Promise.all(clusters.map((cluster) => idleCost(cluster.pids(), seconds)));
  for (const cluster of clusters) await cluster.remove();
  const shares = costs.map(({ cpuPercent }) => cpuPercent);
  return costs.map((cost, at) => {
    const groups = counts[at] ?? 0;
    const groupMiB = (cost.residentMiB - (costs[0]?.residentMiB ?? 0)) / Math.max(1, groups);
    return { groups, ...cost, ...ratios(cost.cpuPercent, shares), groupMiB };
  });
}

async function idleCost(pids: readonly number[], seconds: number) {
  const mean = (of: (pid: number) => number): number =>
    pids.reduce((sum, pid) => sum + of(pid), 0) / pids.length;
  const cpuUs = () => mean((pid) => activityOf(pid).cpuUs);
  const wakeUps = () => mean((pid) => activityOf(pid).wakeUps);
  const before = { cpuUs: cpuUs(), wakeUps: wakeUps() };
  await sleep(seconds * 1000);
  return {
    cpuPercent: (cpuUs() - before.cpuUs) / seconds / 1e4,
    wakeUpsPerSecond: (wakeUps() - before.wakeUps) / seconds,
    residentMiB: mean((pid) => memoryOf(pid).residentMiB),
  };
}

function ratios(value: number, [none = 0, one = 0]: readonly number[]) {
  return { toOne: value / one, toNone: value / none };
}
