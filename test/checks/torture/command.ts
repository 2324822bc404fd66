import { writeFileSync } from "node:fs";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { Balancer } from "../../framework/clusters/balancer.ts";
import { onPackagedCluster, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { FLAG, numeric, runCheck, TEXT, whole } from "../../framework/long-check.ts";
import type { TortureSummary } from "./torture.ts";
import { Torture } from "./torture.ts";

const USAGE = `npm run check -- torture [--rounds N] [--seed S] [-n 3|5] [--clients C] [--store-clients S] [--keep]
                         [--etcd-clients D] [--shards] [--relay] [--history FILE]

Kills and pauses nodes of a real cluster under load, round after round, and checks every answer that the
clients got: no acknowledged write lost, no read older than an acknowledged write, nothing executed twice,
service back each time a majority is up. C clients have keys of their own; S ask for every operation there
is, on keys that they share; D use the etcd API. The seed decides keys, requests and kills; timing is real.

--shards moves the keys between groups every four seconds, and aims at the leaders of those groups, too.
It has no clients of the etcd listeners, which refuse sharded keys.
--relay connects the C and S clients over WebSockets, through a balancer that restarts every few seconds.
--history writes the requests of the C and D clients as lines of JSON, for another checker.

${PLAIN_USAGE}`;

function printSummary(summary: TortureSummary, seed: number): void {
  const { rounds, acknowledgedWrites, unknownWrites, reads, keys, store, groups, serviceBackMs } = summary;
  const sorted = [...serviceBackMs].sort((left, right) => left - right);
  const median = Math.round(sorted[Math.floor(sorted.length / 2)] ?? 0);
  const worst = Math.round(sorted.at(-1) ?? 0);
  console.log(
    `seed ${seed}: ${rounds} rounds, ${keys} keys, ${acknowledgedWrites} writes acknowledged, ${unknownWrites} unknown, ` +
      `${reads} reads, ${summary.failedCalls} other calls failed; service back after ${median} ms (median), ${worst} ms (worst)`,
  );
  console.log(
    `${groups} groups of shared keys: ${store.changes} changes, ${store.refusals} refused by their conditions, ` +
      `${store.unknown} unknown; ${store.reads} reads, ${store.sequentialReads} sequential ones`,
  );
  const { answers, events, progress, resumed } = summary.etcdApi;
  if (answers > 0)
    console.log(
      `through the etcd listeners: ${answers} answers; ${events} events and ${progress} progress reports ` +
        `watched, over ${resumed} broken streams`,
    );
}

async function restartingBalancer(urls: readonly string[]) {
  const balancer = await new Balancer(urls).start();
  let isDown = false;
  let ticks = 0;
  // It is down for one tick in twelve.
  const timer = setInterval(() => {
    if (isDown) void balancer.start();
    isDown = ++ticks % 12 === 0;
    if (isDown) balancer.stop();
  }, 300);
  const stop = (): void => {
    clearInterval(timer);
    balancer.stop();
    console.log(`the balancer has had ${balancer.connections} connections`);
  };
  return { url: balancer.url, [Symbol.dispose]: stop };
}

const options = {
  plain: FLAG,
  rounds: whole(10),
  seed: whole(process.pid, 0),
  nodes: { ...numeric(3, "3 or 5", (nodes) => nodes === 3 || nodes === 5), short: "n" },
  clients: whole(16),
  "store-clients": whole(9),
  "etcd-clients": whole(6, 0),
  keep: FLAG,
  shards: FLAG,
  relay: FLAG,
  history: TEXT,
};
await runCheck({ usage: USAGE, options }, (settings) => {
  const {
    rounds,
    seed,
    nodes,
    clients,
    "store-clients": storeClients,
    keep,
    plain,
    shards: isSharded,
    history,
  } = settings;
  const etcdClients = isSharded || plain ? 0 : settings["etcd-clients"];
  return onPackagedCluster({ name: "torture", nodes, keep, plain }, async (cluster, directory) => {
    console.log(`seed ${seed}, ${nodes} nodes in ${directory}, ${clients} clients`);
    const random = new SeededRandom(seed);
    using balancer = settings.relay ? await restartingBalancer(cluster.urls()) : undefined;
    const access = balancer && { ...cluster.access, endpoints: [balancer.url] };
    const plan = { access, rounds, clients, storeClients, etcdClients, thinkMsMax: 40, isSharded };
    const run = new Torture(cluster, plan, { random, report: (line) => console.log(line) });
    const summary = await run.run();
    printSummary(summary, seed);
    if (isSharded) console.log(`${summary.moves} moves of shards`);
    if (history !== undefined) writeFileSync(history, `${run.lines.join("\n")}\n`);
    const { violation } = summary;
    if (violation === undefined) return [];
    for (const line of run.linesOf(violation)) console.log(line);
    return [`${violation.key}: ${violation.message} (seed ${seed})`];
  });
});
