import { activityOf, memoryOf, usageOf } from "../../test/framework/processes/process-usage.ts";
import type { Cluster } from "../systems/cluster.ts";
import type { Driver, Operations } from "./driver.ts";
import type { Shape, Store } from "./store.ts";

export const INTERFACES = ["library", "kvcli", "HTTP", "etcd API"] as const;
export type Interface = (typeof INTERFACES)[number];

/** The cases of a group share a new cluster of each system. In `library`, kvd's load generator uses the library. */
export const GROUPS = ["shared", "library", "large"] as const;
export type Group = (typeof GROUPS)[number];

const SAMPLE_MS = 50;
const CPU_TICK_MS = 10;

/** A row for each of its interfaces. */
export interface Case {
  readonly name: string;
  /** What the size counts, and its usual value. */
  readonly size: readonly [usual: number, unit: string];
  /** An interface whose driver lacks this operation has no row. */
  readonly uses?: keyof Operations;
  /** All by default. */
  readonly interfaces?: readonly Interface[];
  readonly group?: Group;
  /** Data that the case shares with others. It is written before the group's first case. */
  readonly shape?: (size: number, scaled: Trial["scaled"]) => Shape;
  /** A short case gets more rounds by itself. */
  readonly roundsMin?: number;
  /** Prepares one round, measures it, and throws unless the result is right. */
  readonly run: (trial: Trial) => Promise<Sample>;
}

/** One round of a case, on one system, through one interface. */
export interface Trial {
  readonly store: Store;
  readonly size: number;
  readonly through: Interface;
  /** It has the operation that the case `uses`. */
  readonly driver: Operations;
  /** Opens another such client, until the round ends. */
  readonly open: (server: number) => Promise<Driver>;
  /** Applies `--scale` to a quantity that the case does not vary. */
  readonly scaled: (quantity: number) => number;
  readonly limitMs: number;
}

/** Times are for one request, if the round repeats one. */
export interface Sample {
  readonly ms: number;
  /** Of all servers. */
  readonly cpuMs: number;
  /** The largest rise of the servers' memory together, without mapped files. */
  readonly memoryMiB: number;
}

export class Timeout extends Error {
  constructor(limitMs: number) {
    super(`timed out after ${limitMs / 1000} s`);
  }
}

export function expectAmount(what: string, found: number, expected: number): void {
  if (found !== expected) throw new Error(`wrong result: ${found} ${what} instead of ${expected}`);
}

/** Measures `work`, which makes this many requests. At the time limit it is abandoned. */
export async function timed(
  { store, limitMs }: Trial,
  work: () => Promise<unknown>,
  requests = 1,
): Promise<Sample> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Timeout(limitMs)), limitMs);
  });
  const sample = await costOf(store.contender.cluster, () => Promise.race([work(), late])).finally(() =>
    clearTimeout(timer),
  );
  return { ...sample, ms: sample.ms / requests, cpuMs: sample.cpuMs / requests };
}

export async function costOf(cluster: Cluster, work: () => Promise<unknown>): Promise<Sample> {
  const pids = cluster.pids();
  const total = (of: (pid: number) => number): number => pids.reduce((sum, pid) => sum + of(pid), 0);
  const read = () => ({
    mib: total((pid) => memoryOf(pid).anonymousMiB),
    exactMs: total((pid) => activityOf(pid).cpuUs) / 1000,
    tickedMs: usageOf(pids).cpuUs / 1000,
  });
  const before = read();
  let peakMiB = before.mib;
  const sampling = setInterval(() => {
    try {
      peakMiB = Math.max(
        peakMiB,
        total((pid) => memoryOf(pid).anonymousMiB),
      );
    } catch {
      // A server has ended, which fails the round.
    }
  }, SAMPLE_MS);
  const startMs = performance.now();
  await work().finally(() => clearInterval(sampling));
  const ms = performance.now() - startMs;
  const after = read();
  // The exact count loses the threads that have ended, and the other can be a tick too high for each process.
  const cpuMs = Math.max(
    after.exactMs - before.exactMs,
    after.tickedMs - before.tickedMs - CPU_TICK_MS * pids.length,
  );
  return { ms, cpuMs, memoryMiB: Math.max(peakMiB, after.mib) - before.mib };
}
