import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCheck } from "../../framework/long-check.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { KEPT_SEEDS, type KeptSeed, reachCase } from "../../framework/simulation/kept-seeds.ts";

const FILE = "test/framework/simulation/kept-seeds.ts";
const USAGE = `npm run check -- seeds

Runs each seed of ${FILE}. If one no longer reaches its case, this writes the lowest seed
that does into the file. The check fails if a seed breaks a rule, or if no seed reaches a case.`;

function replace({ about }: KeptSeed, seed: number): void {
  const path = join(REPOSITORY, FILE);
  const text = readFileSync(path, "utf8");
  const start = text.lastIndexOf("seed: ", text.indexOf(about));
  writeFileSync(path, text.slice(0, start) + text.slice(start).replace(/\d+/, String(seed)));
}

await runCheck({ usage: USAGE, options: {} }, async () => {
  const faults: string[] = [];
  for (const kept of KEPT_SEEDS) {
    const { seed, failure } = await reachCase(kept, console.log);
    if (failure !== undefined) faults.push(`${kept.about}: ${failure}`);
    else if (seed === kept.seed) console.log(`${kept.about}: seed ${seed} stays`);
    else {
      replace(kept, seed);
      console.log(`${kept.about}: seed ${seed} replaces ${kept.seed}`);
    }
  }
  return faults;
});
