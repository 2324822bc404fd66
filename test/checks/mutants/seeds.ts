import { StorageTrial } from "../../../src/lab/storage-trial.ts";
import { RUNS, runSeed } from "../../framework/simulation/swarm-run.ts";

/** Runs seeds 1 to LAST of this very build, a line of JSON each, and ends with the first that fails. */
const last = Number(process.argv[2]);
const run = RUNS[process.argv[3] as keyof typeof RUNS] ?? runSeed;
// The trial would notice most mutants of the storage first, and they would then prove nothing about the cluster's oracles.
if (run === runSeed) StorageTrial.prototype.run = async () => new Map();

for (let seed = 1; seed <= last; seed++) {
  const { failure } = await run(seed);
  console.log(JSON.stringify({ seed, failure }));
  if (failure !== undefined) break;
}
