import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import { NAMES, type Site } from "../../framework/machines/site.ts";
import { documented } from "../../framework/machines/statements.ts";
import { S3_KEY } from "../../framework/storage/s3-server.ts";
import { until } from "../../framework/until.ts";
import { OFF_SITE, type Server } from "./servers.ts";

export const WORKSTATION = "desk";

const [INSTALL] = documented("docs/guides/install.md", "Debian package");
const [NEW_CLUSTER, FIRST_START, CONNECT] = documented(
  "docs/guides/set-up-cluster.md",
  "Bootstrap three nodes",
);
const [NEW_KEY, , ENABLE_UPLOADS, STATUS] = documented(OFF_SITE, "Set up");
const [VERIFY] = documented(OFF_SITE, "Read the remote");
const [DOWNLOAD, RESTORE_NODE, RECONNECT] = documented(OFF_SITE, "Restore after losing every machine");

/** Loses every machine twice. Rejects at the first deviation from the manual. `rclone` replaces Debian's program. */
export async function drill(site: Site, server: Server, rclone: string | undefined): Promise<void> {
  const operator = new Operator(site, server, rclone);
  await operator.bootstrap();
  for (const life of [1, 2]) {
    await operator.enableUploads();
    if (life > 1)
      await until("the first job to upload warns of a drill", async () =>
        (await site.journals()).includes("if this is a drill"),
      );
    await operator.write(life);
    await operator.awaitCopy();
    console.log(`== loss ${life} of all machines`);
    await site.replaceMachines();
    await operator.restore();
    for (let earlier = 1; earlier <= life; earlier++) await operator.expectWrites(earlier);
  }
  const { status } = spawnSync("grep", ["-rqE", "greeting|written-in", server.directory]);
  assert.equal(status, 1, "nothing on the server is unencrypted");
}

/** Administers the site with the manual's commands alone. Its own commands only write and check data. */
class Operator {
  readonly #site: Site;
  readonly #server: Server;
  readonly #rclone: string | undefined;
  /** What the reader fills in. */
  readonly #placeholders: Record<string, string>;
  /** The files that survive: the decryption key, and the keys that applications and former admins hold. */
  readonly #kept = new Map<string, Buffer>();

  constructor(site: Site, server: Server, rclone: string | undefined) {
    this.#site = site;
    this.#server = server;
    this.#rclone = rclone;
    // The drill would otherwise spend most of its time waiting for the next backup.
    this.#placeholders = { ...server.placeholders, "--every 1m": "--every 20s" };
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
    await this.#follow(this.#server.setup, NAMES);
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
    await this.#follow(this.#server.setup);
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
    for (const root of this.#site.names.map((name) => this.#site.rootOf(name))) {
      for (const file of this.#server.files) copyFileSync(file, join(root, "mnt", basename(file)));
      if (this.#rclone !== undefined) copyFileSync(this.#rclone, join(root, "usr/bin/rclone"));
    }
    console.log(await this.#run("rclone version | sed 1q"));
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
