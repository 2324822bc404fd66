import { cpus } from "node:os";
import { pageFaults } from "../../bench/systems/page-faults.ts";
import { onScratchCluster, positive, runCheck, TEXT, whole } from "../long-check.ts";
import type { Course } from "./flatness.ts";
import { type SoakResult, soak } from "./soak.ts";

const USAGE = `npm run check -- soak [--minutes 60] [--seed S] [--rate 300] [--file FILE]

Three real nodes under a mixed load of RATE actions a second: puts, gets, deletes, counters, transactions,
ranges, histories, keys and leases that end, locks, watches, HTTP, and clients that come and go. History, log
and snapshots are kept short, so that all of them go round many times. Every ten seconds the use of memory,
files and descriptors of each node goes into FILE (JSON lines; soak-SEED.jsonl by default). At the end the
second quarter of the run is compared with the last, every checked key with what its writer was told, and the
replicas with each other. Every page of their files must be in use or free.`;

/** So small that each window is full, and each snapshot replaced, some minutes after the start. */
const START_ARGUMENTS = [
  ["--history-age", "5m"],
  ["--history-revisions", "30000"],
  ["--tail-slots", "2000"],
  ["--snapshot-slots", "10000"],
].flat();

const MIB = 2 ** 20;

function shown({ figure }: Course, value: number): string {
  if (figure === "keys" || figure === "descriptors") return value.toFixed(0);
  return figure === "loopDelayP99Ms" ? value.toFixed(1) : (value / MIB).toFixed(1);
}

function print(result: SoakResult, minutes: number): void {
  const { end, courses, p99Ms } = result;
  console.log(
    `\n${minutes} minutes, ${result.requests} requests, ${end.changes} changes of checked keys, ${end.changesWatched} told by watches, ` +
      `${end.keysChecked} keys compared at the end; ${result.failures.length} failures, ${result.elections} elections`,
  );
  console.log(
    `${cpus().length} cores of ${cpus()[0]?.model ?? "unknown"}, Node ${process.version}; sizes in MiB\n`,
  );
  console.log("| node | figure | 1st quarter | 2nd | 3rd | 4th | most | allowed growth | flat |");
  console.log("|---|---|---:|---:|---:|---:|---:|---:|---|");
  for (const [name, all] of courses) {
    for (const course of all) {
      const quarters = course.quarters.map((value) => shown(course, value)).join(" | ");
      const allowed = course.allowed === undefined ? "" : shown(course, course.allowed);
      const verdict = course.allowed === undefined ? "" : course.isFlat ? "yes" : "NO";
      console.log(
        `| ${name} | ${course.figure} | ${quarters} | ${shown(course, course.max)} | ${allowed} | ${verdict} |`,
      );
    }
  }
  console.log(
    `\np99 of the requests, median of each quarter: ${p99Ms.map((ms) => ms.toFixed(1)).join(", ")} ms`,
  );
}

const options = { minutes: positive(60), seed: whole(1, 0), rate: positive(300), file: TEXT };
await runCheck({ usage: USAGE, options }, ({ minutes, seed, rate, file = `soak-${seed}.jsonl` }) =>
  onScratchCluster(
    { name: "soak", nodes: 3, startArguments: START_ARGUMENTS },
    async (cluster, directory) => {
      console.log(`seed ${seed}, nodes in ${directory}, samples in ${file}`);
      const result = await soak(cluster, { minutes, seed, rate, file, report: (line) => console.log(line) });
      print(result, minutes);
      await cluster.down();
      return [
        ...result.failures,
        ...result.violations,
        ...(await pageFaults(cluster.list().map(({ dir }) => dir))),
      ];
    },
  ),
);
