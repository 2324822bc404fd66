import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { openClient } from "../../src/client/open.ts";
import { DevCluster } from "../../src/dev/cluster.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { measureCatchUp } from "./catch-up.ts";
import { sendCrowd } from "./crowd.ts";
import { holdIdleConnections } from "./idle-connections.ts";
import { fireAtLeader } from "./under-fire.ts";

const USAGE = `npm run hardship -- catch-up [--writes 100000]
npm run hardship -- datagrams [--count 100000] [--burst 200] [--seed S] [--encrypted]
npm run hardship -- connections [--count 10000]
npm run hardship -- crowd [--count 1000] [--encrypted]

catch-up: kills a follower, writes so often, starts it again; prints how long it took to catch up and
          what the others did meanwhile.
datagrams: fires random, truncated, replayed, mutated and forged datagrams at the leader's port under load, and
          as many at a socket that drops them; prints what was answered, and what service and memory did.
          It pauses for 2 ms after each burst. 1,000,000 take three minutes, and longer in smaller bursts.
connections: holds idle HTTP connections to a node, as many as the descriptors allow; prints how many it
          reached and what they cost.
crowd:    lets that many clients connect at the same moment and put without a pause; prints when all had
          been served, and whether the leader stayed.

Exit codes: 0 clean, 1 something broke, 2 usage.`;

async function catchUp(cluster: DevCluster, writes: number): Promise<number> {
  const result = await measureCatchUp(cluster, writes);
  const { beforePerSecond, duringPerSecond, catchUpMs, largestGapMs } = result;
  console.log(
    `${result.writes} writes missed, caught up after ${Math.round(catchUpMs)} ms; ` +
      `${Math.round(beforePerSecond)} writes/s before, ${Math.round(duringPerSecond)} during, ` +
      `longest pause ${Math.round(largestGapMs)} ms`,
  );
  return 0;
}

const ROUNDS = 10;
/** The allowed growth of the leader's memory over all rounds, since its heap fluctuates. */
const GROWTH_BYTES_MAX = 64 * 2 ** 20;

async function datagrams(cluster: DevCluster, count: number, seed: number, burst: number): Promise<number> {
  const result = await fireAtLeader(cluster, count, new SeededRandom(seed), { rounds: ROUNDS, burst });
  const { answers, answeredBytes, sentBytes, writes, version, risen, faults } = result;
  console.log(`${count} hostile datagrams (${sentBytes} bytes), ${answers} answers (${answeredBytes} bytes)`);
  console.log(`${result.garbledMessages} garbled messages from a client of good standing`);
  console.log(`${writes} writes meanwhile, executed: ${version ?? 0}`);
  const { memoryBytes } = result;
  const mebibytes = memoryBytes.map((bytes) => Math.round(bytes / 2 ** 20));
  console.log(`writes a second, to those while a mere socket was fired at: ${result.service.toFixed(2)}`);
  console.log(`memory of the leader after each tenth: ${mebibytes.join(", ")} MiB`);
  for (const [name, rise] of risen) console.log(`${name} ${rise}`);
  const problems = [...faults];
  if (answeredBytes > sentBytes) problems.push("more was answered than sent");
  if (version !== writes) problems.push("a write was lost or executed twice");
  if ((memoryBytes.at(-1) ?? 0) - (memoryBytes[0] ?? 0) > GROWTH_BYTES_MAX) problems.push("memory grew");
  for (const problem of problems) console.log(`FAULT ${problem}`);
  return problems.length === 0 ? 0 : 1;
}

async function connections(cluster: DevCluster, count: number): Promise<number> {
  const client = await openClient({ endpoints: cluster.addresses(), timeoutMs: 30_000 });
  const result = await holdIdleConnections(cluster, count, () => client.put("idle", "1"));
  client.close();
  const { reached, stoppedBy, beforeKib, withKib, serves } = result;
  const each = Math.round(((withKib - beforeKib) * 1024) / Math.max(1, reached));
  console.log(`${reached} of ${count} idle connections; ${stoppedBy ?? "as many as were asked for"}`);
  console.log(`memory of the node: ${beforeKib} KiB before, ${withKib} KiB with them: ${each} bytes each`);
  console.log(serves ? "it went on serving" : "FAULT it did not go on serving");
  return serves && reached > 0 ? 0 : 1;
}

async function crowd(cluster: DevCluster, count: number): Promise<number> {
  const { connectedMs, doneMs, unserved, hasKeptLeader } = await sendCrowd(cluster, count);
  console.log(
    `${count} clients had an answer after ${Math.round(connectedMs)} ms, and were done after ${Math.round(doneMs)} ms`,
  );
  console.log(hasKeptLeader ? "the leader stayed" : "FAULT there was an election");
  if (unserved > 0) console.log(`FAULT ${unserved} clients were not served`);
  return hasKeptLeader && unserved === 0 ? 0 : 1;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    writes: { type: "string", default: "100000" },
    count: { type: "string" },
    seed: { type: "string", default: "1" },
    burst: { type: "string", default: "200" },
    encrypted: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
const KINDS: Readonly<Record<string, (cluster: DevCluster) => Promise<number>>> = {
  "catch-up": (cluster) => catchUp(cluster, writes),
  datagrams: (cluster) => datagrams(cluster, count, seed, burst),
  connections: (cluster) => connections(cluster, count),
  crowd: (cluster) => crowd(cluster, count),
};
const COUNTS: Readonly<Record<string, string>> = { connections: "10000", crowd: "1000" };
const [kind = ""] = positionals;
const wanted = values.count ?? COUNTS[kind] ?? "100000";
const [writes, count, seed] = [values.writes, wanted, values.seed].map(Number) as [number, number, number];
const burst = Number(values.burst);
const run = KINDS[kind];
const areWhole = [writes, count, seed, burst].every((value) => Number.isSafeInteger(value) && value > 0);
if (values.help) console.log(USAGE);
else if (run === undefined || !areWhole) {
  console.error(USAGE);
  process.exitCode = 2;
} else {
  const directory = mkdtempSync(join(tmpdir(), "kvd-hardship-"));
  const isEncrypted = values.encrypted && (kind === "datagrams" || kind === "crowd");
  const cluster = await DevCluster.up({ dir: join(directory, "nodes"), nodes: 3, isEncrypted });
  try {
    process.exitCode = await run(cluster);
  } finally {
    await cluster.down();
    rmSync(directory, { recursive: true, force: true });
  }
}
