import { execFile } from "node:child_process";
import { promisify } from "node:util";
import t from "tap";
import type { SimulationResult } from "../../src/lab/simulation.ts";
import { FAULTS } from "../../src/lab/world/swarm-plan.ts";
import { moduleAt } from "../framework/repository.ts";
import { runSeed } from "../framework/simulation/swarm-run.ts";

t.setTimeout(0);

const SMALL = { faultsForMs: 5000 };
const TRANSPORTS = ["packets", "encrypted"] as const;

/** A small cluster with each transport, run twice. */
const SEEDS = [67, 34];
const runs = new Map<string, { first: SimulationResult; again: SimulationResult }>();

t.before(async () => {
  for (const seed of SEEDS) {
    const first = await runSeed(seed, SMALL);
    runs.set(first.plan.transport, { first, again: await runSeed(seed, SMALL) });
  }
});

for (const transport of TRANSPORTS) {
  t.test(`the same seed gives the same run to the byte, over ${transport}`, async (t) => {
    const { first, again } = runs.get(transport) ?? {};
    t.ok(first !== undefined);
    t.equal(first?.failure, undefined, first?.failure ?? "clean");
    t.strictSame(again, first);
  });
}

t.test("a seed gives the same run alone in another process as after other seeds", async (t) => {
  const { seed, digest } = runs.get("encrypted")?.again ?? {};
  const program = `const { runSeed } = await import("${moduleAt(import.meta, "../framework/simulation/swarm-run.ts")}");
    console.log((await runSeed(${seed}, ${JSON.stringify(SMALL)})).digest);`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);
  t.equal(Number(stdout), digest);
});

t.test("another seed gives another run", async (t) => {
  t.not(runs.get("packets")?.first.digest, runs.get("encrypted")?.first.digest);
});

t.test("a run in which too little happens has failed", async (t) => {
  const few = await runSeed(21, { faultsForMs: 1000, answersMin: 1, faultKindsMin: FAULTS.length + 1 });
  t.match(few.failure, /a run injects enough kinds of faults/);
});
