import type { Client } from "../../../src/client/client.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { processScope } from "../scope.ts";
import { startCluster, type TestCluster } from "./test-cluster.ts";
import { withClient } from "./with-cluster.ts";

/** A test may use a shared cluster, but not stop or reconfigure it. */
export type SharedCluster = Pick<
  TestCluster,
  "addresses" | "endpoints" | "urls" | "list" | "kvadm" | "kvcli"
>;

const clusters = new Map<number, TestCluster>();

/**
 * A cluster without keys, leases or history, at any revision. It lives as long as this process, in which the
 * test runner runs all files that import this module.
 */
export async function sharedCluster(size: number): Promise<SharedCluster> {
  const cluster = clusters.get(size);
  if (cluster === undefined) return start(size);
  await withClient(cluster, async (client) => {
    for (const { id } of (await client.leases()).leases) await client.revokeLease(id).catch(unlessExpired);
    const { revision } = await client.deleteRange({ start: Uint8Array.of(0) });
    await client.compact(revision, { force: true });
  });
  return cluster;
}

/** A shared cluster, and a client of it that is closed afterwards. */
export async function withSharedCluster(
  use: (cluster: SharedCluster, client: Client) => Promise<void>,
  size = 3,
): Promise<void> {
  const cluster = await sharedCluster(size);
  await withClient(cluster, (client) => use(cluster, client));
}

async function start(size: number): Promise<TestCluster> {
  const cluster = await startCluster(processScope(), { nodes: size, hasHttp: true });
  clusters.set(size, cluster);
  return cluster;
}

function unlessExpired(thrown: unknown): void {
  if (!(thrown instanceof KvdError && thrown.failure.code === "lease_not_found")) throw thrown;
}
