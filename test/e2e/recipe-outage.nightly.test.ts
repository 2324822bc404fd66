import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { present } from "../../src/core/base/assert.ts";
import { signalPid } from "../../src/system/processes/held-processes.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { scratchDirectory } from "../framework/processes/processes.ts";
import { endOf } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";

const OUTAGE_MS = 60_000;
const manual = readFileSync(join(REPOSITORY, "docs/guides/recipes.md"), "utf8");
const [, worker = "", , , cron = ""] = [...manual.matchAll(/```sh\n(.*?)\n```/gs)].map(([, text]) => text);

/** The first worker runs until it is stopped. A file lock detects two at once. */
const WORKER = `#!/bin/sh
exec 9>mutex; flock -n 9 || echo overlap
echo worked; if mkdir first; then exec sleep 200; else sleep 0.3; fi`;

const cwd = scratchDirectory();
t.setTimeout(240_000);

t.test(
  "the worker and cron recipes run after an outage, and never twice at once",
  { timeout: 240_000 },
  async (t) => {
    const cluster = await startCluster(t, { isEncrypted: true });
    const client = await openClient(cluster.access);
    t.teardown(() => client.close());
    writeFileSync(join(cwd, "worker"), WORKER, { mode: 0o755 });
    writeFileSync(join(cwd, "report"), "#!/bin/sh\necho reported", { mode: 0o755 });
    const PATH = [join(REPOSITORY, "bin"), dirname(process.execPath), process.env["PATH"]].join(":");
    const env = { PATH, KVD_ENDPOINTS: cluster.endpoints().join(","), KVD_KEY_FILE: cluster.keyFile };
    const run = async (script: string): Promise<string> => {
      const shell = spawn("sh", ["-c", script], {
        cwd,
        env,
        detached: true,
        timeout: 200_000,
        stdio: ["ignore", "pipe", "pipe"],
      });
      t.teardown(() => shell.kill());
      shell.on("exit", () => signalPid(-present(shell.pid, "it has run"), "SIGKILL"));
      const { status, stdout } = await endOf(shell);
      return `${stdout}${status}`;
    };
    const holder = run(worker);
    await run("until [ -d first ]; do sleep 0.1; done");
    const standbys = [worker, "kvcli lock worker -- ./worker", "kvcli elect worker me -- ./worker"].map(run);
    while ((await client.lockHolder("worker")).waiters < standbys.length) await sleep(100);

    await Promise.all(cluster.list().map(({ id }) => cluster.kill(id)));
    // Each retry starts a process, so make them rare.
    const prelude = "export KVD_TIMEOUT=25s; date() { echo today; }\n";
    const booting = run(prelude + worker);
    const jobs = [cron, cron].map((recipe) => run(prelude + recipe));
    await sleep(OUTAGE_MS);
    for (const { id } of cluster.list()) cluster.start(id);

    t.equal(await holder, "worked\nworked\n0");
    for (const standby of [...standbys, booting]) t.equal(await standby, "worked\n0");
    t.same((await Promise.all(jobs)).sort(), ["0", "reported\n0"]);
  },
);
