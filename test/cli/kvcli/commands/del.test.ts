import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { runAt } from "../../../framework/processes/run-at.ts";

const cluster = await sharedCluster(1);

t.test("del refuses --dry-run for a key, and keeps the key", async (t) => {
  await cluster.kvcli("put", "a", "1");
  t.match(await runAt(cluster, KVCLI, ["del", "a", "--dry-run"]), { status: 2, stderr: /requires --prefix/ });
  t.match(await cluster.kvcli("get", "a"), { status: 0 });
});
