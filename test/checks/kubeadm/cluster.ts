import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import type { HostNetwork } from "../../framework/machines/host-network.ts";
import { Machine } from "../../framework/machines/machine.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";

export const PROGRAMS = [
  ...["kubeadm", "kubectl", "kubelet", "kube-apiserver", "kube-controller-manager", "kube-scheduler"],
  ...["kube-proxy", "etcd", "etcdctl", "etcdutl"],
];

const WAIT_MS = 300_000;
/** The machines' root is an overlay, and these cannot lie on one. */
const PLAIN_DIRECTORIES = ["/var/lib/containerd", "/var/lib/kubelet", "/var/lib/disks"];
const JOIN_TOKEN = "kvdkvd.0123456789abcdef";
const CERTIFICATE_KEY = "5a".repeat(32);

interface ClusterOptions {
  readonly network: HostNetwork;
  readonly base: string;
  readonly directory: string;
  /** The machines have these in /opt/programs. */
  readonly programs: readonly string[];
  /** The host's files that the machines have in /mnt, by their names there. */
  readonly files: Readonly<Record<string, string>>;
}

/** A control plane that also runs Pods. As after a real `kubeadm init`, etcd's programs are not on its PATH. */
export class Node {
  readonly name: string;
  readonly address: string;
  readonly machine: Machine;

  constructor(number: number, { network, base, directory: parent, programs, files }: ClusterOptions) {
    this.name = `n${number}`;
    this.address = `10.0.0.${number}`;
    network.add(this.name, this.address);
    const directory = join(parent, this.name);
    const volumes = [...PLAIN_DIRECTORIES, "/var/lib/kvd"];
    for (const path of volumes) mkdirSync(join(directory, path), { recursive: true });
    // The check fills kvd's disk, so that must not be the host's.
    const mounting = ["mount", "-t", "tmpfs", "-o", "size=1G,mode=755", "kvd", `${directory}/var/lib/kvd`];
    printed(...network.at("bridge", mounting));
    const flags = [
      "--system-call-filter=@keyring bpf",
      "--capability=CAP_NET_ADMIN",
      "--resolv-conf=off",
      ...Object.entries(files).map(([name, path]) => `--bind-ro=${path}:/mnt/${name}`),
      `--bind-ro=${join(REPOSITORY, "test/checks/kubeadm")}:/opt/check`,
      ...programs.map((name) => `--bind-ro=${printed("which", name)}:/opt/programs/${name}`),
      ...volumes.map((path) => `--bind=${join(directory, path)}:${path}`),
    ];
    this.machine = new Machine(network, this.name, { base, directory, flags, runsContainers: true });
  }

  /** Runs a script in root's home, and returns both of its outputs. Rejects if one of its lines fails. */
  async run(script: string): Promise<string> {
    return (await this.machine.run("bash", "-eo", "pipefail", "-c", `cd; exec 2>&1\n${script}`)).trim();
  }

  /** Returns the output of a command that has to fail with this status. */
  fails(status: number, command: string): Promise<string> {
    return this.run(`status=0; { ${command}\n} || status=$?; echo "status $status"; [ $status = ${status} ]`);
  }

  /** Repeats a script until it succeeds, and returns its output. */
  async until(script: string, waitMs = WAIT_MS): Promise<string> {
    let last = "";
    const attempt = () =>
      this.run(script).catch(({ message }: Error) => {
        last = message;
        return sleep(1_000, undefined);
      });
    return until(script, attempt, waitMs).catch(() => Promise.reject(new Error(`timed out: ${last}`)));
  }

  write(path: string, text: string): Promise<string> {
    return this.machine.run("sh", "-c", 'cd; printf %s "$2" > "$1"', "sh", path, text);
  }

  untilApiServes(): Promise<string> {
    return this.until(`curl -ksSf --max-time 5 https://${this.address}:6443/readyz`);
  }
}

export type Nodes = readonly [Node, ...Node[]];

