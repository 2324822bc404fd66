import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test(
  "a node that knows no current member says so, and one command brings it in",
  { timeout: 300_000 },
  async (t) => {
    const dir = tempDirectory(t);
    const cluster = await startCluster(t, { dir, nodes: 1, isEncrypted: true });
    const on = (node: string, words: string) =>
      runProgram("kvadm", words.split(" "), {
        timeoutMs: 90_000,
        environment: { KVD_SERVER_DATA_DIR: join(dir, node), XDG_CONFIG_HOME: dir, KVD_TIMEOUT: "60s" },
      });
    await cluster.join("n2");
    await cluster.kill("n2");
    await cluster.join("n3");
    await until("n3 votes", async () => /^n3 .* voter /m.test((await on("n1", "member ls")).stdout));
    t.match(await on("n3", "member remove n1"), { status: 0 });
    await cluster.stop("n1");
    cluster.start("n2");

    const command = `member trust ${(await on("n3", "member key")).stdout.trim()}`;
    const { log } = cluster.list()[1]!;
    await until("n2 logs the command", async () => readFileSync(log, "utf8").includes(command));
    await until("status shows it", async () => (await on("n2", "status")).stdout.includes(command));
    await until("doctor shows it, and suggests no recovery", async () => {
      const { stdout } = await on("n2", "doctor");
      return stdout.includes(command) && !stdout.includes("kvadm recover");
    });

    t.match(await on("n2", "member trust n3"), { status: 2, stderr: /64 hexadecimal digits/ });
    t.match(await on("n3", command), { status: 2, stderr: /the key of n3 itself/ });
    t.match(await on("n2", command), { status: 0, stdout: "n2 has rejoined the cluster\n" });
  },
);
