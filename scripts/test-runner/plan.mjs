// Which test files run, in which order, and how long they will take.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";

export const TESTS = new URL("../../build/test/", import.meta.url);
/** A file's place or name says when it runs (test/README.md). */
const isNightly = (path) => path.endsWith(".nightly.test.js");
const isLong = (path) =>
  /^(?:compat|e2e|runbook)\//.test(path) || path.endsWith(".long.test.js") || isNightly(path);
/** The files of each flag. */
const SELECTIONS = { "--all": () => true, "--long": isLong, "--merge": (path) => !isNightly(path) };
const TIMES = new URL("../test-seconds.json", TESTS);

const lastSeconds = existsSync(TIMES) ? JSON.parse(readFileSync(TIMES, "utf8")) : {};
const secondsOfFile = (file) => lastSeconds[file] ?? usualSeconds(file);
const secondsOf = (files) => files.reduce((sum, file) => sum + secondsOfFile(file), 0);

/** Averages on two cores, used until the file has run in this clone. The lab's searches take longest, so they must start first. */
function usualSeconds(file) {
  if (isLong(file)) return file.startsWith("lab/") ? 60 : 20;
  return file.startsWith("cli/") ? 3 : 0.7;
}

/** The files that the words of the command line select, as paths below build/test. */
export function chosenFiles(words) {
  const paths = existsSync(TESTS) ? readdirSync(TESTS, { recursive: true }) : [];
  const all = paths.filter((path) => path.endsWith(".test.js")).sort();
  if (words.length === 0) return all.filter((path) => !isLong(path));
  const isFlag = (word) => Object.hasOwn(SELECTIONS, word);
  const files = all.filter(SELECTIONS[words.find(isFlag) ?? "--all"]);
  const parts = words.filter((word) => !isFlag(word));
  return parts.length === 0 ? files : files.filter((path) => parts.some((part) => path.includes(part)));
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
  return /^(?:(?:core|front|node|tools)\/)?[^/]*/.exec(file)[0];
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

export function estimate(files, lanes) {
  const seconds = Math.max(secondsOf(files) / lanes, ...jobsOf(files).map(secondsOf));
  return seconds <= 60 ? "less than a minute" : `about ${Math.ceil(seconds / 60)} minutes`;
}

export function saveSeconds(results) {
  for (const { file, seconds, isPassed } of results) if (isPassed) lastSeconds[file] = seconds;
  writeFileSync(TIMES, JSON.stringify(lastSeconds));
}
