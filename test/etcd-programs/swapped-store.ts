import { join } from "node:path";
import { EtcdCluster } from "../../bench/systems/etcd-cluster.ts";
import { DOORS, KvdCluster, NODES, type NodeName } from "./kvd-cluster.ts";
import { ADDRESSES, type Daemon, eventually, type Line, type Site } from "./site.ts";

/** The site's own authority, and the common name in its `client.crt`. */
export const OWN_AUTHORITY = "ca.crt";
export const CLIENT_NAME = "kube-apiserver-etcd-client";

const TLS_SETTINGS = `tls: { cert: server.crt, key: server.key, ca: ${OWN_AUTHORITY} }\n`;

type Login = "certificate" | "password";

/** Three machines that run etcd, then kvd, and then etcd again, with the steps of MOVING.md. */
export class SwappedStore {
  readonly #site: Site;
  readonly #kvd: KvdCluster;
  readonly #etcd: EtcdCluster;
  readonly #login: Login;
  #members: readonly Daemon[] = [];

  private constructor(site: Site, login: Login, etcd: EtcdCluster) {
    this.#etcd = etcd;
    this.#site = site;
    this.#kvd = new KvdCluster(site, OWN_AUTHORITY);
    this.#login = login;
  }

  /** Resolves when etcd serves. */
  static async start(site: Site, login: Login): Promise<SwappedStore> {
    const issue = (name: string, ...more: Line) =>
      site.run(
        "apps",
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc",
        `-keyout ${name}.key -out ${name}.crt`,
        ...more,
      );
    const signed = `-CA ${OWN_AUTHORITY} -CAkey ca.key -addext basicConstraints=CA:FALSE`;
    const hosts = NODES.map((node) => `IP:${ADDRESSES[node]}`);
    await issue("ca", "-subj /CN=etcd-ca");
    await issue("server", signed, `-subj /CN=etcd -addext subjectAltName=${hosts}`);
    await issue("client", signed, `-subj /CN=${CLIENT_NAME}`);
    site.write("server.pem", site.read("server.crt") + site.read("server.key"));
    const tls = { own: "server.pem", ...(login === "certificate" && { authority: OWN_AUTHORITY }) };
    const store = new SwappedStore(
      site,
      login,
      await EtcdCluster.plan({ dir: site.directory, endpoints: DOORS, tls }),
    );
    await store.#kvd.plan();
    await store.#startEtcd();
    return store;
  }

  etcdctl(...line: Line): Promise<string> {
    const client = this.#login === "certificate" ? ["--cert=client.crt", "--key=client.key"] : [];
    const target = `--endpoints=https://${DOORS[0]} --cacert=${OWN_AUTHORITY} --dial-timeout=60s --command-timeout=60s`;
    return this.#site.run("apps", `etcdctl ${target}`, client, ...line);
  }

  async toKvd(): Promise<void> {
    const site = this.#site;
    await Promise.all(this.#members.map((member) => member.kill("SIGTERM")));
    const files = await onAll(async (node, member) => {
      const path = `${this.#etcd.dataDir(member)}/member/snap/db`;
      return {
        path,
        index: JSON.parse(await site.run(node, `kvadm snapshot inspect ${path} -o json`)).raft_index,
      };
    });
    const newest = files.reduce((one, other) => (other.index > one.index ? other : one));
    site.write("kvd.yaml", `etcd: { listen: "0.0.0.0:2379" }\n${TLS_SETTINGS}`);
    await onAll((node) =>
      site.run(
        node,
        `kvadm snapshot restore ${newest.path} --node-file prod/${node}.node --data-dir ${node}`,
      ),
    );
    await onAll((node) => this.#kvd.startNode(node));
  }

  async toEtcd(): Promise<void> {
    const site = this.#site;
    await onAll((node) => this.#kvd.kill(node));
    site.write("kvd.yaml", TLS_SETTINGS);
    for (const node of NODES) this.#kvd.launch(node);
    await this.#kvd.leader();
    await this.#kvd.run("kvadm snapshot save etcd.db --format etcd");
    await onAll((node) => this.#kvd.kill(node));
    await this.#etcd.restore(join(site.directory, "etcd.db"));
    await this.#startEtcd();
  }

  async #startEtcd(): Promise<void> {
    const { commands, healthUrls } = this.#etcd;
    this.#members = NODES.map((node, member) =>
      this.#site.start(node, `etcd-${node}`, commands[member] ?? []),
    );
    await onAll((node, member) =>
      eventually(`etcd serves on ${node}`, async () => {
        for (const daemon of this.#members) daemon.demandRunning();
        return (await this.#site.httpStatus(`${healthUrls[member]}/health`)) === 200;
      }),
    );
  }
}

function onAll<Value>(act: (node: NodeName, member: number) => Promise<Value>): Promise<Value[]> {
  return Promise.all(NODES.map(act));
}
