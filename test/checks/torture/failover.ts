import { setTimeout as sleep } from "node:timers/promises";
import { openClient } from "../../../src/client/open.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { servingLeader, timeOutage } from "../../framework/clusters/leader.ts";

const WRITERS = 8;
/** How long the load runs before each kill, and after each restart. */
const LOAD_MS = 700;
const TIMEOUT_MS = 10_000;

/** The effect of one killed leader. */
export interface FailoverTrial {
  readonly leader: string;
  /** From the kill to the first acknowledgement of a write that was sent after it. */
  readonly gapMs: number;
  /** Writes that failed for their caller, though each had ten seconds. */
  readonly failedWrites: number;
}

interface Load {
  lastInvokedMs: number;
  failed: number;
  isStopping: boolean;
}

/** Kills the leader under load `trials` times; each time the node is back before the next kill. */
export async function measureFailover(
  cluster: DevCluster,
  trials: number,
  report: (trial: FailoverTrial, index: number) => void,
): Promise<readonly FailoverTrial[]> {
  const clients = await Promise.all(Array.from({ length: WRITERS }, () => openClient(cluster.access)));
  const load: Load = { lastInvokedMs: 0, failed: 0, isStopping: false };
  const write = async (index: number): Promise<void> => {
    const client = clients[index] as (typeof clients)[number];
    for (let count = 0; !load.isStopping; count++) {
      const invokedMs = performance.now();
      try {
        await client.put(`failover/${index}`, String(count), { timeoutMs: TIMEOUT_MS });
        load.lastInvokedMs = Math.max(load.lastInvokedMs, invokedMs);
      } catch {
        load.failed += 1;
      }
      await sleep(1);
    }
  };
  const writing = Promise.all(clients.map((_, index) => write(index)));
  const results: FailoverTrial[] = [];
  try {
    for (let index = 1; index <= trials; index++) {
      const trial = await oneTrial(cluster, load);
      results.push(trial);
      report(trial, index);
    }
    return results;
  } finally {
    load.isStopping = true;
    await writing;
    for (const client of clients) client.close();
  }
}

async function oneTrial(cluster: DevCluster, load: Load): Promise<FailoverTrial> {
  const failedBefore = load.failed;
  const outage = await timeOutage({
    steadyMs: LOAD_MS,
    find: () => servingLeader(cluster),
    hit: (leader) => cluster.kill(leader),
    async nextWrite() {
      for (const sinceMs = performance.now(); load.lastInvokedMs <= sinceMs; await sleep(1))
        if (performance.now() - sinceMs > TIMEOUT_MS)
          throw new Error(`no write was acknowledged for ${TIMEOUT_MS} ms`);
    },
    heal: (leader) => cluster.restart(leader),
  });
  return { ...outage, failedWrites: load.failed - failedBefore };
}
