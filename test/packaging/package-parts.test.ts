import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import t from "tap";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";

const script = (name: string) => import(join(REPOSITORY, "scripts/deb", name));

t.test("every link of the packaged manual leads to a packaged file", async (t) => {
  const files: ReadonlyMap<string, string | Buffer> = (await script("documents.mjs")).packagedDocuments(
    REPOSITORY,
  );
  const targets = [...files]
    .filter(([name]) => name.endsWith(".md"))
    .flatMap(([name, text]) =>
      [...`${text}`.matchAll(/\]\(([\w./-]+)[#)]/g)].map(([, link = ""]) => join(dirname(name), link)),
    );
  t.strictSame(
    targets.filter((target) => !files.has(target)),
    [],
  );
  t.match(files.get("README.md"), "](guides/");
  t.match(files.get("guides/install.md"), "](../SECURITY.md#");
});

t.test("the build warns of an end-of-life Node version", async (t) => {
  const { endOfLifeWarning } = await script("bundled-node.mjs");
  t.equal(endOfLifeWarning("26.1.0", Date.parse("2029-04-30")), undefined);
  t.match(endOfLifeWarning("26.1.0", Date.parse("2029-05-02")), /no security fixes.*--node/);
});

t.test(
  "a Node without its license file is bundled, except for a release",
  { skip: process.platform !== "linux" },
  async (t) => {
    const node = join(tempDirectory(t), "bin/node");
    // The Node that runs this test may be one that cannot be bundled.
    mkdirSync(dirname(node));
    cpSync("/bin/true", `${node}.real`);
    writeFileSync(node, `#!/bin/sh\necho '["${node}.real", "26.0.0"]'\n`, { mode: 0o755 });
    t.match((await script("bundled-node.mjs")).bundledNode(node), { version: "26.0.0", licence: undefined });
    const words = [join(REPOSITORY, "scripts/deb/make.mjs"), "--node", node, "--release"];
    t.match(spawnSync(process.execPath, words, { encoding: "utf8" }), {
      status: 1,
      stderr: /license file of Node is not installed/,
    });
  },
);

t.test("the installation guide agrees with the build on which Node is bundled", async (t) => {
  const textOf = (path: string) => readFileSync(join(REPOSITORY, path), "utf8");
  t.match(textOf("scripts/deb/make.mjs"), "default: process.env.KVD_NODE || process.execPath");
  t.match(textOf("docs/guides/install.md"), /bundles the Node that built it.*KVD_NODE/);
});

t.test("a build with missing modules reports that in one line", async (t) => {
  const clone = mkdtempSync(join(tmpdir(), "kvd-clone-"));
  t.teardown(() => rmSync(clone, { recursive: true }));
  cpSync(join(REPOSITORY, "scripts/engine"), join(clone, "scripts/engine"), { recursive: true });
  const ended = spawnSync(process.execPath, ["scripts/engine/build.mjs"], { cwd: clone, encoding: "utf8" });
  t.match(ended, { status: 1, stderr: /^[^\n]*run npm ci first\.\n$/ });
});

t.test("the commands that a purge advises delete what it has kept", async (t) => {
  const root = tempDirectory(t);
  for (const kept of ["var/lib/kvd/main", "etc/kvd/admin"]) mkdirSync(join(root, kept), { recursive: true });
  const postrm = readFileSync(join(REPOSITORY, "scripts/deb/postrm"), "utf8");
  const confined = postrm.replaceAll(/ (?=\/(?:etc|var|run)\/)/g, ` ${root}`);
  const { stderr } = spawnSync("sh", ["-c", confined, "postrm", "purge"], { encoding: "utf8" });
  for (const advice of stderr.match(/rm -r.*/g) ?? []) t.equal(spawnSync("sh", ["-c", advice]).status, 0);
  t.same([readdirSync(join(root, "var/lib")), readdirSync(join(root, "etc/kvd"))], [[], []]);
});

t.test("an upgrade reports an off-site backup that is no longer uploaded", async (t) => {
  const root = tempDirectory(t);
  mkdirSync(join(root, "etc/default"), { recursive: true });
  const textOf = (name: string) => readFileSync(join(REPOSITORY, "scripts/deb", name), "utf8");
  const [definition = ""] = /^report_refused_upload\(\).*?^\}/ms.exec(textOf("postinst")) ?? [];
  const confined = `set -e\n${definition.replaceAll(" /etc/", ` ${root}/etc/`)}\nreport_refused_upload`;
  mkdirSync(join(root, "etc/kvd"));
  writeFileSync(join(root, "etc/kvd/backup.env"), "BACKUP_OPTIONS=--follow --every 1m\n");
  const remote = "KVD_BACKUP_REMOTE=offsite:kvd";
  for (const [settings, stderr] of [
    [remote, /is not uploaded.*BACKUP_OPTIONS=--follow .* --encrypt-to/s],
    ["BACKUP_OPTIONS=--follow --remote offsite:kvd", /is not uploaded/],
    ["", /^$/],
    [`${remote}\nBACKUP_OPTIONS=--encrypt-to age1key`, /^$/],
    [`${remote}\nKVD_BACKUP_UPLOAD_UNENCRYPTED=true`, /^$/],
  ] as const) {
    writeFileSync(join(root, "etc/default/kvd-backup"), `${textOf("default-backup")}${settings}\n`);
    t.match(spawnSync("sh", ["-c", confined], { encoding: "utf8" }), { status: 0, stderr }, settings);
  }
});

t.test("an upgrade reports an etcd listener that starts to reject an older Patroni", async (t) => {
  const root = tempDirectory(t);
  mkdirSync(join(root, "etc/kvd"), { recursive: true });
  const postinst = readFileSync(join(REPOSITORY, "scripts/deb/postinst"), "utf8");
  const [definition = ""] = /^report_closed_member_list\(\).*?^\}/ms.exec(postinst) ?? [];
  const confined = definition
    .replaceAll(" /etc/", ` ${root}/etc/`)
    .replace(/setpriv .*? kvd /, `${process.execPath} ${join(REPOSITORY, "bin/kvd")} `);
  const listener = "etcd:\n  listen: 127.0.0.1:2379\n";
  for (const [release, settings, stderr] of [
    ["0.12.0", listener, /Patroni.*etcd.open_member_list: on/s],
    ["0.12.0", `${listener}  open_member_list: off\n`, /^$/],
    ["0.12.0", "", /^$/],
    ["0.13.0", listener, /^$/],
    ["", listener, /^$/],
  ] as const) {
    writeFileSync(join(root, "etc/kvd/kvd.yaml"), `data_dir: ${root}/data\n${settings}`);
    const script = `set -e\n${confined}\nreport_closed_member_list "${release}"`;
    t.match(spawnSync("sh", ["-c", script], { encoding: "utf8" }), { status: 0, stderr }, release + settings);
  }
});
