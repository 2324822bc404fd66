import { cpus, loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { onPackagedCluster, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { faultOfCheck } from "../../framework/clusters/replicas.ts";
import { SteadyCalls } from "../../framework/clusters/steady-calls.ts";
import { FLAG, runCheck, whole } from "../../framework/long-check.ts";
import { memoryOf, usageOf } from "../../framework/processes/process-usage.ts";
import { quantile } from "../../framework/quantile.ts";
import { ReshardLoad, WRITERS } from "./reshard-load.ts";
import { FILLED_PREFIX, fill, NAME_BYTES } from "./transfer.ts";

const USAGE = `npm run check -- reshard [--keys 1000000] [--bytes 256] [--rate 1000] [--nodes 3] [--seed 1]

Stores KEYS keys (at least ${WRITERS}) with values of BYTES bytes (at least ${NAME_BYTES})
under one prefix. Under a load of RATE requests a second, it spreads the prefix over four groups,
then over six, and merges it back into home.
kvadm check runs after each step. At the end every key is compared with what its writer was told.
No request may fail or wait a second. With fewer cores than nodes, set NODE_OPTIONS=--v8-pool-size=1,
or the helper threads of V8 delay the nodes enough to cause elections.

${PLAIN_USAGE}`;

const WAIT_MS_MAX = 1_000;
const BEFORE_MS = 5_000;
const STEP_MS_MAX = 1_800_000;
const SAMPLE_MS = 200;

/** Prints the measurements of one step, and returns its faults. */
async function measure(
  name: string,
  cluster: DevCluster,
  load: ReshardLoad,
  step: () => Promise<unknown>,
): Promise<readonly string[]> {
  const pids = cluster.pids();
  const [startMs, { cpuUs }] = [performance.now(), usageOf(pids)];
  const ended = SteadyCalls.during(cluster, step).then(() => true);
  let peakMiB = 0;
  do peakMiB = Math.max(peakMiB, ...pids.map((pid) => memoryOf(pid).anonymousMiB));
  while (!(await Promise.race([ended, sleep(SAMPLE_MS, false)])));
  const [seconds, cpuSeconds] = [secondsSince(startMs), (usageOf(pids).cpuUs - cpuUs) / 1e6];
  const difference = await faultOfCheck(cluster);
  const { latenciesMs, slowest, failures } = load.recorder.take();
  const [p50, p99, longest] = [0.5, 0.99, 1].map((part) => quantile(latenciesMs, part).toFixed(1));
  console.log(
    `${name}: ${seconds} s; ${latenciesMs.length} requests, ${failures.length} failed; p50 ${p50}, p99 ${p99}, longest ${longest} ms\n` +
      `  nodes: ${cpuSeconds.toFixed(1)} s of processor time, at most ${Math.round(peakMiB)} MiB of anonymous memory each; ` +
      `replicas ${difference === undefined ? "equal" : "DIFFER"}`,
  );
  const wait = slowest.ms < WAIT_MS_MAX ? undefined : `a ${slowest.kind} waited ${longest} ms`;
  return [...failures, wait, difference].flatMap((fault) => (fault === undefined ? [] : `${name}: ${fault}`));
}

async function reshard(
  cluster: DevCluster,
  client: Client,
  settings: { readonly keys: number; readonly bytes: number; readonly rate: number; readonly seed: number },
): Promise<readonly string[]> {
  const { keys, bytes, seed } = settings;
  let startMs = performance.now();
  await fill(client, keys, bytes, () => undefined);
  console.log(`${keys} keys of ${bytes} bytes stored in ${secondsSince(startMs)} s`);
  // The operator has a client of its own, so the load learns of the moves only from its answers.
  const operator = await openClient({ ...cluster.access, timeoutMs: 30_000 });
  const load = new ReshardLoad(client, settings, new SeededRandom(seed));
  const faults: string[] = [];
  try {
    faults.push(...(await measure("in home", cluster, load, () => sleep(BEFORE_MS))));
    for (const groups of [4, 6, 0]) {
      const spread = async (): Promise<void> => {
        await operator.shards.spread(FILLED_PREFIX, groups);
        await operator.shards.settled({ signal: AbortSignal.timeout(STEP_MS_MAX) });
        if (groups === 0) await load.stop();
      };
      faults.push(
        ...(await measure(groups === 0 ? "back to home" : `to ${groups} groups`, cluster, load, spread)),
      );
    }
  } finally {
    operator.close();
    await load.stop();
  }
  startMs = performance.now();
  await load.compareAll();
  const { violations } = load.recorder;
  console.log(`${keys} keys compared in ${secondsSince(startMs)} s: ${violations.length} wrong`);
  return [...faults, ...violations];
}

function secondsSince(startMs: number): string {
  return ((performance.now() - startMs) / 1_000).toFixed(1);
}

const options = {
  plain: FLAG,
  keys: whole(1_000_000, WRITERS),
  bytes: whole(256, NAME_BYTES),
  rate: whole(1_000),
  nodes: whole(3),
  seed: whole(1, 0),
};
await runCheck({ usage: USAGE, options }, (settings) =>
  onPackagedCluster(
    { name: "reshard", nodes: settings.nodes, plain: settings.plain },
    async (cluster, directory) => {
      console.log(
        `${cpus().length} cores, load ${loadavg()[0]}, Node ${process.version}; ${settings.nodes} nodes in ${directory}`,
      );
      const client = await openClient({ ...cluster.access, timeoutMs: 30_000 });
      const faults = await reshard(cluster, client, settings).catch((error: unknown) => [String(error)]);
      client.close();
      return faults;
    },
  ),
);
