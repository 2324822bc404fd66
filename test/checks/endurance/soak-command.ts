import { cpus } from "node:os";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import {
  type Faults,
  FLAG,
  onScratchCluster,
  positive,
  runCheck,
  TEXT,
  whole,
} from "../../framework/long-check.ts";
import { pageFaults } from "../../framework/storage/page-faults.ts";
import type { Course } from "./flatness.ts";
import { FULL_MINUTES, KubernetesSoak, startArgumentsOf } from "./kubernetes-soak.ts";
import { type SoakOptions, type SoakResult, soak } from "./soak.ts";

const USAGE = `npm run check -- soak [--minutes 60] [--seed S] [--rate 300] [--file FILE] [--keep]
npm run check -- soak --kubernetes [--minutes 120] [--rate 20] [--file FILE] [--keep]

Three real nodes under a mixed load of RATE actions a second: puts, gets, deletes, counters, transactions,
ranges, histories, keys and leases that end, locks, watches, HTTP, and clients that come and go. History, log
and snapshots are kept short, so that all of them go round many times. Every ten seconds the use of memory,
files and descriptors of each node goes into FILE (JSON lines; soak-SEED.jsonl by default). At the end the
second quarter of the run is compared with the last, every checked key with what its writer was told, and the
replicas with each other. Every page of their files must be in use or free.

With --kubernetes, three encrypted nodes with default settings get RATE guarded updates of 4 KiB a second
through their etcd listeners, with watches, leases, a compaction every five minutes, and the package's backup.
Each node is defragmented and restarted early. No write may be lost, the backup may have no gap, and
nothing may grow in the second half. A run below two hours shortens the history and all periods alike.

The nodes' directories stay if the check fails, or with --keep.`;

/** So small that each window is full, and each snapshot replaced, some minutes after the start. */
const START_ARGUMENTS = [
  ["--history-age", "5m"],
  ["--history-revisions", "30000"],
  ["--tail-slots", "2000"],
  ["--snapshot-slots", "10000"],
].flat();

const MIB = 2 ** 20;

function shown({ metric }: Course, value: number): string {
  if (metric === "keys" || metric === "descriptors") return value.toFixed(0);
  return metric === "loopDelayP99Ms" ? value.toFixed(1) : (value / MIB).toFixed(1);
}

function print(result: SoakResult, minutes: number): void {
  const { end, courses, p99Ms } = result;
  console.log(
    `\n${minutes} minutes, ${result.requests} requests, ${end.changes} changes of checked keys, ${end.changesWatched} told by watches, ` +
      `${end.keysChecked} keys compared at the end; ${result.failures.length} failures, ${result.elections} elections`,
  );
  printCourses(courses);
  console.log(
    `\np99 of the requests, median of each quarter: ${p99Ms.map((ms) => ms.toFixed(1)).join(", ")} ms`,
  );
}

function printCourses(courses: SoakResult["courses"]): void {
  console.log(
    `${cpus().length} cores of ${cpus()[0]?.model ?? "unknown"}, Node ${process.version}; sizes in MiB\n`,
  );
  console.log("| node | metric | 1st quarter | 2nd | 3rd | 4th | most | allowed growth | flat |");
  console.log("|---|---|---:|---:|---:|---:|---:|---:|---|");
  for (const [name, all] of courses) {
    for (const course of all) {
      const quarters = course.quarters.map((value) => shown(course, value)).join(" | ");
      const allowed = course.allowed === undefined ? "" : shown(course, course.allowed);
      const verdict = course.allowed === undefined ? "" : course.isFlat ? "yes" : "NO";
      console.log(
        `| ${name} | ${course.metric} | ${quarters} | ${shown(course, course.max)} | ${allowed} | ${verdict} |`,
      );
    }
  }
}

async function mixedSoak(cluster: DevCluster, options: SoakOptions): Promise<Faults> {
  const result = await soak(cluster, options);
  print(result, options.minutes);
  return [...result.failures, ...result.violations];
}

async function kubernetesSoak(cluster: DevCluster, options: SoakOptions): Promise<Faults> {
  const { courses, faults } = await new KubernetesSoak(cluster, options).run();
  console.log(
    "\nThe table divides the second half of the run, and compares its first quarter with its last.",
  );
  printCourses(courses);
  return faults;
}

// This flag decides the defaults of the others.
const defaults = process.argv.includes("--kubernetes")
  ? { minutes: FULL_MINUTES, rate: 20 }
  : { minutes: 60, rate: 300 };
const options = {
  minutes: positive(defaults.minutes),
  seed: whole(1, 0),
  rate: positive(defaults.rate),
  file: TEXT,
  kubernetes: FLAG,
  keep: FLAG,
};
await runCheck(
  { usage: USAGE, options },
  ({ kubernetes, keep, minutes, seed, rate, file = `soak-${seed}.jsonl` }) => {
    const plan = { minutes, seed, rate, file, report: (line: string) => console.log(line) };
    const nodes = kubernetes
      ? { isEncrypted: true, hasEtcdApi: true, startArguments: startArgumentsOf(plan) }
      : { startArguments: START_ARGUMENTS };
    return onScratchCluster({ name: "soak", nodes: 3, keep, ...nodes }, async (cluster, directory) => {
      console.log(`seed ${seed}, nodes in ${directory}, samples in ${file}`);
      const faults = await (kubernetes ? kubernetesSoak : mixedSoak)(cluster, plan);
      await cluster.down();
      const pages = await pageFaults(cluster.list().map(({ dir }) => dir));
      if (pages.length === 0) console.log("\nThe pages of every log and state add up.");
      return [...faults, ...pages];
    });
  },
);
