import t from "tap";
import { measureFailover } from "../checks/torture/failover.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";

t.test("no write fails when the leader is killed", { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t);
  const trials = await measureFailover(cluster, 3, () => undefined);
  const gaps = trials.map(({ gapMs }) => Math.round(gapMs)).sort((left, right) => left - right);
  t.comment(`after ${gaps.join(", ")} ms`);
  t.ok(
    trials.every(({ failedWrites }) => failedWrites === 0),
    "no caller saw a failure",
  );
});
