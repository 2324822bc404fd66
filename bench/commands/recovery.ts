import { TXN_KEYS_MAX, TXN_OPERATIONS_MAX } from "../../src/core/base/limits.ts";
import { IS_ROOT } from "../../test/framework/machines/host-network.ts";
import { enterNetwork } from "../../test/framework/machines/network.ts";
import { isInstalled } from "../../test/framework/processes/processes.ts";
import { median } from "../cluster/cell.ts";
import { KILL, measureOutage } from "../cluster/outage.ts";
import { choices, commandLine, PlanError, positive, runCommand, whole } from "../command-line.ts";
import { NEARLY_FULL, outageOnBadDisk, STALLED } from "../recovery/bad-disk.ts";
import { bulkOf, type Contender, etcdContender, kvdContender, NEWCOMER } from "../recovery/contender.ts";
import {
  CUT_OFF,
  causesElection,
  FAR,
  FREEZE,
  joinTime,
  NEAR,
  outageWhileBehind,
  PAUSE_MS,
  pauseLeader,
  settle,
} from "../recovery/faults.ts";
import { etcdElections, measureRequests, type RequestRow } from "../recovery/requests.ts";
import { Report } from "../report/report.ts";
import { textOf } from "../report/table.ts";
import { ETCD } from "../systems/etcd.ts";

const SYSTEMS = ["kvd", "etcd"] as const;
const ROWS = [
  "behind",
  "killed",
  "frozen",
  "cut",
  "pause",
  "full",
  "stalled",
  "join",
  "join-far",
  "requests",
] as const;
const MTU = 1500;

type SystemName = (typeof SYSTEMS)[number];
type RowName = (typeof ROWS)[number];
type Plan = ReturnType<typeof planOf>;

/** One system's measurement in one row. */
interface Measurement {
  readonly row: RowName | "pass";
  readonly what: string;
  readonly system: SystemName;
  readonly text: string;
  /** In seconds, or 1 for each trial with an election and 0 for the others; in ms for the pass. */
  readonly samples: readonly (number | undefined)[];
}

const OUTAGES = [
  ["killed", KILL, "writes stop, leader's process killed"],
  ["frozen", FREEZE, "writes stop, leader frozen"],
  ["cut", CUT_OFF, "writes stop, leader cut off"],
] as const;

const BAD_DISKS = [
  ["full", NEARLY_FULL, "is nearly full"],
  ["stalled", STALLED, "stalls"],
] as const;

const LINKS = [
  ["join", NEAR, "2 ms"],
  ["join-far", FAR, "30 ms and 1 % loss"],
] as const;

await runCommand(async () => {
  const plan = planOf();
  const hasEtcd = plan.systems.includes("etcd");
  if (hasEtcd && !(ETCD.isInstalled() && isInstalled("etcdctl")))
    throw new Error(
      `etcd or its clients are missing: apt-get install ${ETCD.packages} etcd-client, or pass --systems kvd`,
    );
  if (LINKS.some(([row]) => plan.rows.includes(row)) && !isInstalled("cc"))
    throw new Error(
      "the rows of a new member need a C compiler: apt-get install gcc, or leave them out with --only",
    );
  const mountsDisks = BAD_DISKS.some(([row]) => plan.rows.includes(row));
  if (mountsDisks && !IS_ROOT)
    throw new Error(
      "the rows full and stalled mount loop devices: run this as root, or leave them out with --only",
    );
  await enterNetwork(MTU, NEWCOMER + 1);
  const report = new Report(`Recovery: kvd${hasEtcd ? ` beside etcd ${await ETCD.prepare()}` : ""}`, plan);
  const measurements: Measurement[] = [];
  for (const system of plan.systems) {
    for await (const measurement of measurementsOf(system, plan, report)) {
      console.error(`${measurement.what}: ${system} ${measurement.text}`);
      measurements.push({ ...measurement, system });
    }
  }
  const rows = [...new Map(measurements.map(({ row, what }) => [row, what]))].map(([row, what]) => {
    const own = measurements.filter((measurement) => measurement.row === row);
    return {
      row,
      what,
      ...Object.fromEntries(own.map(({ system, text }) => [system, text])),
      samples: Object.fromEntries(own.map(({ system, samples }) => [system, samples])),
    };
  });
  report.add<(typeof rows)[number] & Partial<Record<SystemName, string>>>({
    title: "Staying in service",
    notes: ["Three encrypted servers with default settings. Times of several rounds are medians."],
    columns: { what: "case", kvd: "kvd", etcd: "etcd" },
    rows,
  });
});

