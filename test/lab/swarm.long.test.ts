import t from "tap";
import { runSeed } from "../framework/simulation/swarm-run.ts";

/** SEEDS=a..b runs those instead. More run at night, in `swarm.nightly.test.ts`. */
const [FIRST, LAST] = (process.env["SEEDS"] ?? "5..5").split("..").map(Number) as [number, number];

const seeds = Array.from({ length: 1 + LAST - FIRST }, (_, index) => FIRST + index);

// The runner still ends a file that falls silent.
t.setTimeout(0);

for (const seed of seeds) {
  t.test(`seed ${seed}: nothing acknowledged is lost, and the cluster recovers`, async (t) => {
    const { failure, virtualMs, answered } = await runSeed(seed);
    t.equal(failure, undefined, failure ?? "clean");
    t.ok(virtualMs >= 60_000 && answered >= 1000, `${virtualMs} ms, ${answered} answers`);
  });
}
