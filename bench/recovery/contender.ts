import { join } from "node:path";
import { present } from "../../src/core/base/assert.ts";
import type { Address } from "../../src/core/base/seams.ts";
import { runToEnd } from "../../src/tools/dev/programs.ts";
import { DEFAULT_LOAD, type Load } from "../load/load.ts";
import { REPOSITORY } from "../systems/checkout.ts";
import { Cluster } from "../systems/cluster.ts";
import { etcdMetric, startEtcd } from "../systems/etcd.ts";
import { type Certificates, type Kvd, type KvdOptions, prepareKvd } from "../systems/kvd.ts";
import { hostOf } from "../systems/network.ts";
import { type CommandLine, outputOf } from "../systems/processes.ts";

/** The server that joins the three others. It has a host of its own, so its ports are free. */
export const NEWCOMER = 3;
const NEW_ADDRESS: Address = { host: hostOf(NEWCOMER), port: 7400 };
const NEW_METRICS = `http://${NEW_ADDRESS.host}:7401`;
const ETCD_REVISION = "etcd_debugging_mvcc_current_revision";
/** etcd adds no member until the others have been connected for five seconds. */
const ADD_MS_MAX = 30_000;

/** Three encrypted servers of one system, with what the rows need beyond a cluster. */
export interface Contender {
  readonly cluster: Cluster;
  /** A text that changes with each election, even if the same server wins. */
  term(): Promise<string>;
  /** Also for the newcomer. Rejects while the server does not answer. */
  revision(server: number): Promise<number>;
  /** Adds a learner, and returns the command that starts it. */
  addNewcomer(): Promise<CommandLine>;
}

export async function kvdContender(options: KvdOptions = {}): Promise<Contender & { cluster: Cluster<Kvd> }> {
  const cluster = await Cluster.start(await prepareKvd(options));
  const { client, addresses, endpoints, directory, keyFile = "" } = cluster.system;
  // The newcomer is polled, and a lost question must not add to its time.
  const statusOf = (server: number) =>
    client.status(addresses[server] ?? NEW_ADDRESS, server === NEWCOMER ? { timeoutMs: 200 } : {});
  return {
    cluster,
    term: async () => (await client.status(addresses[await cluster.leader()] as Address)).ballot,
    revision: async (server) => (await statusOf(server)).revision,
    async addNewcomer() {
      const [file, data] = [join(directory, "n4.node"), join(directory, "n4")];
      const own = `${NEW_ADDRESS.host}:${NEW_ADDRESS.port}`;
      const access = ["--endpoints", endpoints.join(), "--key-file", keyFile, "--timeout", `${ADD_MS_MAX}ms`];
      await runToEnd("kvadm", ["member", "add", "n4", own, "--learner", "--file", file, ...access]);
      await runToEnd("kvd", ["init", file, "--data-dir", data]);
      const flags = ["--data-dir", data, "--listen", own, "--http-listen", "off"];
      return [process.execPath, join(REPOSITORY, "bin/kvd"), "start", ...flags];
    },
  };
}

let lent: Promise<Certificates> | undefined;

/** All clusters of etcd use the certificates of these nodes, which never start. */
async function lendCertificates(): Promise<Certificates> {
  const kvd = await prepareKvd({});
  kvd.close?.();
  return present(kvd.certificates, "the nodes are encrypted");
}

export async function etcdContender(): Promise<Contender & { etcdctl(...args: string[]): Promise<string> }> {
  lent ??= lendCertificates();
  const certificates = await lent;
  const cluster = await startEtcd(certificates);
  const { healthUrls, endpoints, directory } = cluster.system;
  const etcdctl = (...args: string[]) =>
    outputOf([
      "etcdctl",
      `--endpoints=${endpoints.map((endpoint) => `https://${endpoint}`).join()}`,
      ...[
        `--cacert=${certificates.authority}`,
        `--cert=${certificates.admin}`,
        `--key=${certificates.admin}`,
      ],
      "--command-timeout=60s",
      ...args,
    ]);
  return {
    cluster,
    etcdctl,
    term: async () => `${JSON.parse(await etcdctl("get", "probe", "-w", "json")).header.raft_term}`,
    revision: (server) => etcdMetric(healthUrls[server] ?? NEW_METRICS, ETCD_REVISION),
    async addNewcomer() {
      const peerUrl = `https://${NEW_ADDRESS.host}:${NEW_ADDRESS.port}`;
      let told = "";
      const isAdded = await cluster.waitFor(async () => {
        told = await etcdctl("member", "add", "n3", "--learner", `--peer-urls=${peerUrl}`).catch(String);
        return told.includes("ETCD_INITIAL_CLUSTER=");
      }, ADD_MS_MAX);
      if (!isAdded) throw new Error(`etcd added no member: ${told}`);
      return [
        "etcd",
        ...["--name=n3", `--data-dir=${join(directory, "etcd-3")}`, "--peer-auto-tls", "--log-level=error"],
        ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
        `--initial-cluster=${/ETCD_INITIAL_CLUSTER="(.*)"/.exec(told)?.[1]}`,
        ...["--initial-cluster-state=existing", `--listen-metrics-urls=${NEW_METRICS}`, "--logger=zap"],
      ];
    },
  };
}

const VALUE_BYTES = 4096;

/** Keys that add up to this size. etcd gets them in transactions, as kvd does, so that filling takes little of the run. */
export function bulkOf(megabytes: number): Load {
  const keys = Math.ceil((megabytes * 1e6) / VALUE_BYTES);
  return { ...DEFAULT_LOAD, valueBytes: VALUE_BYTES, keys, fillBatchKeys: 32 };
}
