import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { onPackagedCluster, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { differenceOfReplicas, statusOf } from "../../framework/clusters/replicas.ts";
import { SteadyCalls } from "../../framework/clusters/steady-calls.ts";
import { type Faults, FLAG, runCheck, whole } from "../../framework/long-check.ts";
import { Load } from "./load.ts";
import {
  caughtUp,
  chooseReceiver,
  during,
  fill,
  killAround,
  leaveBehind,
  settled,
  type Transfer,
  type Writes,
} from "./transfer.ts";

const USAGE = `npm run check -- transfer [--keys 1000000] [--bytes 256] [--kills 20] [--rate 150] [--seed S]

One of three real nodes is killed. The others store KEYS keys and trim their logs. Then, under a mixed load of
RATE actions a second, the node starts and receives a snapshot: once undisturbed, to measure it, and once
while it and the senders are killed KILLS times. At the end all replicas must hold the same records.

${PLAIN_USAGE}`;

const START_ARGUMENTS = [
  ["--history-age", "60s"],
  ["--tail-slots", "100"],
].flat();
const BEFORE_MS = 20_000;
/** The longest time between two kills. Many of them must fall into one transfer, however long that takes. */
const GAP_MS_MAX = 10_000;

interface Settings {
  readonly keys: number;
  readonly bytes: number;
  readonly kills: number;
  readonly rate: number;
  readonly seed: number;
}

function sayWrites(when: string, { seconds, count, p50Ms, p99Ms, slowestMs, failures }: Writes): void {
  console.log(
    `${when}: ${seconds.toFixed(1)} s, ${count} writes, p50 ${p50Ms.toFixed(1)}, p99 ${p99Ms.toFixed(1)}, ` +
      `slowest ${Math.round(slowestMs)} ms; ${failures.length} requests failed`,
  );
}

async function fillWithout(transfer: Transfer, { keys, bytes }: Settings): Promise<void> {
  const { cluster, receiver, client } = transfer;
  await cluster.kill(receiver);
  const startMs = performance.now();
  await fill(client, keys, bytes, (done) => console.log(`  ${done} keys`));
  console.log(
    `${keys} keys of ${bytes} bytes put in ${Math.round((performance.now() - startMs) / 1000)} s, ${receiver} is down`,
  );
}

async function run(cluster: DevCluster, settings: Settings): Promise<Faults> {
  const transfer = await chooseReceiver(cluster);
  const { receiver, client } = transfer;
  let load: Load | undefined;
  try {
    console.log(
      `${cpus().length} cores of ${cpus()[0]?.model ?? "unknown"}, Node ${process.version}; seed ${settings.seed}`,
    );
    await fillWithout(transfer, settings);
    load = await Load.start(cluster, {
      seed: settings.seed,
      processes: 1,
      workersPerProcess: 16,
      actionsPerSecond: settings.rate,
    });
    await settled(transfer);
    const before = await during(load, () => sleep(BEFORE_MS));
    sayWrites("before", before);
    const clean = await during(load, () => {
      cluster.start(receiver);
      return SteadyCalls.during(cluster, () => caughtUp(transfer));
    });
    sayWrites("snapshot sent, undisturbed", clean);
    const { stateBytes = 0 } = (await statusOf(client, cluster, receiver)) ?? {};
    console.log(
      `p99 during against before: ${(clean.p99Ms / before.p99Ms).toFixed(2)}; the state has ${Math.round(stateBytes / 2 ** 20)} MiB`,
    );
    const after = await during(load, () => sleep(BEFORE_MS));
    sayWrites("after", after);
    await leaveBehind(transfer);
    const random = new SeededRandom(settings.seed);
    const gapMsMax = Math.min(GAP_MS_MAX, Math.max(1_000, Math.round(clean.seconds * 400)));
    const disturbed = await during(load, async () => {
      cluster.start(receiver);
      await SteadyCalls.during(cluster, () =>
        killAround(transfer, settings.kills, { random, gapMsMax, report: (line) => console.log(line) }),
      );
      const startMs = performance.now();
      await caughtUp(transfer);
      console.log(`caught up ${((performance.now() - startMs) / 1000).toFixed(1)} s after the last kill`);
    });
    sayWrites(`snapshot sent, ${settings.kills} kills`, disturbed);
    const end = await load.finish();
    const difference = await differenceOfReplicas(cluster);
    const faults = [
      ...before.failures,
      ...after.failures,
      ...clean.failures,
      ...disturbed.failures,
      ...end.failures,
      ...end.violations,
    ];
    if (difference !== undefined) faults.push(difference);
    console.log(
      `${end.keysChecked} keys compared with what was acknowledged; replicas ${difference === undefined ? "equal" : "DIFFER"}`,
    );
    return faults;
  } finally {
    load?.kill();
    client.close();
  }
}

const options = {
  plain: FLAG,
  keys: whole(1_000_000),
  bytes: whole(256),
  kills: whole(20),
  rate: whole(150),
  seed: whole(1, 0),
};
await runCheck({ usage: USAGE, options }, (settings) =>
  onPackagedCluster(
    { name: "transfer", nodes: 3, plain: settings.plain, startArguments: START_ARGUMENTS },
    (cluster) => run(cluster, settings),
  ),
);
