import { readFileSync } from "node:fs";
import type { Test } from "tap";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { type ClusterOptions, startCluster, type TestCluster } from "../clusters/test-cluster.ts";
import { processScope } from "../scope.ts";

export interface TestEtcdApi {
  readonly cluster: TestCluster;
  /** Calls the etcd listener of the first node; as the admin, if the cluster is encrypted. */
  readonly etcd: GrpcClient;
  /** kvd's own client of the same cluster. */
  readonly client: Client;
  /** Of that etcd listener: `http://HOST:PORT` or `https://HOST:PORT`, and `HOST:PORT`. */
  readonly url: string;
  readonly endpoint: string;
}

const DEFAULTS = { nodes: 1, hasEtcdApi: true, hasHttp: true };

let shared: Promise<TestCluster> | undefined;

/**
 * An etcd listener on a plain cluster of one node without keys or leases, at any revision. The cluster lives as long as this
 * process, so a test must not stop or reconfigure it.
 */
export async function sharedEtcdApi(t: Test): Promise<TestEtcdApi> {
  shared ??= startCluster(processScope(), DEFAULTS);
  const api = await connect(t, await shared);
  const { client } = api;
  // A lease may expire before it is revoked.
  await Promise.allSettled((await client.leases()).leases.map(({ id }) => client.revokeLease(id)));
  await client.deleteRange({ start: Uint8Array.of(0) });
  return api;
}

/** A new cluster with etcd listeners, by default of one node. It ends with the test. */
export async function ownEtcdApi(t: Test, options: ClusterOptions = {}): Promise<TestEtcdApi> {
  return connect(t, await startCluster(t, { ...DEFAULTS, ...options }));
}

async function connect(t: Test, cluster: TestCluster): Promise<TestEtcdApi> {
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
