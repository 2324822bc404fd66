import t from "tap";
import { measureCatchUp } from "../checks/torture/catch-up.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";

t.test(
  "a node that was down for many writes catches up while the others go on",
  { timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster(t);
    const { writes, beforePerSecond, duringPerSecond, catchUpMs, largestGapMs } = await measureCatchUp(
      cluster,
      20_000,
    );
    t.comment(
      `${writes} writes missed, caught up after ${Math.round(catchUpMs)} ms; ` +
        `${Math.round(beforePerSecond)} writes/s before, ${Math.round(duringPerSecond)} during, longest pause ${Math.round(largestGapMs)} ms`,
    );
    t.ok(writes >= 20_000, "many writes were missed");
    t.ok(duringPerSecond > 0, "writes were acknowledged meanwhile");
  },
);
