import { spawnSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { REPOSITORY } from "../framework/repository.ts";

/** Opening a FIFO without a writer blocks a pool thread forever, as a silent name server does for a while. */
const RESOLVER = `
const dns = require("node:dns"), { lookup } = dns;
dns.lookup = (host, ...rest) =>
  host.endsWith(".test") ? require("node:fs").open(__dirname + "/fifo", () => {}) : lookup(host, ...rest);
require("node:module").syncBuiltinESMExports();`;

t.test("a command neither waits for silent names nor outlives its timeout", async (t) => {
  const dir = t.testdir({ "resolver.cjs": RESOLVER });
  spawnSync("mkfifo", [join(dir, "fifo")]);
  const cluster = await startCluster(t, { nodes: 1 });
  const put = (endpoints: string, timeout: string) => {
    const program = ["-r", join(dir, "resolver.cjs"), join(REPOSITORY, "bin/kvcli")];
    const words = ["put", "k", "v", "-E", endpoints, "--timeout", timeout];
    const { status, stderr } = spawnSync(process.execPath, [...program, ...words], {
      timeout: 40_000,
      killSignal: "SIGKILL",
    });
    return { status, stderr: String(stderr) };
  };
  const node = cluster.endpoints().join().replace("127.0.0.1", "localhost");
  t.same(put(`a.test,b.test,${node}`, "20s"), { status: 0, stderr: "" });
  t.match(put("a.test", "200ms"), { status: 3, stderr: /a\.test.*no name server has answered/ });
});
