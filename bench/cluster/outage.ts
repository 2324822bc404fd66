import { timeOutage } from "../../test/framework/clusters/leader.ts";
import type { Cluster } from "../systems/cluster.ts";

const STEADY_MS = 300;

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
  const { gapMs } = await timeOutage({
    steadyMs: STEADY_MS,
    async find() {
      const leader = await cluster.leader();
      await fault.prepare?.(cluster);
      return leader;
    },
    hit: (leader) => fault.begin(cluster, leader),
    nextWrite() {
      generator.mark();
      return generator.read();
    },
    heal: (leader) => fault.end(cluster, leader),
  });
  return gapMs;
}
