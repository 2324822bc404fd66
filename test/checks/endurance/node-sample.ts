import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { memoryOf } from "../../framework/processes/process-usage.ts";

const MIB = 2 ** 20;
const BLOCK_BYTES = 512;

/** The resources that one daemon uses at one moment. Sizes are in bytes. */
export interface NodeSample {
  readonly rss: number;
  /** The part of `rss` that is not pages of files. The kernel takes those back when it needs them. */
  readonly anonymous: number;
  readonly heapUsed: number;
  readonly external: number;
  readonly descriptors: number;
  readonly logFile: number;
  readonly stateFile: number;
  readonly snapshotFile: number;
  /** Bytes in use within those files. */
  readonly logUsed: number;
  readonly stateUsed: number;
  readonly keys: number;
  readonly applied: number;
  readonly ballotRound: number;
  /** The 99th percentile of the event loop's delay since the last sample. */
  readonly loopDelayP99Ms: number;
}

/** Throws when the process is gone or its HTTP interface does not answer. */
export async function sampleNode(node: {
  readonly pid: number;
  readonly url: string;
  readonly dir: string;
}): Promise<NodeSample> {
  const response = await fetch(`${node.url}/metrics`, { signal: AbortSignal.timeout(10_000) });
  const text = await response.text();
  const metric = (name: string): number => metricIn(text, name);
  const memory = memoryOf(node.pid);
  return {
    rss: memory.residentMiB * MIB,
    anonymous: memory.anonymousMiB * MIB,
    heapUsed: metric("nodejs_heap_size_used_bytes"),
    external: metric("nodejs_external_memory_bytes"),
    descriptors: readdirSync(`/proc/${node.pid}/fd`).length,
    ...filesOf(node.dir),
    logUsed: metric("kvd_log_bytes"),
    stateUsed: metric("kvd_state_bytes"),
    keys: metric("kvd_keys"),
    applied: metric("kvd_applied_slot"),
    ballotRound: metric("kvd_ballot_round"),
    loopDelayP99Ms: metric("nodejs_eventloop_lag_p99_seconds") * 1_000,
  };
}

/** The value of a metric without labels; NaN when it is missing. */
export function metricIn(text: string, name: string): number {
  const line = text.split("\n").find((each) => each.startsWith(`${name} `));
  return line === undefined ? Number.NaN : Number(line.slice(name.length + 1));
}

/** The disk space that each part of a data directory takes. */
export function filesOf(dir: string): Pick<NodeSample, "logFile" | "stateFile" | "snapshotFile"> {
  const sums = { logFile: 0, stateFile: 0, snapshotFile: 0 };
  for (const name of readdirSync(dir)) {
    const bytes = allocatedBytes(join(dir, name));
    if (name.startsWith("log")) sums.logFile += bytes;
    else if (name.startsWith("state-")) sums.stateFile += bytes;
    else if (name.startsWith("snapshot-")) sums.snapshotFile += bytes;
  }
  return sums;
}

/** Files may come and go while they are counted. */
function allocatedBytes(path: string): number {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return 0;
  if (!found.isDirectory()) return found.blocks * BLOCK_BYTES;
  let names: readonly string[] = [];
  try {
    names = readdirSync(path);
  } catch {
    return 0;
  }
  return names.reduce((sum, name) => sum + allocatedBytes(join(path, name)), 0);
}
