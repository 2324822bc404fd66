import t from "tap";
import { servingLeader } from "../framework/clusters/leader.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { withClient } from "../framework/clusters/with-cluster.ts";

t.test(
  "a killed leader is replaced on proof, before its silence would count",
  { timeout: 300_000, skip: process.platform !== "linux" && "only Linux reports the refusals" },
  async (t) => {
    const cluster = await startCluster(t, { startArguments: ["--election-timeout", "60s"] });
    await withClient(cluster, async (client) => {
      await client.put("key", "before", { timeoutMs: 30_000 });
      await cluster.kill(await servingLeader(cluster));
      await t.resolves(client.put("key", "after", { timeoutMs: 30_000 }));
    });
  },
);
