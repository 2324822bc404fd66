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
