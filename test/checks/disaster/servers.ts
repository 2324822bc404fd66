import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Site } from "../../framework/machines/site.ts";
import { documented } from "../../framework/machines/statements.ts";
import { outputOf, scratchDirectory, startChild } from "../../framework/processes/processes.ts";
import { S3_KEY } from "../../framework/storage/s3-server.ts";
import { until } from "../../framework/until.ts";

export const OFF_SITE = "docs/guides/off-site-backup.md";
/** The site's network has no route to any other. */
export const SERVER_HOST = "10.0.0.254";

/** Off-site storage, which runs until the site is removed. */
export interface Server {
  readonly directory: string;
  /** The manual's commands that define the remote, and the values and files that they need. */
  readonly setup: string | undefined;
  readonly placeholders: Readonly<Record<string, string>>;
  readonly files: readonly string[];
}

/** A versioned bucket, and a user who has only the manual's policy. */
export async function startMinio(site: Site): Promise<Server> {
  const directory = scratchDirectory();
  const [address, password] = [`${SERVER_HOST}:9000`, "kvd-test-root"];
  const env = {
    HOME: directory,
    MINIO_ROOT_USER: "root",
    MINIO_ROOT_PASSWORD: password,
    MINIO_UPDATE: "off",
    MINIO_CALLHOME_ENABLE: "off",
    MINIO_BROWSER: "off",
    MC_UPDATE: "off",
    MC_CONFIG_DIR: join(directory, "mc"),
    MC_HOST_site: `http://root:${password}@${address}`,
  };
  startChild(onBridge(site, directory, `exec minio server --quiet --address ${address} data`), {
    env,
    stdio: "ignore",
  });
  const run = (script: string) => outputOf(onBridge(site, directory, script), { env });
  await until("MinIO has the bucket", () => run("mc mb -p site/backups").catch(() => sleep(1_000, false)));
  writeFileSync(join(directory, "policy.json"), documented(OFF_SITE, "Bucket policy").join(""));
  await run(`mc version enable site/backups
mc admin user add site ${S3_KEY.id} ${S3_KEY.secret}
mc admin policy create site backup policy.json
mc admin policy attach site backup --user ${S3_KEY.id}`);
  const placeholders = {
    "https://s3.example.org": `http://${address}`,
    ACCESS_KEY: S3_KEY.id,
    SECRET_KEY: S3_KEY.secret,
  };
  return { directory, setup: documented(OFF_SITE, "Set up")[1], placeholders, files: [] };
}

/** An account without a shell, and a path that looks like the top of a disk. */
export async function startOpenSsh(site: Site): Promise<Server> {
  const directory = scratchDirectory();
  const at = (name: string) => join(directory, name);
  chmodSync(directory, 0o755);
  const prepare = `for key in host backup-ssh-key; do ssh-keygen -q -t ed25519 -N '' -f $key; done
install -d /run/sshd; install -d -o nobody backups/cluster1`;
  await outputOf(onBridge(site, directory, prepare));
  mkdirSync(at("backups/cluster1/lost+found"), 0o700);
  writeFileSync(at("known_hosts"), `${SERVER_HOST} ${readFileSync(at("host.pub"))}`);
  const config = `ListenAddress ${SERVER_HOST}
HostKey ${at("host")}
AuthorizedKeysFile ${at("backup-ssh-key.pub")}
AllowUsers nobody
StrictModes no
Subsystem sftp internal-sftp
ForceCommand internal-sftp -d ${directory}
`;
  writeFileSync(at("sshd_config"), config);
  await outputOf(onBridge(site, directory, `/usr/sbin/sshd -f ${at("sshd_config")}`));
  const placeholders = { "nas.example.org": SERVER_HOST, SFTP_USER: "nobody" };
  return {
    directory,
    setup: documented(OFF_SITE, "Other remotes")[0],
    placeholders,
    files: ["backup-ssh-key", "known_hosts"].map(at),
  };
}

function onBridge({ network }: Site, directory: string, script: string): [string, ...string[]] {
  const [program = "", ...args] = network.at("bridge", ["sh", "-ec", `cd "$0"; ${script}`, directory]);
  return [program, ...args];
}
