// A thread that the load of the main thread cannot delay. It samples the memory of the nodes. On each interface that it is given,
// it holds a lease and reads a key, at the node that takes the load.

import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { hasCode } from "../../../src/core/base/errors.ts";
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
  /** The open file descriptors of all gateways. */
  readonly descriptors: number;
  readonly lostLeases: readonly string[];
  /** Each renewal or read that failed. */
  readonly failures: readonly string[];
  /** The longest that a renewal took, whether or not it succeeded. */
  readonly renewalMs: number;
}

export type Interface = "library" | "http" | "etcd";

/** `renew` resolves to whether the lease still exists. */
interface Holder {
  readonly grant: () => Promise<{ readonly renew: () => Promise<boolean> }>;
  readonly read: () => Promise<unknown>;
}

const KEY = "bystander";
const TTL_MS = 10_000;
const RENEWAL_MS = 2_000;
const SAMPLE_MS = 25;

const { dir, interfaces } = workerData as { dir: string; interfaces: readonly Interface[] };
const cluster = DevCluster.open({ dir });
const nodes = cluster.pids();
const nothingSeen = () => ({
  node: 0,
  gateway: 0,
  pids: [] as number[],
  lostLeases: [] as string[],
  failures: [] as string[],
  renewalMs: 0,
});
let seen = nothingSeen();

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

function descriptorsOf(pid: number): number {
  try {
    return readdirSync(`/proc/${pid}/fd`).length;
  } catch {
    return 0;
  }
}

/** Resolves once it has the lease. */
async function hold(name: Interface, { grant, read }: Holder): Promise<void> {
  const noteFailure = (error: unknown): undefined => void seen.failures.push(`${name}: ${error}`);
  let lease = await grant();
  void (async () => {
    for (; ; await sleep(RENEWAL_MS)) {
      read().catch(noteFailure);
      const startMs = performance.now();
      const exists = await lease.renew().catch(noteFailure);
      seen.renewalMs = Math.max(seen.renewalMs, Math.round(performance.now() - startMs));
      if (exists !== false) continue;
      seen.lostLeases.push(name);
      lease = (await grant().catch(noteFailure)) ?? lease;
    }
  })();
}

const HOLDERS: Record<Interface, () => Promise<Holder>> = {
  async library() {
    const client = await openClient({ ...cluster.access, timeoutMs: TTL_MS });
    const isGone = (error: unknown) => (hasCode(error, "lease_not_found") ? false : Promise.reject(error));
    return {
      read: () => client.get(KEY),
      grant: async () => {
        const { leaseId } = await client.grantLease({ ttlMs: TTL_MS });
        return { renew: () => client.keepLeaseAlive(leaseId).then(() => true, isGone) };
      },
    };
  },
  async http() {
    const headers = {
      Authorization: `Bearer ${readFileSync(cluster.keyFile ?? "", "utf8").trim()}`,
      "Content-Type": "application/json",
    };
    const ask = async (path: string, init: RequestInit = {}) => {
      const response = await fetch(`${cluster.urls()[0]}/v1/${path}`, {
        ...init,
        headers,
        signal: AbortSignal.timeout(TTL_MS),
      });
      if (!response.ok && response.status !== 404) throw new Error(await response.text());
      return { ok: response.ok, body: (await response.json()) as { id: number } };
    };
    return {
      read: () => ask(`kv/${KEY}`),
      grant: async () => {
        const { body } = await ask("leases", { method: "POST", body: `{"ttl":"${TTL_MS}ms"}` });
        return { renew: async () => (await ask(`leases/${body.id}/keepalive`, { method: "POST" })).ok };
      },
    };
  },
  async etcd() {
    const etcd = present(etcdClientsOf(cluster)[0], "the first node has an etcd listener");
    const options = { timeoutMs: TTL_MS };
    return {
      read: () => etcd.call("KV.Range", { key: Buffer.from(KEY) }, options),
      grant: async () => {
        const { ID } = await etcd.call("Lease.LeaseGrant", { TTL: TTL_MS / 1000 });
        return { renew: async () => (await etcd.call("Lease.LeaseKeepAlive", { ID }, options)).TTL > 0 };
      },
    };
  },
};

setInterval(sample, SAMPLE_MS);
for (const name of interfaces) await hold(name, await HOLDERS[name]());
parentPort?.on("message", () => {
  sample();
  const descriptors = seen.pids
    .filter((pid) => !nodes.includes(pid))
    .reduce((sum, pid) => sum + descriptorsOf(pid), 0);
  parentPort?.postMessage({ ...seen, descriptors } satisfies Sighting);
  seen = nothingSeen();
});
