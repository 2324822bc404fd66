import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { type Faults, onScratchCluster } from "../../framework/long-check.ts";
import { runProgram } from "../../framework/processes/programs.ts";
import { pageFaults } from "../../framework/storage/page-faults.ts";

const PREFIX = "refilled/";
const VALUE_BYTES = [1500, 100_000, 4096, 16_000, 200_000];
const BATCH_BYTES = 500_000;
const WRITERS = 4;
const KILL_MS_MAX = 8000;
const WAIT_MS = 300_000;

/** Three encrypted nodes fill their stores and empty them again, round after round. */
export function refill(seed: number, rounds: number, megabytes: number): Promise<Faults> {
  return onScratchCluster({ name: "refill", nodes: 3, isEncrypted: true }, async (cluster, directory) => {
    const random = new SeededRandom(seed);
    const client = await openClient({ ...cluster.access, timeoutMs: WAIT_MS });
    const dropHistory = async () => client.compact((await client.get(PREFIX)).revision);
    try {
      for (let round = 1; round <= rounds; round++) {
        const bytes = VALUE_BYTES[round % VALUE_BYTES.length] as number;
        const [keys] = await Promise.all([fill(client, megabytes, bytes), killOne(cluster, random)]);
        // This moves the values into the rows of their keys, so that the delete frees their pages in its own flushes.
        if (round % 2 === 1) await dropHistory();
        await kvadm(cluster, "snapshot", "save", join(directory, "saved.snap"), "--force");
        const emptied = client.deleteRange({ prefix: PREFIX }).finally(dropHistory);
        const [{ count }] = await Promise.all([emptied, killOne(cluster, random)]);
        assert.equal(count, keys);
        await kvadm(cluster, "check");
        console.log(
          `round ${round}: ${keys} keys of ${bytes} bytes were stored and deleted, and the replicas are equal`,
        );
      }
    } finally {
      client.close();
    }
    await cluster.down();
    const repairs = cluster
      .list()
      .flatMap(
        ({ log }) =>
          readFileSync(log, "utf8").match(/.*(?:repairing_free_pages|state_rebuilt|state_lost).*/g) ?? [],
      );
    return [...repairs, ...(await pageFaults(cluster.list().map(({ dir }) => dir)))];
  });
}

/** Returns the number of keys. */
async function fill(client: Client, megabytes: number, bytes: number) {
  const [value, length] = [Buffer.alloc(bytes, "v"), Math.floor(BATCH_BYTES / bytes)];
  let keys = 0;
  const write = async () => {
    while (keys * bytes < megabytes * 1e6)
      await client.putAll(Array.from({ length }, () => [`${PREFIX}${1e6 + keys++}`, value] as const));
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  return keys;
}

/** A later shrink would hide pages that have leaked, so the census is also taken after each kill. */
async function killOne(cluster: DevCluster, random: SeededRandom) {
  await sleep(random.below(KILL_MS_MAX));
  for (const { id, state } of cluster.list()) assert.notEqual(state, "stopped", `${id} has ended by itself`);
  const { id, dir } = random.pick(cluster.list());
  await cluster.kill(id);
  assert.deepEqual(await pageFaults([dir]), []);
  cluster.start(id);
  await cluster.waitForAnswer(id, WAIT_MS);
}

async function kvadm(cluster: DevCluster, ...args: string[]) {
  const access = [
    "--endpoints",
    cluster.endpoints().join(),
    "--key-file",
    cluster.keyFile ?? "",
    "--timeout",
    `${WAIT_MS}ms`,
  ];
  const { status, stdout, stderr } = await runProgram("kvadm", [...args, ...access], {
    timeoutMs: 2 * WAIT_MS,
  });
  assert.equal(status, 0, `kvadm ${args[0]}: ${stdout}${stderr}`);
}
