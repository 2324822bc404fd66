import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCheck } from "../../framework/long-check.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { isPossible, KEPT_SEEDS, type KeptSeed, missedBy } from "../../framework/simulation/kept-seeds.ts";
import { RUNS } from "../../framework/simulation/swarm-run.ts";

const FILE = "test/framework/simulation/kept-seeds.ts";
const USAGE = `npm run check -- seeds

Runs each seed of ${FILE}. If one no longer reaches its case, this writes the lowest seed
that does into the file. The check fails if a seed breaks a rule, or if no seed reaches a case.`;

/** The tests run the lower ones anyway. */
const FIRST_SEED = 7;
const LAST_SEED = 100_000;
const RUNS_MAX = 200;

const taken = new Set(KEPT_SEEDS.map(({ seed }) => seed));

/** The seeds that are worth a run, the kept one first. */
function* candidatesFor(kept: KeptSeed): Generator<number> {
  if (isPossible(kept)) yield kept.seed;
  for (let seed = FIRST_SEED; seed <= LAST_SEED; seed++)
    if (!taken.has(seed) && isPossible({ ...kept, seed })) yield seed;
}

/** Returns the seed that reaches the case, or why there is no such seed. */
async function search(kept: KeptSeed): Promise<number | string> {
  let runs = 0;
  for (const seed of candidatesFor(kept)) {
    const { failure, counts } = await RUNS[kept.run](seed);
    if (failure !== undefined) return failure;
    if (missedBy({ ...kept, seed }, counts).length === 0) return seed;
    if (++runs === RUNS_MAX) break;
  }
  return `none of ${runs} runs has counted ${kept.reaches.join(" and ")}`;
}

function replace(old: number, seed: number): void {
  const path = join(REPOSITORY, FILE);
  writeFileSync(path, readFileSync(path, "utf8").replace(`seed: ${old},`, `seed: ${seed},`));
  taken.add(seed);
}

await runCheck({ usage: USAGE, options: {} }, async () => {
  const faults: string[] = [];
  for (const kept of KEPT_SEEDS) {
    const found = await search(kept);
    if (typeof found === "string") faults.push(`${kept.about}: ${found}`);
    else if (found === kept.seed) console.log(`${kept.about}: seed ${found} stays`);
    else {
      replace(kept.seed, found);
      console.log(`${kept.about}: seed ${found} replaces ${kept.seed}`);
    }
  }
  return faults;
});
