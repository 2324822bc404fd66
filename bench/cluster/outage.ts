import { setTimeout as sleep } from "node:timers/promises";
import type { Cluster } from "../systems/cluster.ts";

const STEADY_MS = 300;
/** Spreads the kills over the period of the heartbeats. */
const JITTER_MS = 100;

/**
 * Kills the leader under 200 puts a second, and returns the ms until a put succeeds that was sent after its
 * death. The client knows all servers and has default settings. The killed server is started again.
 */
export async function measureOutage(cluster: Cluster): Promise<number> {
  const { generator, system } = cluster;
  await cluster.leader();
  generator.send("probe", { endpoints: system.endpoints.join(",") });
  await generator.read();
  await sleep(STEADY_MS + Math.random() * JITTER_MS);
  const leader = await cluster.leader();
  const killedMs = performance.now();
  await cluster.killServer(leader);
  generator.mark();
  await generator.read();
  const outageMs = performance.now() - killedMs;
  cluster.startServer(leader);
  return outageMs;
}
