import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Client } from "../../../src/client/client.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { withClient } from "./with-cluster.ts";

/** A test may use a shared cluster, but not stop or reconfigure it. */
export type SharedCluster = Pick<DevCluster, "addresses" | "endpoints" | "urls" | "list">;

const clusters = new Map<number, DevCluster>();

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

/** Like `withCluster`, on a shared cluster. */
export async function withSharedCluster(
  use: (cluster: SharedCluster, client: Client) => Promise<void>,
  size = 3,
): Promise<void> {
  const cluster = await sharedCluster(size);
  await withClient(cluster, (client) => use(cluster, client));
}

async function start(size: number): Promise<DevCluster> {
  const directory = mkdtempSync(join(tmpdir(), "kvd-shared-"));
  const cluster = await DevCluster.up({ dir: join(directory, "nodes"), nodes: size });
  clusters.set(size, cluster);
  process.once("beforeExit", async () => {
    await cluster.down();
    rmSync(directory, { recursive: true, force: true });
  });
  return cluster;
}

function unlessExpired(thrown: unknown): void {
  if (!(thrown instanceof KvdError && thrown.failure.code === "lease_not_found")) throw thrown;
}
