import t from "tap";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { servingLeader } from "../framework/clusters/leader.ts";
import { withClient, withDirectory } from "../framework/clusters/with-cluster.ts";

t.test(
  "a killed leader is replaced on proof, before its silence would count",
  { timeout: 300_000, skip: process.platform !== "linux" && "only Linux reports the refusals" },
  (t) =>
    withDirectory(async (dir) => {
      const cluster = await DevCluster.up({ dir, nodes: 3, startArguments: ["--election-timeout", "60s"] });
      try {
        await withClient(cluster, async (client) => {
          await client.put("key", "before", { timeoutMs: 30_000 });
          await cluster.kill(await servingLeader(cluster));
          await t.resolves(client.put("key", "after", { timeoutMs: 30_000 }));
        });
      } finally {
        await cluster.down();
      }
    }),
);
