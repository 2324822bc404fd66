import { spawnSync } from "node:child_process";
import { dirname, join } from "node:path";
import t from "tap";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { scratchDirectory } from "../framework/processes/processes.ts";
import { REPOSITORY } from "../framework/repository.ts";

const cwd = scratchDirectory();
const PATH = [join(REPOSITORY, "bin"), dirname(process.execPath), process.env["PATH"]].join(":");
const REFUSED = { status: 2, stderr: /would discard the only copy/ };
t.setTimeout(120_000);

const shell = (line: string, env: NodeJS.ProcessEnv) =>
  spawnSync("bash", ["--norc", "-c", line], { cwd, env: { PATH, ...env }, encoding: "utf8" });

t.test("key create fails on a closed pipe, and is refused if its output is discarded", async (t) => {
  const cluster = await startCluster(t, { nodes: 1, isEncrypted: true });
  const env = { KVD_ENDPOINTS: cluster.endpoints().join(), KVD_KEY_FILE: cluster.keyFile };
  const create = "kvadm key create --role admin --id";
  t.match(shell(`exec > >(:); wait $!; ${create} a`, env), { status: 9, stderr: "kvadm key rotate a" });
  t.match(shell(`${create} b 1<>/dev/null`, env), REFUSED);
  t.match(shell("kvadm key rotate admin >/dev/null", env), REFUSED);
  t.match(shell(`${create} b --out b.key >/dev/null`, env), { status: 0 });
  t.match(shell(`${create} c >token`, env), { status: 0, stderr: /^kvadm: c created/ });
});

t.test("cluster bootstrap is refused if its output is discarded", async (t) => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const env = {
    KVD_ENDPOINTS: address,
    KVD_MEMBER_ADDRESS: address,
    KVD_KEY_FILE: join(cwd, "admin.key"),
    KVD_SERVER_NAME: "kvd-0",
    KVD_SERVER_DATA_DIR: join(cwd, "main"),
  };
  t.match(shell("kvadm cluster bootstrap 1<>/dev/null", env), REFUSED);
});
