import { runSeed, runShardSeed } from "../lab/swarm-run.ts";

/** Runs seeds FIRST to LAST of this very build, a line of JSON each, and ends with the first that fails. */
const [first, last] = process.argv.slice(2).map(Number);
const run = process.argv[4] === "shard-swarm" ? runShardSeed : runSeed;

for (let seed = first ?? 1; seed <= (last ?? 1); seed++) {
  const { failure } = await run(seed);
  console.log(JSON.stringify({ seed, failure }));
  if (failure !== undefined) break;
}
