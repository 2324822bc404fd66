import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { EtcdCluster } from "./etcd-cluster.ts";

const START_MS_MAX = 120_000;

/** A server of one member that has no keys and is at revision 1, as etcd's tests and the comparison need it. */
export interface NewStore {
  /** `HOST:PORT`. */
  readonly endpoint: string;
  readonly client: GrpcClient;
  /** Also removes the data. */
  stop(): Promise<void>;
}

/** A node of kvd with an open etcd listener. Its data is in a new directory below `parent`. */
export async function newKvd(parent: string): Promise<NewStore> {
  const dir = mkdtempSync(join(parent, "kvd-"));
  const cluster = await DevCluster.up({ dir, nodes: 1, hasEtcdApi: true });
  const [url = ""] = cluster.etcdUrls();
  return whenServing(new URL(url).host, dir, () => cluster.down());
}

export async function newEtcd(parent: string): Promise<NewStore> {
  const dir = mkdtempSync(join(parent, "etcd-"));
  const cluster = await EtcdCluster.up({ dir });
  return whenServing(cluster.endpoints[0] ?? "", dir, () => cluster.down());
}

async function whenServing(endpoint: string, dir: string, end: () => Promise<unknown>): Promise<NewStore> {
  const client = new GrpcClient(`http://${endpoint}`);
  const stop = async (): Promise<void> => {
    client.close();
    await end();
    rmSync(dir, { recursive: true, force: true });
  };
  for (const endMs = performance.now() + START_MS_MAX; performance.now() < endMs; await sleep(100)) {
    const reply = await client
      .call("KV.Range", { key: Uint8Array.of(0) }, { timeoutMs: 5000 })
      .catch(() => {});
    if (reply?.header?.revision === 1) return { endpoint, client, stop };
  }
  await stop();
  throw new Error(`the new server at ${endpoint} did not reach revision 1 within ${START_MS_MAX} ms`);
}
