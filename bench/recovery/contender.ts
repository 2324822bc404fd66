import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../src/core/base/assert.ts";
import type { Address } from "../../src/core/base/seams.ts";
import { GrpcClient, type GrpcTls } from "../../src/system/etcd-protocol/grpc-client.ts";
import { runToEnd } from "../../src/tools/dev/programs.ts";
import { hostOf } from "../../test/framework/machines/network.ts";
import { type CommandLine, isInstalled, outputOf } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { DEFAULT_LOAD, type Load } from "../load/load.ts";
import { Cluster } from "../systems/cluster.ts";
import { etcdMetric, startEtcd } from "../systems/etcd.ts";
import { startEtcdApi } from "../systems/etcd-api.ts";
import { type Certificates, type Kvd, type KvdOptions, prepareKvd } from "../systems/kvd.ts";

/** The server that joins the three others. It has a host of its own, so its ports are free. */
export const NEWCOMER = 3;
const NEW_ADDRESS: Address = { host: hostOf(NEWCOMER), port: 7400 };
const NEW_METRICS = `http://${NEW_ADDRESS.host}:7401`;
const ETCD_REVISION = "etcd_debugging_mvcc_current_revision";
/** etcd adds no member until the others have been connected for five seconds. */
const ADD_MS_MAX = 30_000;
const WORK_TIMEOUT = "15m";

/** Three encrypted servers of one system, with what the rows need beyond a cluster. */
export interface Contender {
  readonly cluster: Cluster;
  /** A text that changes with each election, even if the same server wins. */
  term(): Promise<string>;
  /** Also for the newcomer. Rejects while the server does not answer. */
  revision(server: number): Promise<number>;
  readonly dataDirectories: readonly string[];
  /** Adds a learner, and returns the command that starts it. */
  addNewcomer(): Promise<CommandLine>;
  /** Removes the stopped learner, and its data. */
  removeNewcomer(): Promise<void>;
  /** Asks one server, or any. kvd needs its etcd listener for that. */
  etcdctl(args: readonly string[], server?: number): Promise<string>;
  etcdctlCommand(server?: number): CommandLine;
  /** The admin's certificate. */
  readonly tls: GrpcTls;
  /** Opens a connection to a server's etcd API. */
  connect(server: number): GrpcClient;
  /** Saves a snapshot with the system's own tool. */
  save(file: string): Promise<unknown>;
  restore(file: string, directory: string): Promise<unknown>;
  discardHistory(): Promise<unknown>;
  /** Discards the history, and makes each server defragment its files. */
  returnSpace(): Promise<unknown>;
}

/** With `hasListener`, the cluster's generator is etcd's. */
export async function kvdContender(
  options: KvdOptions & { readonly hasListener?: boolean } = {},
): Promise<Contender & { cluster: Cluster<Kvd> }> {
  const kvd = await prepareKvd(options);
  const cluster = await (options.hasListener ? startEtcdApi(kvd) : Cluster.start(kvd));
  const { client, addresses, endpoints, directory, keyFile = "" } = kvd;
  const certificates = present(kvd.certificates, "the nodes are encrypted");
  const access = ["--endpoints", endpoints.join(), "--key-file", keyFile, "--timeout", WORK_TIMEOUT];
  const kvadm = (...args: string[]) =>
    outputOf([process.execPath, join(REPOSITORY, "bin/kvadm"), ...args, ...access]);
  const [file, data] = [join(directory, "n4.node"), join(directory, "n4")];
  // The newcomer is polled, and a lost question must not add to its time.
  const statusOf = (server: number) =>
    client.status(addresses[server] ?? NEW_ADDRESS, server === NEWCOMER ? { timeoutMs: 200 } : {});
  const revision = async (server: number) => (await statusOf(server)).revision;
  return {
    cluster,
    dataDirectories: addresses.map((_, server) => join(directory, `n${server + 1}`)),
    term: async () => (await client.status(addresses[await cluster.leader()] as Address)).ballot,
    revision,
    async addNewcomer() {
      const own = `${NEW_ADDRESS.host}:${NEW_ADDRESS.port}`;
      await kvadm("member", "add", "n4", own, "--learner", "--file", file);
      await runToEnd("kvd", ["init", file, "--data-dir", data]);
      const flags = ["--data-dir", data, "--listen", own, "--http-listen", "off"];
      return [process.execPath, join(REPOSITORY, "bin/kvd"), "start", ...flags];
    },
    async removeNewcomer() {
      await kvadm("member", "remove", "n4");
      for (const path of [file, data]) rmSync(path, { recursive: true });
    },
    ...etcdClientsOf(cluster, certificates),
    save: (to) => kvadm("snapshot", "save", to),
    restore: (from, to) => kvadm("snapshot", "restore", from, "--single", "--data-dir", to),
    discardHistory: () => kvadm("compact", "--history", "now"),
    returnSpace: async () =>
      kvadm("compact", "--history", `${await revision(await cluster.leader())}`, "--keep", "0"),
  };
}

