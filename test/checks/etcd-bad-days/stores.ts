import { rmSync } from "node:fs";
import { join } from "node:path";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { runToEnd } from "../../../src/tools/dev/programs.ts";
import type { EtcdCluster } from "../../framework/etcd/etcd-cluster.ts";
import { isInstalled, outputOf } from "../../framework/processes/processes.ts";

export const MEMBERS = [0, 1, 2];

/** Three members of etcd or of kvd, and what a story can do to them. */
export interface Store {
  readonly name: "etcd" | "kvd";
  readonly urls: readonly string[];
  /** Returns at once. */
  start(member: number): void;
  kill(member: number): Promise<void>;
  freeze(member: number): void;
  thaw(member: number): void;
  saveSnapshot(): Promise<unknown>;
  /** Replaces the data of all members, which are down, by the snapshot. */
  restoreSnapshot(): Promise<void>;
}

/** `credentials` are etcdctl's flags for TLS. */
export function etcdStore(cluster: EtcdCluster, credentials: readonly string[]): Store {
  const file = `${cluster.dataDir(0)}.snapshot`;
  return {
    name: "etcd",
    urls: cluster.urls,
    start: (member) => cluster.start(member),
    kill: (member) => cluster.kill(member),
    freeze: (member) => cluster.signal(member, "SIGSTOP"),
    thaw: (member) => cluster.signal(member, "SIGCONT"),
    saveSnapshot: () =>
      outputOf(["etcdctl", `--endpoints=${cluster.urls[0]}`, ...credentials, "snapshot", "save", file]),
    async restoreSnapshot() {
      // Without these flags, which older versions lack, revisions fall and watches silently miss changes.
      const help = isInstalled("etcdutl") ? await outputOf(["etcdutl", "snapshot", "restore", "--help"]) : "";
      await cluster.restore(
        file,
        help.includes("--bump-revision") ? ["--bump-revision=1000000", "--mark-compacted"] : [],
      );
    },
  };
}

/** The cluster must be encrypted, and have etcd listeners. */
export function kvdStore(cluster: DevCluster): Store {
  const file = join(cluster.dir, "snapshot");
  const access = [
    "--endpoints",
    cluster.endpoints().join(),
    "--key-file",
    cluster.keyFile ?? "",
    "--timeout",
    "60s",
  ];
  return {
    name: "kvd",
    urls: cluster.etcdUrls(),
    start: (member) => cluster.start(`n${member + 1}`),
    kill: (member) => cluster.kill(`n${member + 1}`),
    freeze: (member) => cluster.pause(`n${member + 1}`),
    thaw: (member) => cluster.resume(`n${member + 1}`),
    saveSnapshot: () => runToEnd("kvadm", ["snapshot", "save", file, ...access]),
    async restoreSnapshot() {
      const [old, restored] = [join(cluster.dir, "secrets"), join(cluster.dir, "restored")];
      const members = cluster.list().map(({ id, endpoint }) => `${id}=${endpoint}`);
      await runToEnd("kvadm", ["cluster", "new", ...members, "--replaces", old, "--out", restored]);
      for (const { id, dir } of cluster.list()) {
        rmSync(dir, { recursive: true });
        await runToEnd("kvadm", [
          "snapshot",
          "restore",
          file,
          "--node-file",
          join(restored, `${id}.node`),
          "--data-dir",
          dir,
        ]);
      }
    },
  };
}
