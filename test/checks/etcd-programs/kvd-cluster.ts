import { rmSync } from "node:fs";
import { join } from "node:path";
import { ADDRESSES, type Daemon, eventually, type Line, type Site } from "./site.ts";

export const NODES = ["n1", "n2", "n3"] as const;
export type NodeName = (typeof NODES)[number];

/** `HOST:PORT` of each etcd listener. */
export const ETCD_LISTENERS = NODES.map((node) => `${ADDRESSES[node]}:2379`);
/** The files of the cluster's authority, and of the principal `app`: its certificate with the private key, and its token. */
export const AUTHORITY = "prod/ca.crt";
export const CERTIFICATE = "app.pem";
export const TOKEN = "app.key";

export const API_SERVER_FLAGS = [
  `--etcd-servers=${ETCD_LISTENERS.map((listener) => `https://${listener}`).join(",")}`,
  `--etcd-cafile=${AUTHORITY} --etcd-certfile=${CERTIFICATE} --etcd-keyfile=${CERTIFICATE}`,
].join(" ");

const AS_ADMIN = `KVD_ENDPOINTS=${NODES.map((node) => ADDRESSES[node]).join(",")} KVD_KEY_FILE=prod/admin.key`;

/** Three encrypted nodes with open etcd listeners, each on its own host, set up as the manual says. */
export class KvdCluster {
  readonly #site: Site;
  readonly #daemons = new Map<NodeName, Daemon>();

  private constructor(site: Site) {
    this.#site = site;
  }

  static async start(site: Site): Promise<KvdCluster> {
    const cluster = new KvdCluster(site);
    const members = NODES.map((node) => `${node}=${ADDRESSES[node]}`);
    await site.run("apps", "kvadm cluster new", members, "--out prod");
    // Patroni before 4.1.1 needs the open member list.
    site.write("kvd.yaml", "etcd:\n  listen: 0.0.0.0:2379\n  open_member_list: on\n");
    for (const node of NODES) await site.run(node, `kvd init prod/${node}.node --data-dir ${node}`);
    await Promise.all(NODES.map((node) => cluster.startNode(node)));
    await cluster.run(`kvadm key create --id app --role read-write --out ${TOKEN} --cert ${CERTIFICATE}`);
    site.say("three encrypted nodes are ready");
    return cluster;
  }

  /** Runs kvadm or kvcli as the admin. */
  run(...line: Line): Promise<string> {
    return this.#site.run("apps", `env ${AS_ADMIN} KVD_TIMEOUT=60s`, ...line);
  }

  /** Like `run`, whatever the status. */
  attempt(...line: Line): ReturnType<Site["attempt"]> {
    return this.#site.attempt("apps", `env ${AS_ADMIN} KVD_TIMEOUT=60s`, ...line);
  }

  async leader(): Promise<NodeName> {
    return eventually("there is a leader", async () => {
      const name = (await this.run("kvadm leader -o value").catch(() => "")).trim();
      return NODES.find((node) => node === name);
    });
  }

  launch(node: NodeName): Daemon {
    const daemon = this.#site.start(node, node, `kvd start --config kvd.yaml --data-dir ${node}`);
    this.#daemons.set(node, daemon);
    return daemon;
  }

  /** Resolves when the node's etcd listener serves. */
  async startNode(node: NodeName): Promise<void> {
    const daemon = this.launch(node);
    await eventually(`the etcd listener of ${node} is healthy`, async () => {
      daemon.demandRunning();
      const url = `https://${ADDRESSES[node]}:2379/health`;
      return (await this.#site.httpStatus(`--cacert ${AUTHORITY} ${url}`)) === 200;
    });
  }

  /** Sends SIGKILL to a node, which must not have ended by itself. */
  async kill(node: NodeName): Promise<void> {
    this.#daemons.get(node)?.demandRunning();
    await this.#daemons.get(node)?.kill();
  }

  /** Destroys a node and its disk, and adds an empty one at the same address. */
  async replace(node: NodeName): Promise<void> {
    await this.kill(node);
    rmSync(join(this.#site.directory, node), { recursive: true });
    await this.run(`kvadm member remove ${node}`);
    await this.run(`kvadm member add ${node} ${ADDRESSES[node]}`);
    await this.#site.run(node, `kvd init ${node}.node --data-dir ${node}`);
    await this.startNode(node);
    await eventually(
      `${node} votes`,
      async () => (await this.run("kvadm member ls")).match(/voter/g)?.length === 3,
    );
  }
}
