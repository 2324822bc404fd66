import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { tempDirectory } from "../framework/scope.ts";

t.test(
  "a plain cluster gets keys, and keeps its data when it restarts encrypted",
  { timeout: 300_000 },
  async (t) => {
    const dir = tempDirectory(t);
    const cluster = await startCluster(t, { dir });
    const plain = await openClient(cluster.access);
    await plain.put("colour", "green");
    plain.close();
    const where = ["-E", cluster.endpoints().join(",")];
    const secrets = join(dir, "secrets");
    t.match(await runProgram("kvadm", ["cluster", "secure", ...where, "--out", secrets]), { status: 0 });
    t.notMatch(readFileSync(join(secrets, "n1.node"), "utf8"), /founder/, "only the log has the admin");
    const again = () =>
      runProgram(
        "kvadm",
        ["cluster", "secure", ...where, "--out", secrets, "--if-missing", "--timeout", "60s", "-o", "json"],
        { timeoutMs: 150_000 },
      );
    await runProgram("kvadm", ["key", "revoke", "admin", ...where]);
    t.match(await again(), { stdout: /"changed":true/ }, "as after a run that wrote only the files");
    const add = (id: string, to: string) =>
      runProgram("kvd", ["init", join(secrets, `${id}.node`), "--data-dir", join(dir, to), "--add-keys"]);
    t.match(await add("n1", "n1"), { status: 8 }, "not while it runs");
    await cluster.down();
    t.match(await add("n1", "n2"), { status: 8, stderr: /holds a node other than n1/ });
    for (const id of ["n1", "n2", "n3"]) t.match(await add(id, id), { status: 0 });
    t.match(await add("n1", "n1"), { status: 8, stderr: /already has keys/ });

    await DevCluster.up({ dir });
    const client = await openClient({ ...cluster.access, timeoutMs: 30_000 });
    t.match((await client.get("colour")).record, { version: 1 });
    t.match(await client.put("colour", "red"), { version: 2 });
    client.close();
    t.match(await again(), { status: 0, stdout: /"changed":false/ });
    t.match(await runProgram("kvcli", [...where, "--timeout", "20s", "get", "colour"]), { status: 5 });
  },
);
