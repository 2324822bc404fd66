import { readFileSync } from "node:fs";
import { join } from "node:path";
import { outputOf, scratchDirectory } from "../../test/framework/processes/processes.ts";
import { parseSamples, type Sample } from "./stage.ts";
import { SymbolTable } from "./symbol-table.ts";

/** With these flags V8 names its compiled and interpreted functions in a symbol file. */
export const PERF_NODE_FLAGS = ["--perf-basic-prof", "--interpreted-frames-native-stack"];
/** A prime, so that sampling does not fall in step with a timer. */
const SAMPLES_PER_SECOND = 997;

/** V8 and perf agree on this path, whatever the temporary directory is. */
export function symbolFileOf(pid: number): string {
  return `/tmp/perf-${pid}.map`;
}

/**
 * Samples the stacks of all threads of the processes, and returns the path of the recording. V8's own
 * profiler would miss the other threads, and would count the time that a thread waits for a core.
 */
export async function record(pids: readonly number[], seconds: number): Promise<string> {
  const path = join(scratchDirectory(), "perf.data");
  await outputOf([
    "perf",
    ...[
      "record",
      "-g",
      "-e",
      "cpu-clock",
      "-F",
      String(SAMPLES_PER_SECOND),
      "--no-buildid",
      "--no-bpf-event",
    ],
    ...["-o", path, "-p", pids.join(","), "--", "sleep", String(seconds)],
  ]);
  return path;
}

export async function samplesOf(recording: string, pids: readonly number[]): Promise<readonly Sample[]> {
  return parseSamples(
    await outputOf(["perf", "script", "-i", recording, "-F", "pid,tid,ip,sym", "--no-inline"]),
    new Map(pids.map((pid) => [pid, new SymbolTable(readFileSync(symbolFileOf(pid), "utf8"))])),
  );
}