function etcdClientsOf({ system }: Cluster, { authority, admin }: Certificates) {
  const tls = { ca: readFileSync(authority), cert: readFileSync(admin), key: readFileSync(admin) };
  const etcdctlCommand = (server?: number): CommandLine => {
    const urls = system.endpoints
      .filter((_, at) => at === (server ?? at))
      .map((endpoint) => `https://${endpoint}`);
    const access = [
      `--endpoints=${urls.join()}`,
      `--cacert=${authority}`,
      `--cert=${admin}`,
      `--key=${admin}`,
    ];
    return ["etcdctl", ...access, `--command-timeout=${WORK_TIMEOUT}`];
  };
  return {
    tls,
    etcdctlCommand,
    etcdctl: (args: readonly string[], server?: number) => outputOf([...etcdctlCommand(server), ...args]),
    connect: (server: number) => new GrpcClient(`https://${system.endpoints[server]}`, tls),
  };
}

let lent: Promise<Certificates> | undefined;

/** All clusters of etcd use the certificates of these nodes, which never start. */
async function lendCertificates(): Promise<Certificates> {
  const kvd = await prepareKvd({});
  kvd.close?.();
  return present(kvd.certificates, "the nodes are encrypted");
}

export async function etcdContender(members?: number): Promise<Contender> {
  lent ??= lendCertificates();
  const certificates = await lent;
  const cluster = await startEtcd(certificates, members);
  const { healthUrls, directory } = cluster.system;
  const clients = etcdClientsOf(cluster, certificates);
  const { etcdctl } = clients;
  const header = async () => JSON.parse(await etcdctl(["get", "probe", "-w", "json"])).header;
  const discardHistory = async () => etcdctl(["compact", "--physical", `${(await header()).revision}`]);
  const data = join(directory, "etcd-3");
  let told = "";
  return {
    cluster,
    dataDirectories: healthUrls.map((_, server) => join(directory, `etcd-${server}`)),
    ...clients,
    term: async () => `${(await header()).raft_term}`,
    revision: (server) => etcdMetric(healthUrls[server] ?? NEW_METRICS, ETCD_REVISION),
    save: async (file) => etcdctl(["snapshot", "save", file], await cluster.follower()),
    restore: (file, to) =>
      outputOf([
        isInstalled("etcdutl") ? "etcdutl" : "etcdctl",
        "snapshot",
        "restore",
        file,
        `--data-dir=${to}`,
      ]),
    discardHistory,
    async returnSpace() {
      await discardHistory();
      await etcdctl(["defrag"]);
    },
    async removeNewcomer() {
      await etcdctl(["member", "remove", `${/Member +(\w+) added/.exec(told)?.[1]}`]);
      rmSync(data, { recursive: true });
    },
    async addNewcomer() {
      const peerUrl = `https://${NEW_ADDRESS.host}:${NEW_ADDRESS.port}`;
      const isAdded = await cluster.waitFor(async () => {
        told = await etcdctl(["member", "add", "n3", "--learner", `--peer-urls=${peerUrl}`]).catch(String);
        return told.includes("ETCD_INITIAL_CLUSTER=");
      }, ADD_MS_MAX);
      if (!isAdded) throw new Error(`etcd added no member: ${told}`);
      return [
        "etcd",
        ...["--name=n3", `--data-dir=${data}`, "--peer-auto-tls", "--log-level=error"],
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
