import { openClient } from "../../../src/client/open.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { onPackagedCluster, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { SteadyCalls } from "../../framework/clusters/steady-calls.ts";
import {
  type Faults,
  FLAG,
  OPTIONAL_WHOLE,
  runCheck,
  UsageError,
  whole,
} from "../../framework/long-check.ts";
import { measureCatchUp } from "./catch-up.ts";
import { sendCrowd } from "./crowd.ts";
import { holdIdleConnections } from "./idle-connections.ts";
import { holdIdleLinks } from "./idle-links.ts";
import { fireAtLeader } from "./under-fire.ts";

const USAGE = `npm run check -- hardship catch-up [--writes 100000]
npm run check -- hardship datagrams [--count 100000] [--burst 200] [--seed S]
npm run check -- hardship connections [--count 10000]
npm run check -- hardship crowd [--count 1000]
npm run check -- hardship links [--count 10000]

catch-up: kills a follower, makes that many writes, and starts it again; prints how long it took to
          catch up and what the others did meanwhile.
datagrams: fires random, truncated, replayed, mutated and forged datagrams at the leader's port under load, and
          as many at a socket that drops them; prints what was answered, and what service and memory did.
          It pauses for 2 ms after each burst. 1,000,000 take three minutes, and longer in smaller bursts.
          With --plain, a connected client also sends garbled messages.
connections: holds idle HTTP connections to a node, as many as the descriptors allow; prints how many it
          reached and what they cost.
crowd:    lets that many clients connect at the same moment and put without a pause; prints when all had
          been served, and whether there was an election.
links:    holds that many idle links at one node, and restarts another; prints what the links cost, and
          whether all of them stayed.

${PLAIN_USAGE}`;

async function catchUp(cluster: DevCluster, writes: number): Promise<Faults> {
  const result = await measureCatchUp(cluster, writes);
  const { beforePerSecond, duringPerSecond, catchUpMs, largestGapMs } = result;
  console.log(
    `${result.writes} writes missed, caught up after ${Math.round(catchUpMs)} ms; ` +
      `${Math.round(beforePerSecond)} writes/s before, ${Math.round(duringPerSecond)} during, ` +
      `longest pause ${Math.round(largestGapMs)} ms`,
  );
  return [];
}

const ROUNDS = 10;
/** The allowed growth of the leader's memory over all rounds, since its heap fluctuates. */
const GROWTH_BYTES_MAX = 64 * 2 ** 20;

async function datagrams(cluster: DevCluster, count: number, seed: number, burst: number): Promise<Faults> {
  const result = await fireAtLeader(cluster, count, new SeededRandom(seed), { rounds: ROUNDS, burst });
  const { answers, answeredBytes, sentBytes, writes, version, risen, faults } = result;
  console.log(`${count} hostile datagrams (${sentBytes} bytes), ${answers} answers (${answeredBytes} bytes)`);
  console.log(`${result.garbledMessages} garbled messages from a connected client`);
  console.log(`${writes} writes meanwhile, executed: ${version ?? 0}`);
  const { memoryBytes } = result;
  const mebibytes = memoryBytes.map((bytes) => Math.round(bytes / 2 ** 20));
  console.log(
    `write rate, relative to the rate while the datagrams went to another socket: ${result.service.toFixed(2)}`,
  );
  console.log(`memory of the leader after each tenth: ${mebibytes.join(", ")} MiB`);
  for (const [name, rise] of risen) console.log(`${name} ${rise}`);
  const problems = [...faults];
  if (answeredBytes > sentBytes) problems.push("more was answered than sent");
  if (version !== writes) problems.push("a write was lost or executed twice");
  if ((memoryBytes.at(-1) ?? 0) - (memoryBytes[0] ?? 0) > GROWTH_BYTES_MAX) problems.push("memory grew");
  return problems;
}

async function connections(cluster: DevCluster, count: number): Promise<Faults> {
  const client = await openClient({ ...cluster.access, timeoutMs: 30_000 });
  const result = await holdIdleConnections(cluster, count, () => client.put("idle", "1"));
  client.close();
  const { reached, stoppedBy, beforeKib, withKib, serves } = result;
  const each = Math.round(((withKib - beforeKib) * 1024) / Math.max(1, reached));
  console.log(`${reached} of ${count} idle connections; ${stoppedBy ?? "as many as were asked for"}`);
  console.log(`memory of the node: ${beforeKib} KiB before, ${withKib} KiB with them: ${each} bytes each`);
  if (!serves) return ["the node stopped serving"];
  console.log("it went on serving");
  return reached > 0 ? [] : ["no connection was opened"];
}

async function crowd(cluster: DevCluster, count: number): Promise<Faults> {
  const { connectedMs, doneMs, unserved, elections, transfers } = await sendCrowd(cluster, count);
  console.log(
    `${count} clients had an answer after ${Math.round(connectedMs)} ms, and were done after ${Math.round(doneMs)} ms`,
  );
  console.log(`${elections} elections, ${transfers} hand-overs for speed`);
  const faults = elections === 0 ? [] : ["there was an election"];
  return unserved === 0 ? faults : [...faults, `${unserved} clients were not served`];
}

async function links(cluster: DevCluster, count: number): Promise<Faults> {
  const { held, bytesEach, cores, lost } = await holdIdleLinks(cluster, count);
  console.log(`the node held ${held} links, and lost ${lost} of ${count}`);
  console.log(`each took ${Math.round(bytesEach / 1024)} KiB; together they took ${cores.toFixed(2)} cores`);
  console.log("another member restarted, and got its link back");
  return held >= count && lost === 0 ? [] : ["the node did not hold all links"];
}

const COUNTS: Readonly<Record<string, number>> = { connections: 10_000, crowd: 1_000, links: 10_000 };
const options = {
  plain: FLAG,
  writes: whole(100_000),
  count: OPTIONAL_WHOLE,
  seed: whole(1, 0),
  burst: whole(200),
  // This is the default. The flag stays because a released manual names it.
  encrypted: FLAG,
};
await runCheck({ usage: USAGE, options, positionalsMax: 1 }, (settings, [kind = ""]) => {
  const { writes, count = COUNTS[kind] ?? 100_000, seed, burst, plain } = settings;
  const checks = new Map<string, (cluster: DevCluster) => Promise<Faults>>([
    ["catch-up", (cluster) => SteadyCalls.during(cluster, () => catchUp(cluster, writes))],
    ["datagrams", (cluster) => datagrams(cluster, count, seed, burst)],
    ["connections", (cluster) => connections(cluster, count)],
    ["crowd", (cluster) => SteadyCalls.during(cluster, () => crowd(cluster, count))],
    ["links", (cluster) => links(cluster, count)],
  ]);
  const check = checks.get(kind);
  if (check === undefined) throw new UsageError(`name one of ${[...checks.keys()].join(", ")}`);
  return onPackagedCluster({ name: "hardship", nodes: 3, plain }, check);
});
