import { commandLine, runCommand, whole } from "../command-line.ts";
import { Report } from "../report/report.ts";
import { ScaleModel } from "../scale/model.ts";

const NODES = [3, 6, 12, 21, 30];
const GROUPS = [1, 3, 10, 30, 100];

await runCommand(async () => {
  const options = commandLine(
    "bench:scale",
    "A model, in virtual time, of how puts grow with nodes and groups. It starts no server.",
  )
    .option("outstanding", { type: "number", default: 256, describe: "puts under way for each node" })
    .example("$0 --outstanding 4096", "with enough load to fill the batches")
    .parseSync();
  const perNode = whole("outstanding", options.outstanding, 65_536);
  const report = new Report("A model of kvd with many groups", options);
  const rows = [];
  for (const nodes of NODES)
    for (const groups of GROUPS)
      rows.push({
        nodes,
        groups,
        ...(await new ScaleModel({ nodes, groups, outstanding: perNode * nodes }).run()),
      });
  report.add({
    title: "Modelled, not measured: one processor for each node",
    columns: { nodes: "nodes", groups: "groups", putsPerSecond: "puts/s", putsPerBatch: "puts in a batch" },
    rows,
  });
});