function planOf() {
  const options = commandLine(
    "recovery",
    "kvd beside etcd, when a leader fails, a member joins, or a request is large.",
  )
    .option("only", { type: "string", default: ROWS.join(), describe: "the rows to measure" })
    .option("systems", { type: "string", default: SYSTEMS.join(), describe: "the systems to measure" })
    .option("rounds", {
      type: "number",
      default: 3,
      describe: "trials of killed, frozen, cut and pause",
    })
    .option("behind-mb", { type: "number", default: 400, describe: "the data that the follower lacks" })
    .option("disk-seconds", { type: "number", default: 60, describe: "how long the disk is full or stalled" })
    .option("join-mb", { type: "number", default: 200, describe: "the data that a new member copies" })
    .option("join-seconds", { type: "number", default: 60, describe: "how long a new member may take" })
    .option("keys", {
      type: "number",
      default: TXN_KEYS_MAX,
      describe: "the keys of a delete, a lease or a count",
    })
    .option("large-values", { type: "number", default: 16, describe: "values of 1.5 MiB in one transaction" })
    .option("requests", {
      type: "string",
      default: "",
      describe: "only requests whose names match this pattern",
    })
    .example(
      "$0 --rounds 1 --behind-mb 10 --join-mb 10 --disk-seconds 5 --keys 5000 --large-values 2",
      "a quick look",
    )
    .example("$0 --only requests --systems kvd --requests delete", "the longest pass of the deletes")
    .parseSync();
  return {
    json: options.json,
    wide: options.wide,
    html: options.html,
    rows: choices("only", options.only, ROWS),
    systems: choices("systems", options.systems, SYSTEMS),
    rounds: whole("rounds", options.rounds, 100),
    behindMegabytes: positive("behind-mb", options.behindMb),
    diskSeconds: positive("disk-seconds", options.diskSeconds),
    joinMegabytes: positive("join-mb", options.joinMb),
    joinSeconds: positive("join-seconds", options.joinSeconds),
    keys: whole("keys", options.keys, TXN_KEYS_MAX),
    largeValues: whole("large-values", options.largeValues, TXN_OPERATIONS_MAX),
    requests: patternOf(options.requests),
  };
}

function patternOf(text: string): RegExp {
  try {
    return new RegExp(text, "i");
  } catch (cause) {
    throw new PlanError(`--requests: "${text}" is not a regular expression`, { cause });
  }
}

async function* measurementsOf(
  system: SystemName,
  plan: Plan,
  report: Report,
): AsyncIterable<Omit<Measurement, "system">> {
  const start = (): Promise<Contender> => (system === "kvd" ? kvdContender() : etcdContender());
  const onNewCluster = async <Result>(
    measure: (contender: Contender) => Promise<Result>,
  ): Promise<Result> => {
    const contender = await start();
    const result = await measure(contender);
    await contender.cluster.remove();
    return result;
  };
  if (plan.rows.includes("behind")) {
    const what = `writes stop, leader killed while the other follower lacks ${plan.behindMegabytes} MB`;
    const outageMs = await onNewCluster((contender) => outageWhileBehind(contender, plan.behindMegabytes));
    yield { row: "behind", what, ...seconds([outageMs]) };
  }
  if (plan.rows.includes("pause") || OUTAGES.some(([row]) => plan.rows.includes(row))) {
    const contender = await start();
    yield* leaderMeasurements(contender, plan);
    await contender.cluster.remove();
  }
  for (const [row, fault, what] of BAD_DISKS.filter(([row]) => plan.rows.includes(row))) {
    const outageMs = await onNewCluster((contender) => outageOnBadDisk(contender, fault, plan.diskSeconds));
    yield {
      row,
      what: `writes stop, leader's disk ${what} for ${plan.diskSeconds} s`,
      ...seconds([outageMs]),
    };
  }
  for (const [row, way, link] of LINKS.filter(([row]) => plan.rows.includes(row))) {
    const tookMs = await onNewCluster(async (contender) => {
      await contender.cluster.fill(bulkOf(plan.joinMegabytes));
      return joinTime(contender, { way, limitMs: 1000 * plan.joinSeconds });
    });
    const measurement =
      tookMs === undefined ? { text: `over ${plan.joinSeconds} s`, samples: [tookMs] } : seconds([tookMs]);
    yield { row, what: `a new member with ${plan.joinMegabytes} MB, at ${link}`, ...measurement };
  }
  if (!plan.rows.includes("requests")) return;
  const what = "elections from requests at the limits";
  if (system === "etcd") return yield { row: "requests", what, ...elections(await etcdElections(plan)) };
  const requests = await measureRequests(plan, plan.requests);
  addRequests(report, requests);
  yield { row: "requests", what, ...elections(requests.map(({ hadElection }) => hadElection)) };
  const samples = requests.map(({ passMs }) => passMs);
  yield {
    row: "pass",
    what: "longest pass of the node's loop",
    text: `${Math.round(Math.max(0, ...samples))} ms`,
    samples,
  };
}

async function* leaderMeasurements(
  contender: Contender,
  plan: Plan,
): AsyncIterable<Omit<Measurement, "system">> {
  const repeat = async <Result>(measure: () => Promise<Result>): Promise<Result[]> => {
    const results: Result[] = [];
    while (results.length < plan.rounds) {
      await settle(contender);
      results.push(await measure());
    }
    return results;
  };
  for (const [row, fault, what] of OUTAGES.filter(([row]) => plan.rows.includes(row)))
    yield { row, what, ...seconds(await repeat(() => measureOutage(contender.cluster, fault))) };
  if (!plan.rows.includes("pause")) return;
  const trials = await repeat(() => causesElection(contender, () => pauseLeader(contender)));
  yield { row: "pause", what: `elections from a pause of ${PAUSE_MS / 1000} s`, ...elections(trials) };
}

function seconds(samplesMs: readonly number[]): Pick<Measurement, "text" | "samples"> {
  const samples = samplesMs.map((ms) => ms / 1000);
  return { text: `${textOf(median(samples))} s`, samples };
}

function elections(trials: readonly boolean[]): Pick<Measurement, "text" | "samples"> {
  return { text: `${trials.filter(Boolean).length} of ${trials.length}`, samples: trials.map(Number) };
}

function addRequests(report: Report, rows: readonly RequestRow[]): void {
  report.add({
    title: "kvd's requests at their limits",
    notes: ["A pass is the longest one of the event loop at any node: in processor time, and by the clock."],
    columns: {
      request: "request",
      passMs: "pass ms",
      passWallMs: "by the clock",
      answerMs: "answer ms",
      hadElection: "election",
      outcome: "outcome",
    },
    rows,
  });
}
