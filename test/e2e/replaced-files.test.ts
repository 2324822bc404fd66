import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { childrenOf } from "../framework/processes/process-usage.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { until } from "../framework/until.ts";

/** Like a gateway before 0.8.0, it checks no version. */
const FOREIGN_GATEWAY = `process.on("message", () => {
  require("node:fs").writeSync(4, Buffer.from([2, 0, 0, 0, 99, 99]));
  process.send({ kind: "unheard-of" });
});`;

t.test("a node outlasts a gateway of another release, and asks for a restart", { timeout: 120_000 }, (t) =>
  withDirectory(async (root) => {
    for (const part of ["bin", "build/programs", "package.json"])
      cpSync(join(REPOSITORY, part), join(root, part), { recursive: true });
    symlinkSync(join(REPOSITORY, "node_modules"), join(root, "node_modules"));
    const address = { host: "127.0.0.1", port: (await freePorts(1))[0]! };
    const endpoint = `127.0.0.1:${address.port}`;
    const flags = ["--data-dir", join(root, "data"), "--listen", endpoint];
    await runProgram("kvd", ["init", "--single", ...flags]);
    flags.push("--security", "plain", "--http-listen", `127.0.0.1:${(await freePorts(1, "tcp"))[0]}`);
    const node = spawn(process.execPath, [join(root, "bin/kvd"), "start", ...flags], { stdio: "ignore" });
    const ended = once(node, "exit");
    const client = await openClient({ endpoints: [endpoint], timeoutMs: 60_000 });
    const alarms = async () => (await client.operator.status(address)).alarms.join();
    try {
      await client.put("a", "1");
      const file = join(root, "build/programs/cli/front-process.js");
      const own = readFileSync(file);
      writeFileSync(file, FOREIGN_GATEWAY);
      process.kill(childrenOf(node.pid!)[0]!, "SIGKILL");
      await until("it asks for a restart", async () =>
        /another version.*restart the node/.test(await alarms()),
      );
      t.match(await client.put("a", "2"), { revision: 2 });
      writeFileSync(file, own);
      await until("the alarm ends with its own files", async () => (await alarms()) === "");
    } finally {
      client.close();
      node.kill();
      await ended;
    }
  }),
);
