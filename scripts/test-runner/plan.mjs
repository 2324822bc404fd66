// Which test files run, in which order, and how long they will take.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";

export const TESTS = new URL("../../build/test/", import.meta.url);
/** A file's place or name says when it runs (test/README.md). */
const isNightly = (path) => path.endsWith(".nightly.test.js");
const isLong = (path) => /^(?:compat|e2e)\//.test(path) || path.endsWith(".long.test.js") || isNightly(path);
const isTidy = (path) => path.startsWith("tidy/") && !isLong(path);

const readJson = (url, fallback) => (existsSync(url) ? JSON.parse(readFileSync(url, "utf8")) : fallback);
const FAILURES = new URL("../failed-tests.json", TESTS);
const failures = new Set(readJson(FAILURES, []));

/** The files of each flag. Several flags select the files that they have in common. */
export const SELECTIONS = {
  all: () => true,
  long: (path) => !isQuick(path),
  merge: (path) => !isNightly(path),
  tidy: isTidy,
  "skip-tidy": (path) => !isTidy(path),
  failed: (path) => failures.has(path),
};

/** Committed, so that a fresh clone also starts the slow files first. */
const TIMES = new URL("seconds.json", import.meta.url);
const SAVED_SECONDS_MIN = 3;
const savedSeconds = readJson(TIMES, {});
const secondsOfFile = (file) => savedSeconds[file] ?? (isLong(file) ? 20 : 0.5);
const secondsOf = (files) => files.reduce((sum, file) => sum + secondsOfFile(file), 0);

/** `npm test` runs the files that take less than this, and the main path on a real cluster. */
const QUICK_SECONDS = 4;
const MAIN_PATH = "e2e/main-path.test.js";
const isQuick = (file) => file === MAIN_PATH || (!isLong(file) && secondsOfFile(file) < QUICK_SECONDS);

/** The files that the flags and words of the command line select, as paths below build/test. */
export function chosenFiles(flags, words) {
  const paths = existsSync(TESTS) ? readdirSync(TESTS, { recursive: true }) : [];
  const all = paths.filter((path) => path.endsWith(".test.js")).sort();
  if (flags.length + words.length === 0) return all.filter(isQuick);
  const files = all.filter((path) => flags.every((flag) => SELECTIONS[flag](path)));
  return words.length === 0 ? files : files.filter((path) => words.some((word) => path.includes(word)));
}

export const sharesClusters = (file) =>
  /^import .*\/shared-cluster\.js"/m.test(readFileSync(new URL(file, TESTS), "utf8"));

/**
 * Files with the same name here run in one process. They share clusters, or code that would otherwise be loaded and
 * optimised in every process, which takes longer than most tests.
 */
function jobNameOf(file) {
  if (sharesClusters(file)) return "shared clusters";
  // Tests of commands start daemons and wait for them, as long tests do.
  if (isLong(file) || /^cli\/kv/.test(file)) return file;
  return /^(?:(?:core|gateway|node|tools)\/)?[^/]*/.exec(file)[0];
}

/** The files of each job. The longest jobs go first, so that none is left at the end. */
export function jobsOf(files) {
  const jobs = new Map();
  for (const file of files) {
    const name = jobNameOf(file);
    jobs.set(name, [...(jobs.get(name) ?? []), file]);
  }
  return [...jobs.values()].sort((left, right) => secondsOf(right) - secondsOf(left));
}

/** One of `count` parts that take about equally long. `number` starts at 1. */
export function shardOf(files, number, count) {
  const shards = Array.from({ length: count }, () => []);
  for (const job of jobsOf(files))
    shards.reduce((least, shard) => (secondsOf(shard) < secondsOf(least) ? shard : least)).push(...job);
  return shards[number - 1];
}

/**
 * Removes a lane's next job from `jobs`. A simulation keeps a core busy, while a real cluster mostly waits but has timeouts.
 * So only some lanes prefer simulations, and the two kinds overlap for the whole run.
 */
export function takeJob(jobs, prefersSimulations) {
  const preferred = jobs.findIndex(([file]) => file.startsWith("lab/") === prefersSimulations);
  return jobs.splice(Math.max(preferred, 0), 1)[0];
}

export function estimate(files, lanes) {
  const seconds = Math.max(secondsOf(files) / lanes, ...jobsOf(files).map(secondsOf));
  return seconds <= 60 ? "less than a minute" : `about ${Math.ceil(seconds / 60)} minutes`;
}

export function saveSeconds(results) {
  for (const { file, seconds, isPassed } of results) if (isPassed) savedSeconds[file] = Math.ceil(seconds);
  const slow = chosenFiles(["all"], []).filter(
    (file) => isLong(file) || savedSeconds[file] >= SAVED_SECONDS_MIN,
  );
  writeFileSync(TIMES, `${JSON.stringify(savedSeconds, slow, 2)}\n`);
}

/** A file counts as failed until it passes, also across runs of other files. */
export function saveOutcome({ file, isPassed }) {
  if (isPassed) failures.delete(file);
  else failures.add(file);
  writeFileSync(FAILURES, JSON.stringify([...failures]));
}
