import { enterNetwork } from "../../test/framework/machines/network.ts";
import { builtCheckout } from "../../test/framework/processes/checkout.ts";
import { measureFloor } from "../cluster/floor.ts";
import {
  DISK_OPTIONS,
  diskWritesOf,
  LOAD_OPTIONS,
  loadsOf,
  mtuOf,
  NETWORK_OPTIONS,
  NODES_MAX,
  SCHEDULE_OPTIONS,
  scheduleOf,
} from "../cluster/options.ts";
import { measureRounds } from "../cluster/rounds.ts";
import { commandLine, runCommand, whole } from "../command-line.ts";
import { cellTable, floorTable, ratioTable } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import { limitDisks } from "../systems/disk-limit.ts";
import { startKvd } from "../systems/kvd.ts";

const TWO_SIDES = "name two commits or directories, such as: npm run bench -- compare HEAD~1 .";

await runCommand(async () => {
  const options = commandLine(
    "compare",
    "Two versions of kvd, alternately. Each is a commit or a built checkout.\n\n$0 A B [options]",
  )
    .options({ ...LOAD_OPTIONS, ...SCHEDULE_OPTIONS, ...DISK_OPTIONS, ...NETWORK_OPTIONS })
    .default({ ops: "put,get", seconds: 2 })
    .option("nodes", { type: "number", default: 3, describe: "the size of both clusters" })
    .option("encrypted", {
      type: "boolean",
      default: false,
      describe: "encrypt each side that has encryption; --mtu implies it",
    })
    .demandCommand(2, 2, TWO_SIDES, TWO_SIDES)
    .example("$0 HEAD . --ops put", "the effect of uncommitted changes on puts")
    .example("$0 . .", "the noise of this machine")
    .parseSync();
  const [loads, schedule, diskWrites] = [loadsOf(options), scheduleOf(options), diskWritesOf(options)];
  const mtu = mtuOf(options);
  const shape = {
    nodes: whole("nodes", options.nodes, NODES_MAX),
    isEncrypted: options.encrypted || mtu !== undefined,
  };
  const [a, b] = options._ as [string, string];
  const [checkoutA, checkoutB] = [await builtCheckout(a), await builtCheckout(b)];
  await enterNetwork(mtu, shape.nodes);
  const report = new Report(`kvd: ${a} (A) beside ${b} (B)`, options);
  const floor = await measureFloor();
  const clusters = [
    await startKvd({ name: "A", checkout: checkoutA, ...shape }),
    await startKvd({ name: "B", checkout: checkoutB, ...shape }),
  ];
  if (diskWrites !== undefined) for (const cluster of clusters) await limitDisks(cluster, diskWrites);
  const cells = await measureRounds(
    loads.flatMap((load) => clusters.map((cluster) => ({ cluster, load }))),
    { ...schedule, awaitsDeferredWork: true },
  );
  const sides = clusters.map(
    ({ system }) => `${system.name} is ${system.keyFile === undefined ? "plain" : "encrypted"}.`,
  );
  const ratios = ratioTable(cells, "B", "A");
  report.add({ ...ratios, notes: [sides.join(" "), ...(ratios.notes ?? [])] });
  report.add(cellTable(cells, schedule));
  report.add(floorTable(floor));
});
