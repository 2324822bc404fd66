import t from "tap";
import { KEPT_SEEDS, reachCase } from "../framework/simulation/kept-seeds.ts";

// A search for a case takes many runs. The runner still ends a file that falls silent.
t.setTimeout(0);

for (const kept of KEPT_SEEDS.filter(({ run }) => run === "shard-swarm")) {
  t.test(`the groups act as one store while ${kept.about}`, async (t) => {
    const result = await reachCase(kept, (line) => t.comment(line));
    t.equal(result.failure, undefined, result.failure ?? "clean");
    t.ok("answered" in result && Number(result.answered) > 50, "enough has happened");
  });
}
