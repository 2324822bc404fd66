import { rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";

t.test("a restored cluster expects its backups until they are retired", { timeout: 300_000 }, async (t) => {
  const dir = tempDirectory(t);
  const cluster = await startCluster(t, { dir, nodes: 1 });
  const kvadm = async (line: string): Promise<string> => {
    const { status, stdout, stderr } = await cluster.kvadmLine(line);
    t.equal(status, 0, line, { stderr });
    return stdout;
  };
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
});
