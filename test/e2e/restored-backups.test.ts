import { rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { runProgram } from "../../src/cli/shared/program/program.ts";
import { DevCluster } from "../../src/tools/dev/cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { FakeTerminal } from "../framework/processes/fake-terminal.ts";

t.test("a restored cluster expects its backups until they are retired", { timeout: 300_000 }, (t) =>
  withDirectory(async (dir) => {
    const cluster = await DevCluster.up({ dir, nodes: 1 });
    const kvadm = async (line: string): Promise<string> => {
      const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(), KVD_TIMEOUT: "60s" });
      const status = await runProgram(
        KVADM,
        line.split(" ").map((word) => word.replace("@", dir)),
        terminal,
      );
      t.equal(status, 0, line, { stderr: terminal.stderr });
      return terminal.stdout;
    };
    try {
      for (const name of ["a", "b"]) await kvadm(`backup run --to @/${name} --name ${name}`);
      await kvadm("backup restore @/b --out @/replayed.snap");
      await kvadm("snapshot save @/saved.snap");
      await kvadm("shard create app/ --groups 1");
      await kvadm("snapshot save @/sharded.snap");
      for (const source of ["replayed", "saved", "sharded"]) {
        await cluster.stop("n1");
        rmSync(join(dir, "n1"), { recursive: true });
        await kvadm(`snapshot restore @/${source}.snap --cluster @/cluster.yaml --node n1 --data-dir @/n1`);
        cluster.start("n1");
        await cluster.waitForLeader();
        t.match(JSON.parse(await kvadm("backup status -o json")).backups, [{ name: "a" }, { name: "b" }]);
      }
      await kvadm("backup retire a");
      t.match(await kvadm("status -o json"), /"backup_until_ms"/);
      await kvadm("backup retire b");
      t.notMatch(await kvadm("status -o json"), /backup_until_ms/);
    } finally {
      await cluster.down();
    }
  }),
);
