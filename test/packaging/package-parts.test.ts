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
