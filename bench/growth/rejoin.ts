import { openClient } from "../../src/client/open.ts";
import type { Address } from "../../src/core/base/seams.ts";
import type { Cluster } from "../systems/cluster.ts";
import type { Kvd } from "../systems/kvd.ts";

/** Starts a killed node. Returns whether it applied the slots below `goal()` within `limitMs`. */
export function rejoin(
  cluster: Cluster<Kvd>,
  server: number,
  goal: () => Promise<number>,
  limitMs: number,
): Promise<boolean> {
  const address = cluster.system.addresses[server] as Address;
  cluster.startServer(server);
  return cluster.waitFor(async () => {
    // A client that had seen the node fail would back off, and add its own delay.
    const client = await openClient({ endpoints: [address], keyFile: cluster.system.keyFile as string });
    try {
      const slot = await goal();
      return (await client.status(address, { timeoutMs: 100 })).applied >= slot;
    } finally {
      client.close();
    }
  }, limitMs);
}
