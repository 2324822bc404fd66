import { existsSync } from "node:fs";
import { join } from "node:path";
import { CACHE, REPOSITORY } from "./checkout.ts";
import { Cluster } from "./cluster.ts";
import { EtcdCluster } from "./etcd-cluster.ts";
import type { Peer } from "./peer.ts";
import { isInstalled, outputOf, scratchDirectory } from "./processes.ts";

const GOPATH = "/usr/share/gocode";
export const ETCD_GENERATOR = join(CACHE, "etcd-generator");
/** etcd keeps all history by default, and a long run would exceed its default quota. */
const QUOTA_BYTES = 8 * 2 ** 30;

export const ETCD: Peer = {
  name: "etcd",
  packages: "etcd-server golang-go golang-etcd-server-dev",
  isInstalled: () => ["etcd", "go"].every(isInstalled) && existsSync(join(GOPATH, "src/go.etcd.io/etcd")),

  async prepare() {
    const source = join(REPOSITORY, "bench/load/etcd-generator.go");
    await outputOf(["go", "build", "-o", ETCD_GENERATOR, source], {
      env: { GOPATH, GO111MODULE: "off", GOFLAGS: "" },
    });
    return /[\d.]+/.exec(await outputOf(["etcd", "--version"]))?.[0] ?? "";
  },

  async start() {
    const directory = scratchDirectory();
    const flags = [`--quota-backend-bytes=${QUOTA_BYTES}`];
    const { endpoints, commands } = await EtcdCluster.plan({ dir: directory, members: 3, flags });
    return Cluster.start({
      name: this.name,
      directory,
      endpoints,
      servers: commands,
      generator: [ETCD_GENERATOR],
      isLeader: (server) => isEtcdLeader(endpoints[server] as string),
    });
  },
};

/** Asks etcd's JSON gateway. Rejects while the member knows no leader. */
async function isEtcdLeader(endpoint: string): Promise<boolean> {
  const request = { method: "POST", body: "{}", signal: AbortSignal.timeout(2000) };
  const response = await fetch(`http://${endpoint}/v3/maintenance/status`, request);
  const { leader, header } = (await response.json()) as { leader?: string; header: { member_id: string } };
  if (leader === undefined) throw new Error("the member knows no leader");
  return leader === header.member_id;
}
