// Runs the test files that the build made, and prints a line for each.
import { availableParallelism, constants } from "node:os";
import { readOptions } from "./test-runner/options.mjs";
import { estimate, jobsOf, saveOutcome, saveSeconds, sharesClusters, takeJob } from "./test-runner/plan.mjs";
import { TestProcess } from "./test-runner/test-process.mjs";

/** More than the cores, because tests of real clusters mostly wait. */
const LANES = Math.min(availableParallelism() + 2, 8);
const SIMULATION_LANES = Math.ceil(LANES / 4);

const SLOWEST_SHOWN = 20;

const { files, bails, allowsSkips, savesTimes } = readOptions();
console.log(`${files.length} test files, ${estimate(files, LANES)}`);
const replay = process.env.PROPERTY_SEED ? `PROPERTY_SEED=${process.env.PROPERTY_SEED} ` : "";
if (replay) console.log(`${replay}seeds the property tests`);

const running = new Set();
process.on("exit", () => {
  for (const one of running) one.end();
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
  process.on(signal, () => process.exit(128 + constants.signals[signal]));

const jobs = jobsOf(files);
const results = [];

/** Takes jobs until none is left. A process serves many files: loading tap takes longer than most of them. */
async function lane(prefersSimulations) {
  const tests = new TestProcess();
  running.add(tests);
  while (jobs.length > 0) {
    const job = takeJob(jobs, prefersSimulations);
    for (const file of job) {
      const result = await tests.run(file);
      result.isPassed &&= allowsSkips || result.skips.length === 0;
      results.push(result);
      saveOutcome(result);
      const { isPassed, seconds } = result;
      console.log(`${isPassed ? "ok" : "NOT OK"} ${results.length}/${files.length} ${file} ${seconds} s`);
      if (isPassed) continue;
      console.log(result.report);
      if (bails) return finish();
      await tests.finish();
    }
    // This also ends the clusters that the files of the job shared.
    if (job.some(sharesClusters)) await tests.finish();
  }
  await tests.finish();
}

/** Abandons the files that are still running, and prints the summary. */
function finish() {
  jobs.length = 0;
  for (const one of running) one.end();
  if (savesTimes) saveSeconds(results);
  const unfinished = files.length - results.length;
  if (unfinished === 0 && results.length > SLOWEST_SHOWN) {
    const slowest = results.toSorted((one, other) => other.seconds - one.seconds).slice(0, SLOWEST_SHOWN);
    for (const { file, seconds } of slowest) console.log(`slowest: ${file} ${seconds} s`);
  }
  for (const { file, skips } of results) for (const skip of skips) console.log(`skipped: ${file}: ${skip}`);
  const failed = results.filter(({ isPassed }) => !isPassed);
  for (const { file } of failed) console.log(`failed: ${file}`);
  if (unfinished > 0)
    console.log(`stopped at the first failure, with ${unfinished} of ${files.length} files left`);
  if (failed.length > 0) console.log(`to rerun the failed files: ${replay}npm test -- --failed`);
  console.log(`finished in ${Math.round(process.uptime())} s`);
  const summary = `${results.length - failed.length} passed, ${failed.length} failed\n`;
  // An exit before the write has completed would cut off the output in a pipe.
  return new Promise(() => process.stdout.write(summary, () => process.exit(failed.length === 0 ? 0 : 1)));
}

await Promise.all(Array.from({ length: LANES }, (_, index) => lane(index < SIMULATION_LANES)));
await finish();
