import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import { diskSpace } from "../../../src/system/io/disk-space.ts";
import { DevCluster, type DevNode } from "../../../src/tools/dev/cluster.ts";
import { readState } from "../../../src/tools/dev/state-file.ts";
import { BACKUP_OPTIONS } from "../../../src/tools/migration/deployment/services.ts";
import {
  CannotRunError,
  type Faults,
  inScratchDirectory,
  runCheck,
  whole,
} from "../../framework/long-check.ts";
import { runProgram } from "../../framework/processes/programs.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";

const usage = `Usage: npm run check -- backup-month [--days N]

Runs three encrypted nodes with etcd listeners, each on an ext4 disk of which other files take 83 %. Each disk
also has a backup with the package's options, but a day passes in two seconds. No write may fail, and
each backup must restore the latest one. Needs root.`;

const NAMES = ["n1", "n2", "n3"];
const STORE_MEGABYTES = 15;
const DAY_MS_MAX = 60_000;

interface Backup {
  readonly path: string;
  readonly log: string;
  readonly child: ChildProcess;
  readonly ended: Promise<unknown>;
}

// The disks are mounted in a namespace that ends with the check.
if (process.env["HAS_OWN_MOUNTS"] === undefined && spawnSync("unshare", ["--mount", "true"]).status === 0) {
  const env = { ...process.env, HAS_OWN_MOUNTS: "1" };
  process.exit(spawnSync("unshare", ["--mount", ...process.argv], { env, stdio: "inherit" }).status ?? 1);
}

await runCheck({ usage, options: { days: whole(30, 15) } }, ({ days }) => {
  if (process.env["HAS_OWN_MOUNTS"] === undefined)
    throw new CannotRunError("this check needs root, to mount its disks");
  return inScratchDirectory({ name: "backup-month" }, async (dir) => {
    const cluster = await DevCluster.create({ dir, names: NAMES, isEncrypted: true });
    for (const signal of ["SIGINT", "SIGTERM"])
      process.on(signal, () =>
        DevCluster.open({ dir })
          .down()
          .then(() => process.exit(1)),
      );
    try {
      await cluster.enableEtcdApi();
      for (const node of cluster.list()) startOnFullDisk(cluster, node);
      await DevCluster.open({ dir }).waitForLeader();
      const client = await openClient({ ...cluster.access, timeoutMs: 30_000 });
      return await month(cluster, client, days).finally(() => client.close());
    } finally {
      await DevCluster.open({ dir }).down();
      for (const node of cluster.list()) spawnSync("umount", ["--lazy", diskOf(node)]);
    }
  });
});

function diskOf({ dir }: DevNode): string {
  return `${dir}-disk`;
}

function startOnFullDisk(cluster: DevCluster, node: DevNode): void {
  const [disk, image] = [diskOf(node), `${node.dir}.image`];
  mkdirSync(disk);
  execFileSync("mkfs.ext4", ["-q", "-m", "0", "-J", "size=8", image, "2G"]);
  execFileSync("mount", ["-o", "loop", image, disk]);
  execFileSync("fallocate", ["-l", `${Math.ceil(0.83 * diskSpace(disk).totalBytes)}`, join(disk, "other")]);
  rmSync(node.dir, { recursive: true });
  const file = join(cluster.dir, "secrets", `${node.id}.node`);
  execFileSync(join(REPOSITORY, "bin/kvd"), ["init", file, "--data-dir", join(disk, "data")], {
    stdio: "pipe",
  });
  symlinkSync(join(disk, "data"), node.dir);
  new DevCluster(cluster.dir, readState(cluster.dir) ?? [], ["--backup-key", `${node.dir}.key`]).start(
    node.id,
  );
}

/** As kvd-backup.service starts it: with the address of its own node, and the key that this node has made for it. */
function startBackup(node: DevNode): Backup {
  const [path, log] = [join(diskOf(node), "backup"), `${node.dir}-backup.log`];
  const options = BACKUP_OPTIONS.replace(/--every \S+/, "--every 500ms --full-every 2s").split(" ");
  const output = openSync(log, "a");
  const child = spawn(
    process.execPath,
    [join(REPOSITORY, "bin/kvadm"), "backup", "run", "--to", path, ...options],
    {
      env: { PATH: process.env["PATH"], KVD_ENDPOINTS: node.endpoint, KVD_KEY_FILE: `${node.dir}.key` },
      stdio: ["ignore", output, output],
    },
  );
  process.once("exit", () => child.kill());
  return { path, log, child, ended: once(child, "exit") };
}

async function month(cluster: DevCluster, client: Client, days: number): Promise<Faults> {
  for (let at = 0; at < STORE_MEGABYTES; at++) await client.put(`large/${at}`, randomBytes(1_000_000));
  await until("the backups have keys", async () =>
    cluster.list().every(({ dir }) => existsSync(`${dir}.key`)),
  );
  const backups = cluster.list().map(startBackup);
  const faults: string[] = [];
  const endMs = performance.now() + days * DAY_MS_MAX;
  let writes = 0;
  while (faults.length === 0 && backups.some((backup) => copiesOf(backup) < days)) {
    await client
      .put("latest", `${++writes}`)
      .catch((error) => faults.push(`write ${writes} failed: ${error}`));
    for (const { child, log } of backups)
      if (child.exitCode !== null) faults.push(`a backup has ended: see ${log}`);
    if (performance.now() > endMs) faults.push("the backups make no more full copies");
    await sleep(20);
  }
  for (const { child } of backups) child.kill();
  await Promise.all(backups.map(({ ended }) => ended));
  console.log(`${writes} writes`);
  if (faults.length > 0) return faults;
  for (const backup of backups) faults.push(...(await faultsOf(backup, cluster, client, `${writes}`)));
  return faults;
}

function copiesOf({ path }: Backup): number {
  const generations = existsSync(path) ? readdirSync(path).filter((name) => !name.endsWith(".part")) : [];
  return Math.max(0, ...generations.map((name) => Number.parseInt(name, 10)));
}

async function faultsOf(
  backup: Backup,
  cluster: DevCluster,
  client: Client,
  latest: string,
): Promise<Faults> {
  const { path, log } = backup;
  const environment = { KVD_ENDPOINTS: cluster.endpoints().join(), KVD_KEY_FILE: cluster.keyFile ?? "" };
  const options = { environment, timeoutMs: 120_000 };
  await client.put("latest", "lost");
  const runs = [
    await runProgram("kvadm", ["backup", "verify", path], options),
    await runProgram("kvcli", ["restore", "--prefix", "latest", "--from", path, "--yes"], options),
  ];
  const restored = new TextDecoder().decode((await client.get("latest")).record?.value);
  console.log(
    `${path}: ${readdirSync(path).length} of ${copiesOf(backup)} generations are left, and restore write ${restored}`,
  );
  return [
    ...runs.filter(({ status }) => status !== 0).map(({ stdout, stderr }) => `${path}: ${stdout}${stderr}`),
    ...(restored === latest ? [] : [`${path} lacks write ${latest}`]),
    ...(readFileSync(log, "utf8").includes("reaches back to") ? [] : [`${path} never gave way`]),
  ];
}
