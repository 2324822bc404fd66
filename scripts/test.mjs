// Runs the test files that the build made, and prints a line for each.
//   npm test                        all but the long ones
//   npm test -- kv/ wire/fields     files whose path contains one of these words
//   npm run test:long               only the long ones
//   npm test -- --all               both
//   npm test -- --merge             all but a few long ones, which CI runs at night
//   npm test -- --no-skips          a skipped test fails its file
import { availableParallelism, constants } from "node:os";
import { chosenFiles, estimate, jobsOf, saveSeconds, sharesClusters } from "./test-runner/plan.mjs";
import { TestProcess } from "./test-runner/test-process.mjs";

/** More than the cores, because tests of real clusters mostly wait. */
const LANES = Math.min(availableParallelism() + 2, 8);

const SLOWEST_SHOWN = 20;

const allowsSkips = !process.argv.includes("--no-skips");
const words = process.argv.slice(2).filter((word) => word !== "--no-skips");
const files = chosenFiles(words);
if (files.length === 0) {
  console.error(`no test file has ${words.join(" or ")} in its path; \`npm run build\` makes the files`);
  process.exit(2);
}
console.log(`${files.length} test files, ${estimate(files, LANES)}`);

const running = new Set();
process.on("exit", () => {
  for (const one of running) one.end();
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
  process.on(signal, () => process.exit(128 + constants.signals[signal]));

const jobs = jobsOf(files);
const results = [];

/** Takes jobs until none is left. A process serves many files: loading tap takes longer than most of them. */
async function lane() {
  const tests = new TestProcess();
  running.add(tests);
  for (let job = jobs.shift(); job !== undefined; job = jobs.shift()) {
    for (const file of job) {
      const result = await tests.run(file);
      results.push(result);
      const { isPassed, seconds } = result;
      console.log(`${isPassed ? "ok" : "NOT OK"} ${results.length}/${files.length} ${file} ${seconds} s`);
      if (isPassed) continue;
      console.log(result.report);
      await tests.finish();
    }
    // This also ends the clusters that the files of the job shared.
    if (job.some(sharesClusters)) await tests.finish();
  }
  await tests.finish();
}

await Promise.all(Array.from({ length: LANES }, lane));
saveSeconds(results);
if (results.length > SLOWEST_SHOWN)
  for (const { file, seconds } of results
    .toSorted((one, other) => other.seconds - one.seconds)
    .slice(0, SLOWEST_SHOWN))
    console.log(`slowest: ${file} ${seconds} s`);
const skipped = results.flatMap(({ file, skips }) => skips.map((skip) => `skipped: ${file}: ${skip}`));
const failed = results
  .filter(({ isPassed, skips }) => !isPassed || (!allowsSkips && skips.length > 0))
  .map(({ file }) => `failed: ${file}`);
for (const line of [...skipped, ...failed]) console.log(line);
console.log(`finished in ${Math.round(process.uptime())} s`);
console.log(`${files.length - failed.length} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 ? 0 : 1;
