// The cluster that users run: encrypted nodes, each with an etcd listener and a backup that follows it.

import type { ChildProcess } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { BackupDirectory } from "../../../src/tools/backup/format/backup-directory.ts";
import { contentsOf, showUncertainty } from "../../../src/tools/backup/restore/contents.ts";
import { DevCluster, type DevNode } from "../../../src/tools/dev/cluster.ts";
import { BACKUP_OPTIONS } from "../../../src/tools/migration/deployment/services.ts";
import { type Faults, onScratchCluster } from "../long-check.ts";
import { endChild, outputOf, startChild } from "../processes/processes.ts";
import { REPOSITORY } from "../repository.ts";

export const PLAIN_USAGE = `The nodes are encrypted, and each has an etcd listener and the package's backup. At the end, every backup must
restore what the cluster holds. --plain leaves out encryption, etcd listeners and backups.`;

const KVADM = [process.execPath, join(REPOSITORY, "bin/kvadm")] as const;
/** The first node's backup has these, because a round every minute would meet few faults. */
const HASTY_OPTIONS = BACKUP_OPTIONS.replace(/--every \S+/, "--every 2s");
const TIMEOUT_MS = 60_000;

/** Like `onScratchCluster`. The check must leave all nodes running, and no client writing. */
export function onPackagedCluster(
  { plain, ...options }: Parameters<typeof onScratchCluster>[0] & { readonly plain: boolean },
  check: (cluster: DevCluster, directory: string) => Promise<Faults>,
): Promise<Faults> {
  return onScratchCluster(
    { isEncrypted: !plain, hasEtcdApi: !plain, ...options },
    async (cluster, directory) => {
      const backups = new Backups(cluster);
      try {
        await backups.start();
        const faults = await check(cluster, directory);
        return [...faults, ...(await backups.finish())];
      } finally {
        await backups.kill();
      }
    },
  );
}

/** A client of each etcd listener, with the admin's certificate. */
export function etcdClientsOf(cluster: DevCluster): readonly GrpcClient[] {
  const files = cluster.certificateFiles;
  const tls = files && {
    ca: readFileSync(files.authority),
    cert: readFileSync(files.admin),
    key: readFileSync(files.admin),
  };
  return cluster.etcdUrls().map((url) => new GrpcClient(url, tls));
}

/**
 * A backup beside each node, as scripts/deb/schedule-backup sets it up: with that node's address, and a key of the role
 * backup. A plain cluster gets none.
 */
export class Backups {
  readonly #cluster: DevCluster;
  readonly #nodes: readonly DevNode[];
  readonly #running = new Map<string, ChildProcess>();
  readonly #faults: string[] = [];

  constructor(cluster: DevCluster) {
    this.#cluster = cluster;
    this.#nodes = cluster.keyFile === undefined ? [] : cluster.list();
  }

  /** Resolves when each has saved a round. */
  async start(): Promise<void> {
    for (const [index, node] of this.#nodes.entries()) {
      const env = environmentOf(node);
      if (!existsSync(env.KVD_KEY_FILE))
        await outputOf([...KVADM, "key", "create", "--role", "backup", "--out", env.KVD_KEY_FILE], {
          env: { ...env, KVD_KEY_FILE: this.#cluster.keyFile },
        });
      const options = (index === 0 ? HASTY_OPTIONS : BACKUP_OPTIONS).split(" ");
      const child = startChild([...KVADM, "backup", "run", "--to", backupOf(node), ...options], {
        env,
        stdio: ["ignore", "pipe", "inherit"],
      });
      this.#running.set(node.id, child);
      await Promise.race([
        once(present(child.stdout ?? undefined, "its output is a pipe"), "data"),
        once(child, "exit"),
      ]);
    }
  }

  /** Sends the signal at once. A backup has to outlast every outage, so one that is gone already is a fault. */
  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const ending = [...this.#running].map(([name, child]) => {
      const status = child.exitCode ?? child.signalCode;
      if (status !== null) this.#faults.push(`the backup of ${name} ended by itself, with ${status}`);
      return endChild(child, signal);
    });
    this.#running.clear();
    await Promise.all(ending);
  }

  /** Stops the backups, and compares what each restores with the cluster. */
  async finish(): Promise<Faults> {
    await this.kill("SIGTERM");
    for (const node of this.#nodes)
      await this.#check(node).catch((error: unknown) =>
        this.#faults.push(`the backup of ${node.id}: ${error}`),
      );
    return this.#faults;
  }

  async #check(node: DevNode): Promise<void> {
    const kvadm = (...args: string[]) => outputOf([...KVADM, ...args], { env: environmentOf(node) });
    // The round after SIGTERM has a time limit, which a busy machine may miss.
    await kvadm("backup", "run", "--to", backupOf(node));
    await kvadm("backup", "verify", backupOf(node));
    const { chains, uncertainties } = contentsOf(BackupDirectory.existing(backupOf(node)));
    for (const { full } of chains.slice(1))
      if (full.after_gap) this.#faults.push(`the backup of ${node.id} has a gap, because ${full.reason}`);
    for (const doubt of uncertainties)
      console.log(`the backup of ${node.id} says that ${showUncertainty(doubt)}`);
    const dir = `${node.dir}.restored`;
    const [file, data] = [join(dir, "backup.snap"), join(dir, "n1")];
    const restored = await DevCluster.create({ dir, names: ["n1"], isEncrypted: true });
    rmSync(data, { recursive: true });
    await kvadm("backup", "restore", backupOf(node), "--out", file);
    await kvadm("snapshot", "restore", file, "--node-file", join(dir, "secrets/n1.node"), "--data-dir", data);
    restored.start("n1");
    const [found, right] = await Promise.all([contentOf(restored), contentOf(this.#cluster)]).finally(() =>
      restored.down(),
    );
    if (found !== right) throw new Error(`it restores ${found}, but the cluster has ${right}`);
    console.log(`the backup of ${node.id} restores the cluster's ${found}`);
    rmSync(dir, { recursive: true });
  }
}

function backupOf({ dir }: DevNode): string {
  return `${dir}.backup`;
}

function environmentOf({ dir, endpoint }: DevNode) {
  return { HOME: `${dir}.home`, KVD_ENDPOINTS: endpoint, KVD_KEY_FILE: `${dir}.backup-key` };
}

/** Counts and hashes the keys, except those that may expire meanwhile. */
async function contentOf(cluster: DevCluster): Promise<string> {
  const client = await openClient({ ...cluster.access, timeoutMs: TIMEOUT_MS });
  const hash = createHash("sha256");
  let keys = 0;
  try {
    for await (const { key, record, timeLeftMs } of client.scan()) {
      if (record.leaseId !== 0 || timeLeftMs !== undefined) continue;
      hash.update(key).update(`/${record.version}/${record.modRevision}/`).update(record.value);
      keys++;
    }
    return `${keys} keys with the hash ${hash.digest("hex").slice(0, 8)}`;
  } finally {
    client.close();
  }
}
