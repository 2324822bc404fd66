import t from "tap";
import { KEPT_SEEDS } from "../framework/simulation/kept-seeds.ts";
import { RUNS } from "../framework/simulation/swarm-run.ts";

// The runner still ends a file that falls silent.
t.setTimeout(0);

for (const kept of KEPT_SEEDS.filter(({ run }) => run === "shard-swarm")) {
  t.test(`the groups act as one store in seed ${kept.seed}, kept because ${kept.about}`, async (t) => {
    const result = await RUNS[kept.run](kept.seed);
    t.equal(result.failure, undefined, result.failure ?? "clean");
    t.ok("answered" in result && Number(result.answered) > 50, "enough has happened");
  });
}
