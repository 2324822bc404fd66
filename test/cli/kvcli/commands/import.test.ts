import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";
import { runAt } from "../../../framework/processes/run-at.ts";

const cluster = await sharedCluster(1);

t.test("a properties file that is also a valid environment file gets a warning for its name", (t) =>
  withDirectory(async (directory) => {
    const warningsFor = async (name: string, ...flags: string[]) => {
      const file = join(directory, name);
      writeFileSync(file, 'quoted="text"\n');
      return (await runAt(cluster, KVCLI, ["import", "--dry-run", "-f", file, ...flags])).stderr;
    };
    t.match(await warningsFor("app.properties"), /Java properties.*--format properties/);
    t.notMatch(await warningsFor("app.properties", "--format", "env"), /Java/);
    t.notMatch(await warningsFor("app.env"), /Java/);
  }),
);

t.test("the advice for a reduced etcd dump is shown despite many other warnings, and works", (t) =>
  withDirectory(async (directory) => {
    const file = join(directory, "dump");
    const line = (index: number) =>
      JSON.stringify({ key: btoa(`app/${index}`), value: btoa("one"), version: 1 });
    writeFileSync(file, Array.from({ length: 30 }, (_, index) => line(index)).join("\n"));
    const { kvcli } = cluster;
    for (const command of ["import", "mput"])
      t.match(await kvcli(command, "-f", file), { status: 0, stderr: /not shown\n.*import --format etcd/ });
    t.match(await kvcli("import", "-f", file, "--format", "etcd"), { status: 0, stderr: /^$/ });
    t.match((await kvcli("get", "app/29")).stdout, /^one\n?$/);
  }),
);
