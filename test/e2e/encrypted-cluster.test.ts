import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { formatToken, newToken } from "../../src/system/io/principal-token.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { statementsOf } from "../framework/machines/statements.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const dir = tempDirectory(t);
const daemons: ChildProcess[] = [];
t.teardown(() => {
  for (const daemon of daemons) daemon.kill("SIGKILL");
});

/** The commands of the manual, with directories of the test. */
const GUIDE = readFileSync(join(REPOSITORY, "docs/guides/install.md"), "utf8");
const section = /### Without systemd\n([\s\S]*?)\n#/.exec(GUIDE)?.[1] ?? "";
const [init = "", start = ""] = statementsOf(section)
  .filter(({ kind }) => kind === "block")
  .map(({ text }) => text.replace(" n1.node", ` ${dir}/secrets/n1.node`))
  .map((text) => text.replace("/var/lib/kvd/main", `${dir}/data/n1`));

const [port] = await freePorts(1);
const ADDRESSES = [1, 2, 3].map((host) => `127.0.0.${host}:${port}`);
const KEY_FILE = join(dir, "secrets", "admin.key");

/** Runs a line to its end. */
function line(text: string, more: readonly string[] = []) {
  const [program, ...words] = text.split(" ");
  return runProgram(program as "kvd" | "kvadm" | "kvcli", [...words, ...more], { timeoutMs: 60_000 });
}

const kvcli = (words: string, ...more: readonly string[]) =>
  line(`kvcli -E ${ADDRESSES.join(",")} --timeout 30s ${words}`, more);
const kvadm = (words: string) => line(`kvadm -E ${ADDRESSES[0]} --key-file ${KEY_FILE} ${words}`);

t.test(
  "three encrypted nodes are made and used with the manual's commands for a machine without systemd",
  { timeout: 300_000 },
  async (t) => {
    const members = ADDRESSES.map((address, index) => `n${index + 1}=${address}`).join(" ");
    t.match(await line(`kvadm cluster new ${members} --out ${dir}/secrets`), { status: 0 });
    for (const id of ["n1", "n2", "n3"]) {
      t.match(await line(init.replaceAll("n1", id)), {
        status: 0,
        stdout: new RegExp(`node ${id} of cluster`),
      });
      const words = start.replaceAll("n1", id).split(" ").slice(1);
      // Each machine has a port for HTTP; here they share one machine.
      const own = [join(REPOSITORY, "bin", "kvd"), ...words, "--http-listen", "off"];
      daemons.push(spawn(process.execPath, own, { stdio: "ignore" }));
    }
    const put = `kvcli -E ${ADDRESSES[0]} --key-file ${KEY_FILE} --timeout 60s put a 1`;
    t.match(await line(put), { status: 0, stdout: /^a {2}rev=1 / });
    for (const address of ADDRESSES) {
      const read = await line(`kvcli -E ${address} --key-file ${KEY_FILE} get a -o value`);
      t.match(read, { status: 0, stdout: "1" }, address);
    }
  },
);

t.test(
  "a client with a missing or outdated key gets the cause and advice",
  { timeout: 300_000 },
  async (t) => {
    t.match(await kvcli("get a"), {
      status: 5,
      stderr: /accepts only encrypted links, which need a key; .*--key-file/,
    });
    const forged = join(dir, "forged.key");
    writeFileSync(forged, formatToken(newToken("admin")), { mode: 0o600 });
    t.match(await kvcli(`--key-file ${forged} get a`), { status: 5, stderr: /has a different secret/ });
    const reader = join(dir, "reader.key");
    t.match(await kvadm(`key create --id reader --role read-only --out ${reader}`), { status: 0 });
    t.match(await kvcli(`--key-file ${reader} get a`), { status: 0 });
    t.match(await kvcli(`--key-file ${reader} put a 2`), { status: 5, stderr: /reader.*read-only/ });
    t.match(await kvadm("key revoke admin"), { status: 8, stderr: /last admin.*key rotate admin/ });
    t.match(await kvadm("key revoke reader"), { status: 0 });
    t.match(await kvcli(`--key-file ${reader} get a`), { status: 5, stderr: /it was revoked/ });
  },
);

t.test("a key at a plain node is one too many, and the message says so", { timeout: 300_000 }, async (t) => {
  const plain = await startCluster(t, { nodes: 1 });
  const words = `kvcli -E ${plain.endpoints()[0]} --key-file ${KEY_FILE} --timeout 20s get a`;
  t.match(await line(words), { status: 5, stderr: /accepts only unencrypted connections.*without a key/ });
});

t.test("one more node joins with a file of its own", { timeout: 300_000 }, async (t) => {
  const file = join(dir, "secrets", "n4.node");
  t.match(await kvadm(`member add n4 127.0.0.4:${port} --file ${file}`), { status: 0, stdout: /kvd init/ });
  t.match(await line(`kvd init ${file} --data-dir ${join(dir, "data", "n4")}`), { status: 0 });
  const words = ["start", "--data-dir", join(dir, "data", "n4"), "--http-listen", "off"];
  daemons.push(spawn(process.execPath, [join(REPOSITORY, "bin", "kvd"), ...words], { stdio: "ignore" }));
  const read = await line(`kvcli -E 127.0.0.4:${port} --key-file ${KEY_FILE} --timeout 60s get a`);
  t.match(read, { status: 0 }, "a client that knows no other node waits until n4 knows its key");
  await until("n4 is ready", async () => (await kvadm("is-ready n4 -q")).status === 0);
  t.match(await kvadm("member ls"), { status: 0, stdout: /n4 +4 +\S+ +(?:voter|joining)/ });
});
