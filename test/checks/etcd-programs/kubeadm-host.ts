import { cpSync, existsSync } from "node:fs";
import { parse } from "yaml";
import { NODES } from "./kvd-cluster.ts";
import { onAll, PackagedHost } from "./packaged-host.ts";
import { ADDRESSES, type Daemon, eventually, type Host, type Line, type Site } from "./site.ts";

export const PKI = "/etc/kubernetes/pki";
export const MANIFEST = "/etc/kubernetes/manifests/etcd.yaml";
export const STOP_ETCD = `mv ${MANIFEST} /etc/kubernetes/`;

/** A machine whose certificates and manifest of etcd are kubeadm's. It acts as its own kubelet. */
export class KubeadmHost {
  readonly host: PackagedHost;
  #etcd: Daemon | undefined;

  private constructor(host: PackagedHost) {
    this.host = host;
  }

  /** Three machines on which etcd serves. `flags` are further ones for etcd. */
  static async cluster(
    site: Site,
    flags: Readonly<Record<string, string>> = {},
  ): Promise<[KubeadmHost, KubeadmHost, KubeadmHost]> {
    const first = await KubeadmHost.install(site, "n1", { flags });
    const other = (name: Host) => KubeadmHost.install(site, name, { flags, first });
    const all = await Promise.all([first, other("n2"), other("n3")]);
    await onAll(all, (one) => one.startEtcd());
    return all;
  }

  /** It has the authority of `first`, or else makes one. */
  static async install(
    site: Site,
    name: Host,
    {
      first,
      flags = {},
    }: { readonly first?: KubeadmHost; readonly flags?: Readonly<Record<string, string>> },
  ): Promise<KubeadmHost> {
    const host = await PackagedHost.install(site, name);
    const version = async (line: string) => /\d+\.\d+\.\d+/.exec(await host.run(line))?.[0];
    const peers = NODES.map((node) => `${node}=https://${ADDRESSES[node]}:2380`);
    const extraArgs = Object.entries({ "initial-cluster": `${peers}`, ...flags }).map(([name, value]) => ({
      name,
      value,
    }));
    const documents = [
      {
        kind: "InitConfiguration",
        localAPIEndpoint: { advertiseAddress: ADDRESSES[name] },
        nodeRegistration: { name },
      },
      {
        kind: "ClusterConfiguration",
        kubernetesVersion: `v${await version("kubeadm version -o short")}`,
        encryptionAlgorithm: "ECDSA-P256",
        etcd: { local: { imageTag: await version("etcd --version"), extraArgs } },
      },
    ];
    const texts = documents.map((document) =>
      JSON.stringify({ apiVersion: "kubeadm.k8s.io/v1beta4", ...document }),
    );
    host.write("home/kubeadm.yaml", texts.join("\n---\n"));
    for (const file of first === undefined ? [] : [`${PKI}/etcd/ca.crt`, `${PKI}/etcd/ca.key`])
      cpSync(first?.host.path(file) ?? "", host.path(file));
    const certificates = [
      "etcd-ca",
      "etcd-server",
      "etcd-peer",
      "etcd-healthcheck-client",
      "apiserver-etcd-client",
    ];
    for (const phase of [...certificates.map((one) => `certs ${one}`), "etcd local"])
      await host.run(`kubeadm init phase ${phase} --config kubeadm.yaml`);
    return new KubeadmHost(host);
  }

  /** Puts the manifest back, and resolves when the member serves. */
  async startEtcd(): Promise<void> {
    const { host } = this;
    if (!existsSync(host.path(MANIFEST))) await host.run(`mv /etc/kubernetes/etcd.yaml ${MANIFEST}`);
    const etcd = host.start("etcd", parse(host.read(MANIFEST)).spec.containers[0].command);
    this.#etcd = etcd;
    await eventually(`etcd serves on ${host.name}`, async () => {
      etcd.demandRunning();
      return (await host.attempt("curl --fail --max-time 5 http://127.0.0.1:2381/health")).status === 0;
    });
  }

  /** What the kubelet does once the manifest is gone. */
  async endEtcd(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    await this.#etcd?.kill(signal);
  }

  async stopEtcd(signal?: NodeJS.Signals): Promise<void> {
    await this.host.run(STOP_ETCD);
    await this.endEtcd(signal);
  }

  /** As backup jobs run it: at the local member, with the host's own certificate. */
  etcdctl(...line: Line): Promise<string> {
    const tls = `--cacert=${PKI}/etcd/ca.crt --cert=${PKI}/etcd/server.crt --key=${PKI}/etcd/server.key`;
    return this.host.run(
      `etcdctl --endpoints=https://127.0.0.1:2379 ${tls} --dial-timeout=60s --command-timeout=60s`,
      ...line,
    );
  }
}
