import { isInstalled } from "../../bench/systems/processes.ts";
import { DOORS, KvdCluster, NODES, type NodeName } from "./kvd-cluster.ts";
import { ADDRESSES, type Daemon, eventually, type Line, type Site } from "./site.ts";

/** The site's own authority, and the common name in its `client.crt`. */
export const OWN_AUTHORITY = "ca.crt";
export const CLIENT_NAME = "kube-apiserver-etcd-client";

const TLS_SETTINGS = `tls: { cert: server.crt, key: server.key, ca: ${OWN_AUTHORITY} }\n`;

/** Three machines that run etcd, then kvd, and then etcd again, with the steps of MOVING.md. */
export class SwappedStore {
  readonly #site: Site;
  readonly #kvd: KvdCluster;
  readonly #login: "certificate" | "password";
  #members: readonly Daemon[] = [];

  constructor(site: Site, login: "certificate" | "password") {
    this.#site = site;
    this.#kvd = new KvdCluster(site, OWN_AUTHORITY);
    this.#login = login;
  }

  async start(): Promise<void> {
    const issue = (name: string, ...more: Line) =>
      this.#site.run(
        "apps",
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc",
        `-keyout ${name}.key -out ${name}.crt`,
        ...more,
      );
    const signed = `-CA ${OWN_AUTHORITY} -CAkey ca.key -addext basicConstraints=CA:FALSE`;
    // etcd's JSON gateway calls its own server on loopback.
    const hosts = ["127.0.0.1", ...NODES.map((node) => ADDRESSES[node])].map((host) => `IP:${host}`);
    await issue("ca", "-subj /CN=etcd-ca");
    await issue("server", signed, `-subj /CN=etcd -addext subjectAltName=${hosts}`);
    await issue("client", signed, `-subj /CN=${CLIENT_NAME}`);
    await this.#kvd.plan();
    await this.#startEtcd();
  }

  etcdctl(...line: Line): Promise<string> {
    const client = this.#login === "certificate" ? ["--cert=client.crt", "--key=client.key"] : [];
    const target = `--endpoints=https://${DOORS[0]} --cacert=${OWN_AUTHORITY} --dial-timeout=60s --command-timeout=60s`;
    return this.#site.run("apps", `etcdctl ${target}`, client, ...line);
  }

  async toKvd(): Promise<void> {
    const site = this.#site;
    await Promise.all(this.#members.map((member) => member.kill("SIGTERM")));
    const files = await onAll(async (node) => {
      const path = `etcd-${node}/member/snap/db`;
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
    await onAll(async (node) => {
      await this.#kvd.kill(node);
      await site.run(node, `mv etcd-${node} etcd-${node}.old`);
      await site.run(
        node,
        isInstalled("etcdutl") ? "etcdutl" : "etcdctl",
        "snapshot restore etcd.db",
        identityOf(node),
      );
    });
    await this.#startEtcd();
  }

  async #startEtcd(): Promise<void> {
    this.#members = NODES.map((node) =>
      this.#site.start(
        node,
        `etcd-${node}`,
        "etcd",
        identityOf(node),
        `--listen-peer-urls=${peerUrl(node)} --listen-metrics-urls=http://0.0.0.0:2381`,
        `--listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls=https://${ADDRESSES[node]}:2379`,
        "--cert-file=server.crt --key-file=server.key",
        this.#login === "certificate" ? ["--client-cert-auth", `--trusted-ca-file=${OWN_AUTHORITY}`] : [],
      ),
    );
    await onAll((node) =>
      eventually(`etcd serves on ${node}`, async () => {
        for (const member of this.#members) member.demandRunning();
        return (await this.#site.httpStatus(`http://${ADDRESSES[node]}:2381/health`)) === 200;
      }),
    );
  }
}

function onAll<Value>(act: (node: NodeName) => Promise<Value>): Promise<Value[]> {
  return Promise.all(NODES.map(act));
}

function peerUrl(node: NodeName): string {
  return `http://${ADDRESSES[node]}:2380`;
}

function identityOf(node: NodeName): string {
  const cluster = NODES.map((member) => `${member}=${peerUrl(member)}`);
  return `--name=${node} --data-dir=etcd-${node} --initial-advertise-peer-urls=${peerUrl(node)} --initial-cluster=${cluster}`;
}
