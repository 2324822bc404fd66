import t from "tap";
import { ADVICE, KEPT_SEEDS, missedBy } from "../framework/simulation/kept-seeds.ts";
import { runShardSeed } from "../framework/simulation/swarm-run.ts";

const SEEDS = KEPT_SEEDS.filter(({ run }) => run === "shard-swarm");
/** Enough for a machine that has other things to do. */
t.setTimeout(SEEDS.length * 180_000);

for (const kept of SEEDS) {
  t.test(`kept seed ${kept.seed}: the groups act as one store while ${kept.about}`, async (t) => {
    const { failure, counts, answered } = await runShardSeed(kept.seed);
    t.equal(failure, undefined, failure ?? "clean");
    t.ok(answered > 50, "enough has happened");
    t.same(missedBy(kept, counts), [], ADVICE);
  });
}
