import { LOAD_OPTIONS, loadsOf, SCHEDULE_OPTIONS, scheduleOf } from "../cluster/options.ts";
import { measureRounds } from "../cluster/rounds.ts";
import { commandLine, runCommand } from "../command-line.ts";
import { cellTable, ratioTable } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import { startKvd } from "../systems/kvd.ts";

await runCommand(async () => {
  const options = commandLine("recorder", "A cluster with the recorder and one without, alternately.")
    .options({ ...LOAD_OPTIONS, ...SCHEDULE_OPTIONS })
    .default({ ops: "put", outstanding: "64,256", seconds: 1, rounds: 20 })
    .example("$0 --ops put,get --outstanding 1", "its price for single requests")
    .parseSync();
  const [loads, schedule] = [loadsOf(options), scheduleOf(options)];
  const report = new Report("kvd: the price of the recorder", options);
  const clusters = [
    await startKvd({ name: "off", settings: ["--recorder-memory", "off"] }),
    await startKvd({ name: "on" }),
  ];
  const trials = loads.flatMap((load) => clusters.map((cluster) => ({ cluster, load })));
  const cells = await measureRounds(trials, schedule);
  report.add(ratioTable(cells, "on", "off"));
  report.add(cellTable(cells, schedule));
});
