// A thread that the load of the main thread cannot delay. It samples the memory of the nodes, and holds two leases: one by the
// library, and one through the etcd listener that takes the load.

import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { etcdClientsOf } from "../../framework/clusters/packaged-cluster.ts";
import { childrenOf, memoryOf } from "../../framework/processes/process-usage.ts";

/** What the bystander has seen since it was last asked. */
export interface Sighting {
  /** The most anonymous memory of any node, and of any gateway, in MB. */
  readonly node: number;
  readonly gateway: number;
  /** The processes that run now. */
  readonly pids: readonly number[];
  readonly lostLeases: readonly string[];
  /** The longest that a renewal took, whether or not it succeeded. */
  readonly renewalMs: number;
}

const TTL_MS = 10_000;
const RENEWAL_MS = 2_000;
const SAMPLE_MS = 25;

const { dir, holdsLeases } = workerData as { dir: string; holdsLeases: boolean };
const cluster = DevCluster.open({ dir });
const nodes = cluster.pids();
let seen = { node: 0, gateway: 0, pids: [] as number[], lostLeases: [] as string[], renewalMs: 0 };

function sample(): void {
  seen.pids = [];
  const note = (kind: "node" | "gateway", pid: number): void => {
    seen[kind] = Math.max(seen[kind], Math.round((memoryOf(pid).anonymousMiB * 2 ** 20) / 1e6));
    seen.pids.push(pid);
  };
  for (const pid of nodes) {
    try {
      note("node", pid);
      for (const child of childrenOf(pid)) note("gateway", child);
    } catch {
      // The process has ended, which `pids` shows.
    }
  }
}

/** `renew` resolves to whether the lease still exists. Its other failures are harmless while the lease survives. */
async function hold(name: string, grant: () => Promise<() => Promise<boolean>>): Promise<never> {
  for (let renew = await grant(); ; await sleep(RENEWAL_MS)) {
    const startMs = performance.now();
    const exists = await renew().catch(() => true);
    seen.renewalMs = Math.max(seen.renewalMs, Math.round(performance.now() - startMs));
    if (exists) continue;
    seen.lostLeases.push(name);
    renew = await grant();
  }
}

if (holdsLeases) {
  const client = await openClient({ ...cluster.access, timeoutMs: TTL_MS });
  const etcd = present(etcdClientsOf(cluster)[0], "the first node has an etcd listener");
  void hold("library", async () => {
    const { leaseId } = await client.grantLease({ ttlMs: TTL_MS });
    return () =>
      client.keepLeaseAlive(leaseId).then(
        () => true,
        ({ code }) => code !== "lease_not_found",
      );
  });
  void hold("etcd", async () => {
    const { ID } = await etcd.call("Lease.LeaseGrant", { TTL: TTL_MS / 1000 });
    return async () => (await etcd.call("Lease.LeaseKeepAlive", { ID }, { timeoutMs: TTL_MS })).TTL > 0;
  });
}
setInterval(sample, SAMPLE_MS);
parentPort?.on("message", () => {
  sample();
  parentPort?.postMessage(seen satisfies Sighting);
  seen = { node: 0, gateway: 0, pids: [], lostLeases: [], renewalMs: 0 };
});
