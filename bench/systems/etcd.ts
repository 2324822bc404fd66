import { join } from "node:path";
import { present } from "../../src/core/base/assert.ts";
import { EtcdCluster } from "../../test/framework/etcd/etcd-cluster.ts";
import { buildWithEtcdClient, ETCD_PACKAGES, hasEtcdPackages } from "../../test/framework/etcd/go-client.ts";
import { CACHE } from "../../test/framework/processes/checkout.ts";
import { outputOf, scratchDirectory } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { Cluster, type System } from "./cluster.ts";
import type { Certificates } from "./kvd.ts";
import type { Peer } from "./peer.ts";

export const ETCD_GENERATOR = join(CACHE, "etcd-generator");
/** etcd keeps all history by default, and a long run would exceed its default quota. */
const QUOTA_BYTES = 8 * 2 ** 30;

export const ETCD: Peer = {
  name: "etcd",
  packages: ETCD_PACKAGES,
  isInstalled: hasEtcdPackages,

  async prepare() {
    const source = join(REPOSITORY, "bench/load/etcd-generator.go");
    await buildWithEtcdClient(source, ETCD_GENERATOR);
    return /[\d.]+/.exec(await outputOf(["etcd", "--version"]))?.[0] ?? "";
  },

  start: () => startEtcd(),
};

/** With `certificates`, the clients and the members use TLS. */
export async function startEtcd(
  certificates?: Certificates,
  members = 3,
): Promise<Cluster<System & Pick<EtcdCluster, "healthUrls">>> {
  const directory = scratchDirectory();
  const { endpoints, commands, healthUrls } = await EtcdCluster.plan({
    dir: directory,
    members,
    // The gateway would try for ever to log in with the member's certificate, which is only for a server.
    flags: [`--quota-backend-bytes=${QUOTA_BYTES}`, "--enable-grpc-gateway=false"],
    ...(certificates && { tls: { authority: certificates.authority, own: certificates.servers } }),
  });
  return Cluster.start({
    name: ETCD.name,
    directory,
    endpoints,
    healthUrls,
    servers: commands,
    generator: [ETCD_GENERATOR, ...(certificates ? [certificates.authority, certificates.admin] : [])],
    isLeader: (server) => isEtcdLeader(healthUrls[server] as string),
  });
}

/** Rejects while the member knows no leader. */
async function isEtcdLeader(url: string): Promise<boolean> {
  if ((await etcdMetric(url, "etcd_server_has_leader")) !== 1) throw new Error("the member knows no leader");
  return (await etcdMetric(url, "etcd_server_is_leader")) === 1;
}

/** Rejects if the member does not answer, or has no such series. */
export async function etcdMetric(url: string, name: string): Promise<number> {
  const metrics = await (await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(2000) })).text();
  return Number(present(new RegExp(`^${name} (.+)$`, "m").exec(metrics)?.[1], `etcd has the series ${name}`));
}