export function onAll<Value>(nodes: readonly Node[], act: (node: Node) => Promise<Value>): Promise<Value[]> {
  return Promise.all(nodes.map(act));
}

export function printed(...[program = "", ...args]: readonly string[]): string {
  return execFileSync(program, args, { cwd: REPOSITORY, encoding: "utf8" }).trim();
}

export function step(what: string): void {
  console.log(`== ${what}`);
}

/** The tag of the image that has this program. */
export function tagOf(program: "kubelet" | "etcd"): string {
  return present(/v?\d+\.\d+\.\d+/.exec(printed(program, "--version"))?.[0], "it prints its version");
}

export function newNodes(count: number, options: ClusterOptions): Nodes {
  const first = new Node(1, options);
  return [first, ...Array.from({ length: count - 1 }, (_, index) => new Node(index + 2, options))];
}

/** Boots the machines, and lets kubeadm make a cluster of them, with a member of etcd on each. */
export async function foundCluster(nodes: Nodes): Promise<void> {
  for (const [index, node] of nodes.entries()) {
    step(`${node.name} boots, and runs kubeadm ${index === 0 ? "init" : "join"}`);
    node.machine.learnNames();
    await node.machine.boot();
    await node.run(`bash /opt/check/prepare-node.sh ${index + 1} ${tagOf("kubelet")} ${tagOf("etcd")}`);
    const documents = index === 0 ? initDocuments(node) : [joinDocument(node, nodes[0])];
    await node.write("kubeadm.yaml", documents.map((one) => JSON.stringify(one)).join("\n---\n"));
    await node.run(`kubeadm ${index === 0 ? "init --upload-certs" : "join"} --config kubeadm.yaml`);
  }
}

const apiVersion = "kubeadm.k8s.io/v1beta4";
const nodeRegistration = {
  taints: [],
  imagePullPolicy: "Never",
  ignorePreflightErrors: ["SystemVerification", "Swap"],
};

function initDocuments({ address }: Node): readonly object[] {
  // The controller manager erases a hostPath volume itself, and only below /tmp.
  const disks = { name: "disks", hostPath: "/tmp/disks", mountPath: "/tmp/disks" };
  return [
    {
      apiVersion,
      kind: "InitConfiguration",
      nodeRegistration,
      localAPIEndpoint: { advertiseAddress: address },
      bootstrapTokens: [{ token: JOIN_TOKEN }],
      certificateKey: CERTIFICATE_KEY,
    },
    {
      apiVersion,
      kind: "ClusterConfiguration",
      controlPlaneEndpoint: `${address}:6443`,
      encryptionAlgorithm: "ECDSA-P256",
      imageRepository: "localhost",
      kubernetesVersion: tagOf("kubelet"),
      etcd: { local: { imageTag: tagOf("etcd") } },
      dns: { disabled: true },
      controllerManager: { extraVolumes: [{ ...disks, pathType: "DirectoryOrCreate" }] },
    },
    {
      apiVersion: "kubelet.config.k8s.io/v1beta1",
      kind: "KubeletConfiguration",
      cgroupDriver: "cgroupfs",
      failSwapOn: false,
      // The disk is the host's, and may be nearly full.
      evictionHard: { "memory.available": "1Mi" },
      imageGCHighThresholdPercent: 100,
    },
    {
      apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
      kind: "KubeProxyConfiguration",
      mode: "nftables",
      // Otherwise it would resize the host's table of connections.
      conntrack: { maxPerCore: 0 },
    },
  ];
}

function joinDocument({ address }: Node, first: Node): object {
  const apiServerEndpoint = `${first.address}:6443`;
  return {
    apiVersion,
    kind: "JoinConfiguration",
    nodeRegistration,
    discovery: { bootstrapToken: { apiServerEndpoint, token: JOIN_TOKEN, unsafeSkipCAVerification: true } },
    controlPlane: { localAPIEndpoint: { advertiseAddress: address }, certificateKey: CERTIFICATE_KEY },
  };
}
