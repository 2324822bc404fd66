import { join } from "node:path";
import { enterNetwork } from "../../test/framework/machines/network.ts";
import { isInstalled, removeAtExit } from "../../test/framework/processes/processes.ts";
import { type Measurements, measurementsOf } from "../cluster/cell.ts";
import { LOAD_OPTIONS, loadsOf, mtuOf, NETWORK_OPTIONS } from "../cluster/options.ts";
import { warmUp } from "../cluster/rounds.ts";
import { measureWindow, timingOf } from "../cluster/window.ts";
import { commandLine, positive, runCommand, whole } from "../command-line.ts";
import type { Load } from "../load/load.ts";
import { PERF_NODE_FLAGS, record, samplesOf, symbolFileOf } from "../profile/perf.ts";
import { GRAINS, type Grain, type Sample, stageOf } from "../profile/stage.ts";
import { warningsOf } from "../report/cell-tables.ts";
import { Report } from "../report/report.ts";
import { textOf } from "../report/table.ts";
import type { Cluster } from "../systems/cluster.ts";
import { startKvd } from "../systems/kvd.ts";

const ROLES = ["leader", "follower", "client"] as const;
type Role = (typeof ROLES)[number];
/** A stage below this share of every role's time gets no row of its own. */
const SHARE_MIN = 0.01;
/** The samples are held in memory. */
const SECONDS_MAX = 30;

interface Profile {
  readonly measurements: Measurements;
  readonly samples: readonly (Sample & { readonly role: Role })[];
}

await runCommand(async () => {
  const options = commandLine(
    "stages",
    "Where the processor time of a request goes in three encrypted nodes and their client.",
  )
    .options({ ...LOAD_OPTIONS, ...NETWORK_OPTIONS })
    .hide("rate")
    .default({ ops: "put", outstanding: "1,256" })
    .describe("outstanding", "numbers of requests in flight")
    .option("by", { choices: GRAINS, default: "folder" as Grain, describe: "what counts as a stage" })
    .option("seconds", { type: "number", default: 5, describe: "the length of each profile" })
    .option("warm-up", { type: "number", default: 15, describe: "unrecorded seconds at the start" })
    .check(
      ({ rate }) => rate === undefined || "--rate: profiles are taken in a closed loop; use --outstanding",
    )
    .example("$0 --outstanding 64 --by file", "the files that a put spends its time in")
    .parseSync();
  const loads = loadsOf(options);
  const seconds = whole("seconds", options.seconds, SECONDS_MAX);
  const warmUpSeconds = positive("warm-up", options.warmUp);
  if (!isInstalled("perf")) throw new Error("profiles need perf: apt-get install linux-perf");
  await enterNetwork(mtuOf(options));
  const report = new Report("kvd: processor time by stage", options);
  const program = join(import.meta.dirname, "../profile/unbundled-kvd.js");
  const cluster = await startKvd({ program, nodeFlags: PERF_NODE_FLAGS });
  for (const pid of [...cluster.pids(), cluster.generator.pid]) removeAtExit(symbolFileOf(pid));
  await warmUp(
    loads.map((load) => ({ cluster, load })),
    warmUpSeconds,
  );
  for (const load of loads) {
    // Under large writes a leader may hand over, but only once a minute.
    const profile = (await profileOf(cluster, load, seconds)) ?? (await profileOf(cluster, load, seconds));
    if (profile === undefined)
      throw new Error("the leader changed during the profile: try again on a quieter machine");
    const { measurements, samples } = profile;
    report.add({
      title: `Microseconds per ${load.op} of ${load.valueBytes} bytes at ${load.outstanding} outstanding`,
      notes: [
        `${textOf(measurements.opsPerSecond)} ops/s while ${textOf(samples.length)} samples were taken.`,
        ...warningsOf([measurements]),
      ],
      columns: { stage: "stage", leader: "leader", follower: "each follower", client: "client" },
      rows: rowsOf(profile, options.by),
      plots: { x: "stage", y: ROLES },
    });
  }
});

/** Undefined when the leader changed meanwhile. */
async function profileOf(cluster: Cluster, load: Load, seconds: number): Promise<Profile | undefined> {
  const leader = await cluster.leader();
  const roles = new Map<number, Role>([
    [cluster.pid(leader), "leader"],
    [cluster.generator.pid, "client"],
  ]);
  const pids = [...cluster.pids(), cluster.generator.pid];
  let recording = "";
  // The end of the recording ends the window.
  const window = await measureWindow(cluster, load, timingOf(2 * SECONDS_MAX), async () => {
    recording = await record(pids, seconds);
  });
  if ((await cluster.leader()) !== leader) return undefined;
  const samples = (await samplesOf(recording, pids)).map((sample) => ({
    ...sample,
    role: roles.get(sample.pid) ?? "follower",
  }));
  return { measurements: measurementsOf([window]), samples };
}

/** Divides each role's measured time per operation among the stages, by their shares of its samples. */
function rowsOf({ measurements, samples }: Profile, grain: Grain) {
  const totalUs = {
    leader: measurements.leaderCpuUsPerOp,
    follower: (measurements.serverCpuUsPerOp - measurements.leaderCpuUsPerOp) / 2,
    client: measurements.clientCpuUsPerOp,
  };
  const counts = { leader: 0, follower: 0, client: 0 };
  for (const { role } of samples) counts[role] += 1;
  const stages = samples.map((sample) => stageOf(sample, grain));
  const rowOf = (stage: string, belongs: (sample: Sample, index: number) => boolean) => {
    const row = { stage, leader: 0, follower: 0, client: 0 };
    for (const { role } of samples.filter(belongs)) row[role] += totalUs[role] / counts[role];
    return row;
  };
  const large = [...new Set(stages)]
    .map((stage) => rowOf(stage, (_, index) => stages[index] === stage))
    .filter((row) => ROLES.some((role) => row[role] >= SHARE_MIN * totalUs[role]))
    .sort((left, right) => right.leader - left.leader || right.client - left.client);
  return [
    ...large,
    rowOf("smaller stages", (_, index) => !large.some(({ stage }) => stage === stages[index])),
    { stage: "total", ...totalUs },
    rowOf("total in the main thread", ({ isMainThread }) => isMainThread),
    rowOf("total in the kernel", ({ isInKernel }) => isInKernel),
  ];
}
