import { setTimeout as sleep } from "node:timers/promises";
import { openClient } from "../../../src/client/open.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";

/** Spreads the faults over the period of the heartbeats. */
const JITTER_MS = 100;

/** The steps of one fault of a leader that is under load. */
export interface Outage<Leader> {
  /** How long the load runs first. */
  readonly steadyMs: number;
  find(): Promise<Leader>;
  hit(leader: Leader): unknown;
  /** Resolves when a write succeeds that was sent after this call. */
  nextWrite(): Promise<unknown>;
  heal(leader: Leader): unknown;
}

/** The time without service: from the fault to the first success of a later write. */
export async function timeOutage<Leader>(outage: Outage<Leader>): Promise<{ leader: Leader; gapMs: number }> {
  await sleep(outage.steadyMs + Math.random() * JITTER_MS);
  const leader = await outage.find();
  const hitMs = performance.now();
  await outage.hit(leader);
  await outage.nextWrite();
  const gapMs = performance.now() - hitMs;
  await outage.heal(leader);
  return { leader, gapMs };
}

/** The name of the node that leads and serves. */
export async function servingLeader(cluster: DevCluster): Promise<string> {
  const client = await openClient(cluster.access);
  try {
    for (let attempt = 0; attempt < 100; attempt++) {
      for (const endpoint of cluster.addresses()) {
        const status = await client.status(endpoint, { timeoutMs: 500 }).catch(() => undefined);
        if (status?.role === "leader" && status.serving) return status.name;
      }
      await sleep(50);
    }
    throw new Error("no node leads");
  } finally {
    client.close();
  }
}
