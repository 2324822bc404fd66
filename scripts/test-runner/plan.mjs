// Which test files run, in which order, and how long they will take.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";

export const TESTS = new URL("../../build/test/", import.meta.url);
/** Clusters of real processes that are killed, filled and restarted, and searches over many seeds. */
const LONG =
  /^(?:compat|e2e|front\/etcd\/compare|lab\/(?:explore|swarm)|cli\/kvlab\/verbs\/(?:blame|replay|run)|runbook)\b/;
/** Slow files that count as long too, to keep `npm test` short. Unlike those above, they may share a process. */
const SLOW = new RegExp(
  [
    "cli/kvadm/verbs/(?:backup|setup|trial)/",
    "cli/kvlab/verbs/(?:explore|view)",
    "cli/kvd/start",
    "cli/shared/program/flag-words",
    "storage/(?:durability|snapshots|state/state-jobs)",
    "storage/(?:bit-flips|format/shared-values|lmdb/repair|log/journaled-log|state/undo-rows)",
    "^contract/storage",
    "^engine/",
    "cli/kvcli/verbs/(?:batch|kube)",
    "cli/kvlab/run",
    "fast-path/fast-put-slot",
    "tidy/test-runner",
    "migration/(?:round-trip|move/(?:etcd-record|rehearsal))",
    "tools/backup/(?:jumping-clock|snapshot/whole-snapshot)",
    "node/runtime/(?:space/shrinker|requests/reads/stale-reads)",
    "bench/command",
    "hosts/",
    "bench/(?:micro|open-loop)",
    "client/calls/quorum-reads",
    "front/port/call-stream",
    "^lab/(?:overload|simulation|blame|capture/replay|chi/|view/recording|(?:fitness|founding|leading|storage)-trial)",
    "node/runtime/(?:access/(?:link-lifetimes|key-formats|refused-clients)|clearing|groups/(?:home-quiescence|lost-groups))",
  ].join("|"),
);
const isLong = (path) => LONG.test(path) || SLOW.test(path);
/**
 * The long files that run only at night. Every other file must pass before a merge, and so must a new one. Add only a file
 * that guards no answer, no right and no stored data.
 */
const NIGHTLY = [
  /^bench\//, // the benches, which only measure
  /^cli\/kvlab\/verbs\//, // the lab's command line; its oracles and searches run in lab/
  /^e2e\/debugger\./, // the page of the lab's debugger
  /^e2e\/chi-real/, // the lab's player of scenarios on real processes; lab/chi runs the scenarios themselves
  /^e2e\/(?:live-views|prompt)\./, // drawing and line editing in a terminal
  /^(?:cli\/kvadm\/verbs\/trial\/demo|e2e\/output-lost)\./, // the demo, whose data is thrown away
  /^e2e\/package\./, // the contents of the npm archives
];
/** The files of each flag. */
const SELECTIONS = {
  "--all": () => true,
  "--long": isLong,
  "--merge": (path) => !isLong(path) || !NIGHTLY.some((paths) => paths.test(path)),
};
/** Tests of verbs that start daemons. */
const VERBS = /^cli\/(?:kv(?:adm|cli)\/verbs|kvd)\//;
/** Average seconds for a file on two cores, used until the file has run in this clone. */
const USUAL_SECONDS = [
  [/^lab\/swarm\./, 300],
  [/^(?:runbook|lab\/explore\/(?:faults|search)|cli\/kvlab\/verbs\/(?:blame|replay|run))/, 70],
  [/^e2e\/(?:console|counters|package|recovery|shard-verbs|snapshots|torture)/, 70],
  [LONG, 20],
  [/\/verbs\/|^(?:cli\/kvd|contract|hosts)\//, 8],
  [/./, 0.7],
];
const TIMES = new URL("../test-seconds.json", TESTS);

const lastSeconds = existsSync(TIMES) ? JSON.parse(readFileSync(TIMES, "utf8")) : {};
const secondsOfFile = (file) => lastSeconds[file] ?? USUAL_SECONDS.find(([paths]) => paths.test(file))[1];
const secondsOf = (files) => files.reduce((sum, file) => sum + secondsOfFile(file), 0);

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
  if (LONG.test(file) || VERBS.test(file)) return file;
  return file.startsWith("cli/kvlab/") ? "lab" : /^(?:(?:core|front|node|tools)\/)?[^/]*/.exec(file)[0];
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
