import { setTimeout as sleep } from "node:timers/promises";
import type { Cluster } from "../systems/cluster.ts";

const STEADY_MS = 300;
/** Spreads the faults over the period of the heartbeats. */
const JITTER_MS = 100;

/** Something that happens to the leader. */
export interface Fault {
  /** Runs under the load, before the time counts. */
  prepare?(cluster: Cluster): Promise<void>;
  begin(cluster: Cluster, leader: number): Promise<unknown> | undefined;
  end(cluster: Cluster, leader: number): unknown;
}

export const KILL: Fault = {
  begin: (cluster, leader) => cluster.killServer(leader),
  end: (cluster, leader) => cluster.startServer(leader),
};

/**
 * Hits the leader under 200 puts a second, and returns the ms until a put succeeds that was sent after that. Then the
 * fault ends. The client knows all servers and has default settings.
 */
export async function measureOutage(cluster: Cluster, fault = KILL): Promise<number> {
  const { generator, system } = cluster;
  await cluster.leader();
  generator.send("probe", { endpoints: system.endpoints.join(",") });
  await generator.read();
  await sleep(STEADY_MS + Math.random() * JITTER_MS);
  const leader = await cluster.leader();
  await fault.prepare?.(cluster);
  const hitMs = performance.now();
  await fault.begin(cluster, leader);
  generator.mark();
  await generator.read();
  const outageMs = performance.now() - hitMs;
  await fault.end(cluster, leader);
  return outageMs;
}
