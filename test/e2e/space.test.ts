import { join } from "node:path";
import t from "tap";
import type { Client } from "../../src/client/client.ts";
import { present } from "../../src/core/base/assert.ts";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { withScope } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const TIMEOUT_MS = 60_000;

/** Starts the node of `dir`, made if it is not there, with these settings; it stops afterwards. */
async function withNode(
  dir: string,
  startArguments: readonly string[],
  use: (client: Client, cluster: DevCluster) => Promise<void>,
): Promise<void> {
  await withScope(async (scope) => {
    const cluster = await startCluster(scope, { dir, nodes: 1, hasHttp: true, startArguments });
    await use(await cluster.client({ timeoutMs: TIMEOUT_MS }), cluster);
  });
}

t.test(
  "below the reserve and above the quota writes are refused, reads and deletes are not, and it ends by itself",
  { timeout: 300_000 },
  async (t) => {
    await withDirectory(async (directory) => {
      const dir = join(directory, "nodes");
      await withNode(dir, [], async (client) => {
        await client.putAll([
          ["a", "1"],
          ["b", "1"],
          ["kept", "1"],
        ]);
      });
      for (const settings of [
        ["--disk-reserve", "8000TiB"],
        ["--disk-quota", "1KiB"],
      ]) {
        await withNode(dir, settings, async (client, cluster) => {
          const refused = client.put("c", "1", { timeoutMs: 30_000 });
          const refusal = await refused.catch((error: unknown) => error);
          t.match(refusal, { failure: { code: "no_space", outcome: "not_applied" } });
          const leased = client.grantLease({ ttlMs: 60_000, timeoutMs: 30_000 });
          const unleased = await leased.catch((error: unknown) => error);
          t.match(unleased, { failure: { code: "no_space" } });
          t.match(await client.get("kept"), { record: { version: 1 } });
          await client
            .delete(settings[0] === "--disk-quota" ? "b" : "a")
            .then(() => t.pass("a delete passes"));
          await client
            .compact(1)
            .catch((error: unknown) => t.match(error, { failure: { code: /^(?!no_space)/ } }));
          // After a compaction, a write first waits to see whether that has made space.
          const answer = await fetch(`${cluster.urls()[0]}/kv/set?key=c&value=1&timeout=30s`, {
            method: "POST",
          });
          t.equal(answer.status, 507);
          t.match(await answer.json(), { code: "no_space", outcome: "not_applied" });
          const [address] = cluster.addresses();
          if (address !== undefined)
            t.match((await client.status(address)).alarms, [/writes need a (?:leader|quorum)/]);
        });
      }
      await withNode(dir, [], async (client) => {
        await client.put("c", "1");
        const keys: string[] = [];
        for await (const { key } of client.scan({ prefix: "" })) keys.push(Buffer.from(key).toString());
        t.same(keys, ["c", "kept"], "refused writes were not applied, and deleted keys are gone");
      });
    });
  },
);

t.test(
  "deletes and a compaction give their space back, although no write follows",
  { timeout: 300_000 },
  async () => {
    await withDirectory(async (directory) => {
      await withNode(join(directory, "nodes"), [], async (client, cluster) => {
        const stateBytes = async () =>
          (await client.status(present(cluster.addresses()[0], "runs"))).stateBytes;
        // One flush trims only the oldest changes, and their keys stay.
        for (let batch = 0; batch < 100; batch++) {
          const prefix = `${batch < 40 ? "kept" : "gone"}/${batch}`;
          await client.putAll(
            Array.from({ length: 100 }, (_, key) => [`${prefix}/${key}`, "v".repeat(1000)]),
          );
        }
        await until("the values are on disk", async () => (await stateBytes()) > 12_000_000);
        const { revision } = await client.deleteRange({ prefix: "gone/" });
        await client.compact(revision);
        await until("the deleted values are gone", async () => (await stateBytes()) < 9_000_000);
      });
    });
  },
);
