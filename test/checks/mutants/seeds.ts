import { StorageTrial } from "../../../src/lab/storage-trial.ts";
import { RUNS, runSeed } from "../../framework/simulation/swarm-run.ts";

/** Runs seeds FIRST to LAST of this very build, a line of JSON each, and ends with the first that fails. */
const [first, last] = process.argv.slice(2).map(Number);
const run = RUNS[process.argv[4] as keyof typeof RUNS] ?? runSeed;
// The trial would notice most mutants of the storage first, and they would then prove nothing about the cluster's oracles.
if (run === runSeed) StorageTrial.prototype.run = async () => new Map();

for (let seed = first ?? 1; seed <= (last ?? 1); seed++) {
  const { failure } = await run(seed);
  console.log(JSON.stringify({ seed, failure }));
  if (failure !== undefined) break;
}
