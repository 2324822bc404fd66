import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { isEtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { EtcdCluster } from "../../framework/etcd/etcd-cluster.ts";
import { type CommandLine, isInstalled, outputOf } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";

export const KVADM = [process.execPath, join(REPOSITORY, "bin/kvadm")] as const;
const WAIT_MS_MAX = 120_000;

/** How both servers check their clients. With it, kvd's cluster is encrypted. */
export interface Security {
  /** The file with the servers' certificate and key. */
  readonly own: string;
  readonly etcdFlags: readonly string[];
  readonly kvdFlags: readonly string[];
  /** For the store's own client. */
  readonly tls: ConstructorParameters<typeof GrpcClient>[1];
}

/** One member of etcd and one node of kvd, which hand the same data back and forth. It begins on an empty etcd. */
export class MigratingStore {
  readonly etcd: EtcdCluster;
  readonly kvd: DevCluster;
  /** The last snapshot. */
  readonly file: string;
  /** Of the server that has the data now. */
  client: GrpcClient;
  /** Where that server listens. */
  url = "";
  readonly #security: Security | undefined;

  private constructor(etcd: EtcdCluster, kvd: DevCluster, security: Security | undefined) {
    this.#security = security;
    this.etcd = etcd;
    this.kvd = kvd;
    this.file = join(kvd.dir, "snapshot.db");
    this.client = this.#connect(etcd.urls);
  }

  static async up(dir: string, security?: Security): Promise<MigratingStore> {
    await DevCluster.create({ dir, names: ["n1"], isEncrypted: security !== undefined });
    const kvd = DevCluster.open({ dir, startArguments: security?.kvdFlags ?? [] });
    await kvd.enableEtcdApi();
    const flags = [`--quota-backend-bytes=${2 ** 33}`, "--heartbeat-interval=20", "--election-timeout=200"];
    flags.push(...(security?.etcdFlags ?? []));
    const etcd = await EtcdCluster.up({ dir, flags, ...(security && { tls: { own: security.own } }) });
    return new MigratingStore(etcd, kvd, security);
  }

  /** `run` runs `kvadm snapshot restore`. */
  async toKvd(
    source: "snapshot" | "member",
    run: (line: CommandLine) => Promise<unknown> = outputOf,
  ): Promise<void> {
    if (source === "snapshot") await this.save(this.etcd.urls);
    this.client.close();
    await this.etcd.kill(0, "SIGTERM");
    const file = source === "snapshot" ? this.file : join(this.etcd.dataDir(0), "member/snap/db");
    const { dir } = this.kvd;
    rmSync(join(dir, "n1"), { recursive: true });
    const { keyFile } = this.kvd;
    const node = keyFile
      ? [`--node-file=${dirname(keyFile)}/n1.node`]
      : [`--cluster=${dir}/cluster.yaml`, "--node=n1"];
    const hash = source === "member" ? ["--skip-hash-check"] : [];
    await run([
      ...KVADM,
      "snapshot",
      "restore",
      file,
      ...hash,
      ...node,
      "--allow-wider-access",
      "--no-after-loss",
      `--data-dir=${dir}/n1`,
    ]);
    this.kvd.start("n1");
    this.client = this.#connect(this.kvd.etcdUrls());
    await until(
      "the etcd listener serves",
      () =>
        this.client
          .call("KV.Range", { key: Uint8Array.of(0) })
          .catch((error) => isEtcdError(error, "userEmpty") || undefined),
      WAIT_MS_MAX,
    );
  }

  async save(urls: readonly string[], ...flags: string[]): Promise<void> {
    await outputOf([
      "etcdctl",
      `--endpoints=${urls}`,
      `--dial-timeout=${WAIT_MS_MAX}ms`,
      ...flags,
      "snapshot",
      "save",
      this.file,
    ]);
  }

  /** Starts etcd on `file`, after etcd's own check of all its pages. */
  async toEtcd(): Promise<void> {
    this.client.close();
    await this.kvd.down();
    await outputOf([isInstalled("etcdutl") ? "etcdutl" : "etcdctl", "snapshot", "status", this.file]);
    await this.etcd.restore(this.file);
    await this.etcd.startAll();
    this.client = this.#connect(this.etcd.urls);
  }

  async down(): Promise<void> {
    this.client.close();
    await Promise.all([this.etcd.down(), this.kvd.down()]);
  }

  #connect(urls: readonly string[]): GrpcClient {
    this.url = urls.join();
    return new GrpcClient(this.url, this.#security?.tls);
  }
}
