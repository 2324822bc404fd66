import t from "tap";
import { KEPT_SEEDS } from "../framework/simulation/kept-seeds.ts";
import { RUNS, runSeed } from "../framework/simulation/swarm-run.ts";

/** SEEDS=a..b runs those instead. */
const ASKED = process.env["SEEDS"];
const [FIRST, LAST] = (ASKED ?? "5..5").split("..").map(Number) as [number, number];

const seeds = Array.from({ length: 1 + LAST - FIRST }, (_, index) => FIRST + index);
const kept = ASKED === undefined ? KEPT_SEEDS.filter(({ run }) => run !== "shard-swarm") : [];

// The runner still ends a file that falls silent.
t.setTimeout(0);

for (const seed of seeds) {
  t.test(`seed ${seed}: nothing acknowledged is lost, and the cluster recovers`, async (t) => {
    const { failure, virtualMs, answered } = await runSeed(seed);
    t.equal(failure, undefined, failure ?? "clean");
    t.ok(virtualMs >= 60_000 && answered >= 1000, `${virtualMs} ms, ${answered} answers`);
  });
}

for (const one of kept) {
  t.test(`the invariants hold in seed ${one.seed}, kept because ${one.about}`, async (t) => {
    const { failure } = await RUNS[one.run](one.seed);
    t.equal(failure, undefined, failure ?? "clean");
  });
}
