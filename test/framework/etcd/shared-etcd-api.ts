import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { DevCluster, type DevOptions } from "../../../src/tools/dev/cluster.ts";

export interface TestDoor {
  readonly cluster: DevCluster;
  /** Calls the door of the first node; as the admin, if the cluster is encrypted. */
  readonly etcd: GrpcClient;
  /** kvd's own client of the same cluster. */
  readonly client: Client;
  /** Of that door: `http://HOST:PORT` or `https://HOST:PORT`, and `HOST:PORT`. */
  readonly url: string;
  readonly endpoint: string;
}

let shared: Promise<DevCluster> | undefined;

/**
 * A door on a plain cluster of one node without keys or leases, at any revision. The cluster lives as long as this
 * process, so a test must not stop or reconfigure it.
 */
export async function sharedEtcdApi(t: Test): Promise<TestDoor> {
  shared ??= start({ nodes: 1 }, (stop) => process.once("beforeExit", stop));
  const door = await connect(t, await shared);
  const { client } = door;
  // A lease may expire before it is revoked.
  await Promise.allSettled((await client.leases()).leases.map(({ id }) => client.revokeLease(id)));
  await client.deleteRange({ start: Uint8Array.of(0) });
  return door;
}

/** A new cluster with doors, by default of one node. It ends with the test. */
export async function ownDoors(t: Test, options: DevOptions = {}): Promise<TestDoor> {
  return connect(t, await start({ nodes: 1, ...options }, (stop) => t.teardown(stop)));
}

async function start(options: DevOptions, atEnd: (stop: () => Promise<void>) => void): Promise<DevCluster> {
  const dir = mkdtempSync(join(tmpdir(), "kvd-door-"));
  atEnd(async () => {
    if (DevCluster.exists(dir)) await DevCluster.open({ dir }).down();
    rmSync(dir, { recursive: true, force: true });
  });
  return DevCluster.up({ ...options, dir, hasEtcdApi: true });
}

async function connect(t: Test, cluster: DevCluster): Promise<TestDoor> {
  const [url = ""] = cluster.etcdUrls();
  const files = cluster.certificateFiles;
  const admin = files && readFileSync(files.admin);
  const etcd = new GrpcClient(url, files && { ca: readFileSync(files.authority), cert: admin, key: admin });
  const client = await openClient({ ...cluster.access, timeoutMs: 30_000 });
  t.teardown(() => {
    etcd.close();
    client.close();
  });
  return { cluster, etcd, client, url, endpoint: new URL(url).host };
}
