import t from "tap";
import { runShardSeed } from "./swarm-run.ts";

/** Three nodes each, with absences or damaged states among their faults. */
const SEEDS = [1016, 2006];
/** Room for a machine that has other things to do. */
t.setTimeout(SEEDS.length * 60_000);

for (const seed of SEEDS) {
  t.test(`seed ${seed}: shards move among faults, and the groups act as one store`, async (t) => {
    const { failure, counts, answered } = await runShardSeed(seed);
    t.equal(failure, undefined, failure ?? "clean");
    t.ok(counts.has("move:adopted") && answered > 50, "enough has happened");
  });
}
