import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../../../src/cli/kvadm.ts";
import { KVD } from "../../../../src/cli/kvd.ts";
import type { Program } from "../../../../src/cli/shared/program/program.ts";
import { NODE_OPTIONS } from "../../../../src/cli/shared/settings/new-node.ts";
import { parseNodeKeys } from "../../../../src/node/settings/node-keys-text.ts";
import { runWith } from "../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../framework/scope.ts";

const dir = tempDirectory(t);
const at = (...names: string[]) => join(dir, ...names);

const run = (program: Program, ...argv: string[]) => runWith(program, argv);

t.test("each machine's file makes its node, with keys that only the owner reads", async (t) => {
  const made = await run(KVADM, "cluster", "new", "n1=10.0.0.1", "n2=kv.example:7500", "--out", at("prod"));
  t.match(made, {
    status: 0,
    stdout:
      /snapshot restore.*an empty cluster.*kvd init n2\.node .*kvadm -E 10\.0\.0\.1 --key-file \S+ status/s,
  });
  t.match(await run(KVADM, "cluster", "new", "n1=10.0.0.1", "--out", at("prod")), { status: 9 });
  t.match(await run(KVD, "init", at("prod", "n2.node"), "--data-dir", at("n2")), {
    status: 0,
    stdout: /node n2 of cluster/,
  });
  const keys = parseNodeKeys(readFileSync(at("n2", "keys"), "utf8"));
  t.match(keys, { pairs: [{}], clusterKeys: [{}], founder: { id: "admin" } });
});

t.test("a repeated init changes nothing, and detects the directory of another node", async (t) => {
  const again = (file: string) => run(KVD, "init", at("prod", file), "--data-dir", at("n2"), "--if-missing");
  t.match(await again("n2.node"), { status: 0, stdout: /unchanged/ });
  t.match(await again("n1.node"), { status: 8, stderr: /holds a node other than n1/ });
});

t.test("a file that every user can read makes nothing", async (t) => {
  chmodSync(at("prod", "n1.node"), 0o644);
  const refused = await run(KVD, "init", at("prod", "n1.node"), "--data-dir", at("n1"));
  t.match(refused, { status: 9, stderr: /chmod o= / });
  t.notOk(existsSync(at("n1")));
  chmodSync(at("prod", "n1.node"), 0o600);
});

t.test("a new file system counts as empty, though it has a lost+found", async (t) => {
  mkdirSync(at("disk", "lost+found"), { recursive: true });
  t.match(await run(KVD, "init", at("prod", "n1.node"), "--data-dir", at("disk")), { status: 0 });
  t.match(await run(KVD, "init", at("prod", "n1.node"), "--data-dir", at("disk"), "--if-missing"), {
    status: 0,
    stdout: /unchanged/,
  });
  t.ok(existsSync(at("disk", "lost+found")));
});

t.test("a machine can keep its private key to itself", async (t) => {
  const pair = await run(KVD, "key", "new", at("own.private"));
  t.match(pair, { status: 0, stdout: /^[0-9a-f]{64}\n$/ });
  t.match(await run(KVD, "key", "new", at("own.private")), { status: 9, stderr: /already exists/ });
  const member = `n1=10.0.0.1=${pair.stdout.trim()}`;
  t.match(await run(KVADM, "cluster", "new", member, "-f", at("c.yaml")), { status: 2, stderr: /--out DIR/ });
  t.match(await run(KVADM, "cluster", "new", member, "--out", at("own")), { status: 0 });
  const init = (...more: string[]) =>
    run(KVD, "init", at("own", "n1.node"), "--data-dir", at("own-1"), ...more);
  t.match(await init(), { status: 2, stderr: /--node-key FILE/ });
  writeFileSync(at("other.private"), "0".repeat(64), { mode: 0o600 });
  t.match(await init("--node-key", at("other.private")), {
    status: 2,
    stderr: /does not match the public key/,
  });
  t.match(await init("--node-key", at("own.private")), { status: 0 });
});

t.test("the file of a node says all of it: no other option that names a node goes with it", async (t) => {
  for (const option of ["cluster", "node", "listen"]) {
    t.ok(NODE_OPTIONS[option]);
    const refused = await run(KVD, "init", at("prod", "n1.node"), `--${option}`, "x", "--data-dir", at("x"));
    t.match(refused, { status: 2, stderr: /cannot be used with/ }, option);
  }
});

t.test("a name that the cluster's file lacks makes no node, and neither does a damaged file", async (t) => {
  await run(KVADM, "cluster", "new", "n1=127.0.0.1", "-f", at("plain.yaml"));
  const init = (name: string) =>
    run(KVD, "init", "--cluster", at("plain.yaml"), "--node", name, "--data-dir", at("x"));
  t.match(await init("n2"), { status: 2, stderr: /no member 'n2'; the members are n1/ });
  writeFileSync(at("plain.yaml"), "members: 5\n");
  t.match(await init("n1"), { status: 2, stderr: /plain\.yaml: / });
  t.notOk(existsSync(at("x")));
});

t.test("a cluster does not replace one whose admin key is lost", async (t) => {
  rmSync(at("own", "admin.key"));
  t.match(await run(KVADM, "cluster", "new", "n1=127.0.0.1", "--replaces", at("own"), "--out", at("heir")), {
    status: 2,
    stderr: /no access key in .*use --ca instead/,
  });
  t.notOk(existsSync(at("heir")));
});

t.test("without --config, a single node follows the settings that the daemon will read", async (t) => {
  const KVD_CONFIG = at("single.yaml");
  for (const [name, text, environment, isEncrypted] of [
    ["trial", "", {}, false],
    ["variable", "", { KVD_SERVER_SECURITY: "encrypted" }, true],
    ["file", "security: auto", { KVD_CONFIG }, true],
    ["plain-file", "security: plain", { KVD_CONFIG }, false],
    ["plain-variable", "security: auto", { KVD_CONFIG, KVD_SERVER_SECURITY: "plain" }, false],
  ] as const) {
    writeFileSync(KVD_CONFIG, `data_dir: ${at(name)}\n${text}\n`);
    t.has(await runWith(KVD, ["init", "--single", "--data-dir", at(name)], environment), { status: 0 });
    t.equal(existsSync(at(name, "keys")), isEncrypted, name);
  }
});
