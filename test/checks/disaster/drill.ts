import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import { NAMES, type Site } from "../../framework/machines/site.ts";
import { documented } from "../../framework/machines/statements.ts";
import { S3_KEY, startS3Server } from "../../framework/storage/s3-server.ts";
import { until } from "../../framework/until.ts";

export const WORKSTATION = "desk";
const S3_HOST = "10.0.0.254";
const OFF_SITE = "docs/guides/off-site-backup.md";

const [INSTALL] = documented("docs/guides/install.md", "Debian package");
const [NEW_CLUSTER, FIRST_START, CONNECT] = documented(
  "docs/guides/set-up-cluster.md",
  "Bootstrap three nodes",
);
const [NEW_KEY, CONFIGURE_RCLONE, ENABLE_UPLOADS, STATUS] = documented(OFF_SITE, "Set up");
const [VERIFY] = documented(OFF_SITE, "Read the remote");
const [DOWNLOAD, RESTORE_NODE, RECONNECT] = documented(OFF_SITE, "Restore after losing every machine");

/** Loses every machine twice. Rejects at the first deviation from the manual. */
export async function drill(site: Site, rclone: string): Promise<void> {
  site.network.addressBridge(S3_HOST);
  const bucket = await startS3Server(site.network.at("bridge", [rclone]), S3_HOST);
  const operator = new Operator(site, bucket.url);
  await operator.bootstrap();
  for (const life of [1, 2]) {
    await operator.enableUploads();
    await operator.write(life);
    await operator.awaitCopy();
    console.log(`== loss ${life} of all machines`);
    await site.replaceMachines();
    await operator.restore();
    for (let earlier = 1; earlier <= life; earlier++) await operator.expectWrites(earlier);
  }
  const { status } = spawnSync("grep", ["-rqE", "greeting|written-in", bucket.directory]);
  assert.equal(status, 1, "nothing in the bucket is unencrypted");
}

/** Administers the site with the manual's commands alone. Its own commands only write and check data. */
class Operator {
  readonly #site: Site;
  /** What the reader fills in. */
  readonly #placeholders: Record<string, string>;
  /** The files that survive: the decryption key, and the keys that applications and former admins hold. */
  readonly #kept = new Map<string, Buffer>();

  constructor(site: Site, endpoint: string) {
    this.#site = site;
    this.#placeholders = {
      "https://s3.example.org": endpoint,
      ACCESS_KEY: S3_KEY.id,
      SECRET_KEY: S3_KEY.secret,
    };
  }

  async bootstrap(): Promise<void> {
    await this.#install();
    await this.#follow(NEW_CLUSTER);
    for (const name of NAMES)
      this.#site.copy(WORKSTATION, `/mnt/prod/${name}.node`, name, `/mnt/${name}.node`);
    await this.#follow(FIRST_START, NAMES);
    await this.#follow(CONNECT);
    this.#placeholders["age1..."] = present(
      /age1\w+/.exec(await this.#follow(NEW_KEY))?.[0],
      "it prints the public key",
    );
    this.#keep("backup-identity.txt");
    // These unencrypted backups must stay on the nodes.
    for (const name of NAMES) await this.#site.eventually(name, "kvadm backup ls /var/backups/kvd");
  }

  async enableUploads(): Promise<void> {
    await this.#follow(CONFIGURE_RCLONE, NAMES);
    await this.#follow(ENABLE_UPLOADS, NAMES);
    await this.#awaitRemotes(1);
  }

  /** The first upload is over, so these changes are in incremental backups. */
  async write(life: number): Promise<void> {
    await this.#run(`kvadm key create --id app${life} --role read-write --out app${life}.key
kvadm key create --id revoked${life} --role admin --out revoked${life}.key
kvcli put life/${life} written-in-${life} --key-file revoked${life}.key
kvadm key revoke revoked${life}
cp */admin.key lost${life}.key`);
    for (const owner of ["app", "revoked", "lost"]) this.#keep(`${owner}${life}.key`);
  }

  async awaitCopy(): Promise<void> {
    await this.#awaitRemotes(NAMES.length);
    const status = await this.#follow(STATUS);
    assert.ok(!(status + (await this.#site.journals())).includes(S3_KEY.secret), "no credential is shown");
  }

  async restore(): Promise<void> {
    for (const [file, content] of this.#kept) writeFileSync(this.#pathOf(file), content, { mode: 0o600 });
    await this.#install();
    await this.#follow(CONFIGURE_RCLONE);
    await this.#follow(DOWNLOAD);
    for (const name of NAMES)
      for (const file of ["kvd.snap", `restored/${name}.node`])
        this.#site.copy(WORKSTATION, `/mnt/${file}`, name);
    assert.match(await this.#follow(RESTORE_NODE, NAMES), /^admins: admin \([^)]*\)$/m);
    assert.match(await this.#follow(RECONNECT), /^hello/m);
    await this.#follow(VERIFY);
  }

  async expectWrites(life: number): Promise<void> {
    const readAs = (owner: string) =>
      this.#run(`kvcli get -o raw life/${life} --key-file ${owner}${life}.key`);
    assert.equal(await readAs("app"), `written-in-${life}`);
    for (const owner of ["revoked", "lost"]) await assert.rejects(readAs(owner), /status 5/);
  }

  async #install(): Promise<void> {
    // Backups are named after their host, and the base system gives all machines the same name.
    for (const name of this.#site.names) await this.#site.run(name, `hostname ${name}`);
    await this.#follow(INSTALL, this.#site.names);
  }

  /** Waits until this many jobs report that the remote has everything up to now. */
  async #awaitRemotes(count: number): Promise<void> {
    const now = new Date().toISOString();
    const isCopied = async (): Promise<boolean> => {
      const rows = (await this.#run("kvadm backup status || [ $? = 7 ]")).matchAll(/^remote:\S+ +(\S+)/gm);
      return [...rows].filter(([, reaches = ""]) => reaches > now).length >= count || sleep(5_000, false);
    };
    await until(`${count} jobs have copied ${now}`, isCopied, 300_000);
  }

  /** Runs a block of the manual on each of these machines, and prints and returns the output. */
  async #follow(block: string | undefined, names: readonly string[] = [WORKSTATION]): Promise<string> {
    const filled = Object.entries(this.#placeholders).reduce(
      (text, [placeholder, value]) => text.replace(placeholder, value),
      present(block, "the manual has the commands"),
    );
    assert.doesNotMatch(filled, /\.example\./, "the drill stays on its own network");
    console.log(filled.trimEnd().replace(/^/gm, `${names}# `));
    const outputs = await Promise.all(
      names.map((name) => this.#site.run(name, `exec 2>&1\n${filled.replace("n1.node", `${name}.node`)}`)),
    );
    console.log(outputs[0]);
    return outputs.join("");
  }

  #run(script: string): Promise<string> {
    return this.#site.run(WORKSTATION, script);
  }

  #keep(file: string): void {
    this.#kept.set(file, readFileSync(this.#pathOf(file)));
  }

  #pathOf(file: string): string {
    return join(this.#site.rootOf(WORKSTATION), "mnt", file);
  }
}
