import t from "tap";
import { readLogOffline } from "../../src/node/storage/offline/offline-log.ts";
import { SystemCrypto } from "../../src/system/io/system-crypto.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";

const ROUNDS = 5;

/** The names of the stopped nodes whose log, read on its own, has an entry with `text` in it. */
async function holdersOf(cluster: DevCluster, text: string): Promise<readonly string[]> {
  const holders: string[] = [];
  for (const { id, dir } of cluster.list()) {
    await using log = await readLogOffline(dir, new SystemCrypto());
    for (const { value } of log.entries()) {
      if (Buffer.from(value.bytes).includes(text)) {
        holders.push(id);
        break;
      }
    }
  }
  return holders;
}

t.test(
  "an acknowledged write is in the logs of two nodes, wherever all are killed right after",
  { timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.client();
    const names = cluster.list().map(({ id }) => id);
    for (let round = 1; round <= ROUNDS; round++) {
      const marker = `marker-${round}-of-a-write`;
      await client.put(`durable/${round}`, marker);
      await Promise.all(names.map((name) => cluster.kill(name)));
      const holders = await holdersOf(cluster, marker);
      t.ok(holders.length >= 2, `round ${round}: found in ${holders.join(", ")}`);
      t.strictSame(
        await holdersOf(cluster, `never-written-${round}`),
        [],
        "what nobody wrote is found nowhere",
      );
      for (const name of names) cluster.start(name);
      await cluster.waitForLeader();
    }
    for (let round = 1; round <= ROUNDS; round++) {
      const { record } = await client.get(`durable/${round}`);
      t.equal(Buffer.from(record?.value ?? []).toString(), `marker-${round}-of-a-write`);
    }
  },
);
