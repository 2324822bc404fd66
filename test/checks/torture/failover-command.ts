import { onPackagedCluster, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { SteadyCalls } from "../../framework/clusters/steady-calls.ts";
import { FLAG, runCheck, whole } from "../../framework/long-check.ts";
import { measureFailover } from "./failover.ts";

const USAGE = `npm run check -- failover [--trials 20]

Kills the leader of three real nodes under load, again and again, and prints how long it took until a
write that was sent after the kill was acknowledged.

${PLAIN_USAGE}`;

await runCheck({ usage: USAGE, options: { plain: FLAG, trials: whole(20) } }, ({ trials, plain }) =>
  onPackagedCluster({ name: "failover", nodes: 3, plain }, async (cluster) => {
    const results = await SteadyCalls.during(cluster, () =>
      measureFailover(cluster, trials, ({ leader, gapMs, failedWrites }, index) => {
        console.log(
          `trial ${index}: ${leader} killed, writes went on after ${Math.round(gapMs)} ms, ${failedWrites} failed`,
        );
      }),
    );
    const gaps = results.map(({ gapMs }) => gapMs).sort((left, right) => left - right);
    const failed = results.reduce((sum, { failedWrites }) => sum + failedWrites, 0);
    const median = Math.round(gaps[Math.floor(gaps.length / 2)] ?? 0);
    const worst = Math.round(gaps.at(-1) ?? 0);
    console.log(`${trials} leaders killed: median ${median} ms, worst ${worst} ms; ${failed} writes failed`);
    return failed === 0 ? [] : [`${failed} writes failed`];
  }),
);
