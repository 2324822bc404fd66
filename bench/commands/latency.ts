import { builtCheckout } from "../../test/framework/processes/checkout.ts";
import { measureWindow, type Window } from "../cluster/window.ts";
import { choices, commandLine, runCommand, whole } from "../command-line.ts";
import { DEFAULT_LOAD, type Load } from "../load/load.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { ETCD } from "../systems/etcd.ts";
import { startKvd } from "../systems/kvd.ts";

const OPS = ["put", "get"] as const;
const MEASURED_REQUESTS = 2_000;
/** Short windows let all systems see the same changes in the machine's speed. */
const TIMING = { warmUpMs: 0, windowMs: 250 };
/** Writing more keys would warm the servers up. */
const KEYS = 20;

await runCommand(async () => {
  const options = commandLine(
    "latency",
    `Single-request latency during a cluster's first ${MEASURED_REQUESTS} requests (cold) and after a warm-up, compared with etcd.`,
  )
    .option("only", {
      type: "string",
      requiresArg: true,
      default: OPS.join(),
      describe: "the operations to measure",
    })
    .option("against", {
      type: "string",
      requiresArg: true,
      describe: "also measure this commit or built checkout",
    })
    .option("warm-up-requests", {
      type: "number",
      requiresArg: true,
      default: 13_000,
      describe: "requests between the cold and the warm stage",
    })
    .example("$0 --only put --against HEAD~1", "the effect of the last commit")
    .parseSync();
  const ops = choices("only", options.only, OPS);
  const warming = whole("warm-up-requests", options.warmUpRequests, 1_000_000);
  const stages = { cold: MEASURED_REQUESTS, warming, warm: MEASURED_REQUESTS };
  const checkout = options.against === undefined ? undefined : await builtCheckout(options.against);
  const etcd = ETCD.isInstalled() ? await ETCD.prepare() : undefined;
  if (etcd === undefined) console.error(`Skipping etcd. To include it: apt-get install ${ETCD.packages}`);
  const report = new Report(`kvd (encrypted)${etcd ? ` and etcd ${etcd} (unencrypted)` : ""}`, options);
  for (const op of ops) {
    const clusters: Cluster[] = [await startKvd()];
    if (checkout !== undefined) clusters.push(await startKvd({ name: "baseline", checkout }));
    if (etcd !== undefined) clusters.push(await ETCD.start());
    const rows = [];
    for (const [stage, requests] of Object.entries(stages)) {
      console.error(`${op}, ${stage}: ${requests} requests`);
      const results = await measure(clusters, { ...DEFAULT_LOAD, op, outstanding: 1, keys: KEYS }, requests);
      const [own] = results;
      rows.push(...results.map((result) => ({ stage, ...result, ratio: own && own.p50Ms / result.p50Ms })));
    }
    for (const cluster of clusters) await cluster.remove();
    report.add({
      title: `One ${op} at a time`,
      columns: {
        stage: "stage",
        system: "system",
        p50Ms: "median ms",
        ratio: "kvd / system",
        p99Ms: "p99 ms",
        cpuMs: "server CPU ms",
      },
      rows,
    });
  }
});

/** Sends about `requests` to each cluster. The one that has served the fewest gets the next window. */
async function measure(clusters: readonly Cluster[], load: Load, requests: number) {
  const runs = clusters.map((cluster) => ({ cluster, served: 0, windows: [] as Window[] }));
  for (;;) {
    const run = runs.reduce((least, one) => (one.served < least.served ? one : least));
    if (run.served >= requests) break;
    const window = await measureWindow(run.cluster, { ...load, report: "latencies" }, TIMING);
    if (window.errors > 0) throw new Error(`${window.errors} requests to ${run.cluster.system.name} failed`);
    run.windows.push(window);
    run.served += window.ops;
  }
  return runs.map(({ cluster, served, windows }) => ({
    system: cluster.system.name,
    p50Ms: percentileMs(windows, 50),
    p99Ms: percentileMs(windows, 99),
    cpuMs: windows.reduce((sum, { serverCpuUs }) => sum + serverCpuUs, 0) / served / 1000,
  }));
}

function percentileMs(windows: readonly Window[], percent: number): number {
  const sorted = windows.flatMap(({ latenciesMs }) => latenciesMs ?? []).sort((one, other) => one - other);
  return sorted[Math.ceil((sorted.length * percent) / 100) - 1] ?? Number.NaN;
}
