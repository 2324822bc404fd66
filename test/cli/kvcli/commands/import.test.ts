import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { KVCLI } from "../../../../src/cli/kvcli.ts";
import { sharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { withDirectory } from "../../../framework/clusters/with-cluster.ts";
import { runAt } from "../../../framework/processes/run-at.ts";

const cluster = await sharedCluster(1);

t.test("a file's name selects the properties format, unless --format names another", (t) =>
  withDirectory(async (directory) => {
    const preview = async (name: string, ...flags: string[]) => {
      const file = join(directory, name);
      writeFileSync(file, 'quoted="text"\n');
      return (await runAt(cluster, KVCLI, ["import", "--dry-run", "-f", file, ...flags])).stdout;
    };
    t.match(await preview("app.properties"), "read as properties");
    t.match(await preview("app.properties", "--format", "env"), "read as env");
    t.match(await preview("app.env"), "read as env");
  }),
);

t.test("a reduced etcd dump is refused before any write, and the advice works", (t) =>
  withDirectory(async (directory) => {
    const file = join(directory, "dump");
    const line = (index: number) => JSON.stringify({ key: btoa(`app/${index}`), value: btoa("one") });
    writeFileSync(file, Array.from({ length: 30 }, (_, index) => line(index)).join("\n"));
    const { kvcli } = cluster;
    for (const command of ["import", "mput"])
      t.match(await kvcli(command, "-f", file), { status: 2, stderr: /--format etcd/ });
    t.equal((await kvcli("count")).stdout, "0\n");
    for (const command of ["import", "mput"])
      t.match(await kvcli(command, "-f", file, "--format", "etcd"), { status: 0, stderr: /^$/ });
    t.match((await kvcli("get", "app/29")).stdout, /^one\n?$/);
  }),
);
