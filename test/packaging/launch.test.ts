import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import t from "tap";

const LAUNCH = readFileSync(resolve("scripts/deb/launch"), "utf8");

/** The package's launcher with its files in a directory, and a Node that says how it was called. */
function installed(t: { teardown(act: () => void): void }) {
  const root = mkdtempSync(join(tmpdir(), "kvd-launch-"));
  t.teardown(() => rmSync(root, { recursive: true }));
  const node = join(root, "my node");
  writeFileSync(node, '#!/bin/sh\necho "$@"\n');
  chmodSync(node, 0o755);
  mkdirSync(join(root, "lib"));
  const launch = join(root, "lib/launch");
  const settings = join(root, "default");
  writeFileSync(launch, LAUNCH.replaceAll("/etc/default/kvd", settings));
  chmodSync(launch, 0o755);
  symlinkSync(launch, join(root, "kvcli"));
  const run = (content: string | Uint8Array) => {
    writeFileSync(settings, content);
    const { status, stdout, stderr } = spawnSync(join(root, "kvcli"), ["get", "a b"], { encoding: "utf8" });
    return { status, stdout: stdout.replace(join(root, "lib"), "LIB"), stderr };
  };
  return { root, node, run };
}

t.test("/etc/default/kvd names the Node, whichever editor has saved it", async (t) => {
  const { node, run } = installed(t);
  const done = { status: 0, stdout: "LIB/bin/kvcli get a b\n", stderr: "" };
  const text = `# The Node\nKVD_NODE="${node}"\n`;
  t.strictSame(run(text), done);
  t.strictSame(run(text.replaceAll("\n", "\r\n")), done, "line ends of Windows");
  t.strictSame(run(`\ufeff${text}`), done, "a byte order mark");
  t.strictSame(run(`\ufeffKVD_NODE="${node}"\r\n`), done, "both, in the line that counts");
  t.strictSame(run(`KVD_NODE="${node}"  \t`), done, "blanks and no line end");
});

t.test("/etc/default/kvd is read as systemd reads it, and is never run", async (t) => {
  const { node, run } = installed(t);
  const texts = [
    `; the operator's Node (new)\nKVD_NODE="${node}"\n  ;KVD_NODE=/old\n`,
    `  KVD_NODE = ${node}  \n`,
    `KVD_NODE=/old\nKVD_NODE='${node}'\nKVD_NODES=3\n`,
    `KVD_NODE=${node.replace("my node", "my\\ no\\\nde")}\n`,
    `NOTE=two words; $(echo run >&2)\nexit 3\nKVD_NODE=${node}\n`,
    `export KVD_NODE="${node}"\n`,
  ];
  for (const text of texts)
    t.strictSame(run(text), { status: 0, stdout: "LIB/bin/kvcli get a b\n", stderr: "" }, text);
});

t.test("the package's own Node runs the programs, unless KVD_NODE names another", async (t) => {
  const { root, node, run } = installed(t);
  writeFileSync(join(root, "lib/node"), "#!/bin/sh\necho bundled\n", { mode: 0o755 });
  t.equal(run("").stdout, "bundled\n");
  t.equal(run(`KVD_NODE="${node}"`).stdout, "LIB/bin/kvcli get a b\n");
});

t.test("a malformed file is named, and nothing is run", async (t) => {
  const { node, run } = installed(t);
  t.match(run(Buffer.from(`\ufeffKVD_NODE="${node}"\r\n`, "utf16le")), {
    status: 2,
    stdout: "",
    stderr: /default is UTF-16: save it as UTF-8\n$/,
  });
});
