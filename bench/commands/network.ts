import { enterNetwork, relayBetween } from "../../test/framework/machines/network.ts";
import type { Relay } from "../../test/framework/machines/relay.ts";
import { isInstalled } from "../../test/framework/processes/processes.ts";
import { choices, commandLine, runCommand, whole } from "../command-line.ts";
import { type Case, SECTIONS } from "../network/cases.ts";
import { HOSTS, type Measured, measure, PAIRS, setPaths } from "../network/measure.ts";
import { etcdContender, kvdContender } from "../recovery/contender.ts";
import { Report } from "../report/report.ts";
import { textOf } from "../report/table.ts";
import { ETCD } from "../systems/etcd.ts";

const SYSTEMS = ["library", "etcd-api", "etcd"] as const;
const ROWS = SECTIONS.flatMap(({ cases }) => cases.map(({ name }) => name));
const MTU = 1500;
const SECONDS_MAX = 3600;
/** Without a fault, the load only has to reach its pace before the window. */
const PACE_MS = 1000;

type BySystem<Value> = Partial<Record<(typeof SYSTEMS)[number], Value>>;
type Row = BySystem<string> & {
  readonly row: string;
  readonly what: string;
  readonly results: BySystem<Measured>;
};

await runCommand(async () => {
  const plan = planOf();
  const needsEtcd = plan.systems.some((system) => system !== "library");
  if (needsEtcd && !ETCD.isInstalled())
    throw new Error(
      `etcd or its client is missing: apt-get install ${ETCD.packages}, or pass --systems library`,
    );
  if (!isInstalled("cc")) throw new Error("the relay needs a C compiler: apt-get install gcc");
  await enterNetwork(MTU, HOSTS.length);
  const report = new Report(`Networks: kvd${needsEtcd ? ` beside etcd ${await ETCD.prepare()}` : ""}`, plan);
  const relay = await relayBetween(PAIRS);
  const columns = { what: "case", ...Object.fromEntries(plan.systems.map((system) => [system, system])) };
  for (const { title, note, cases } of SECTIONS) {
    const rows: Row[] = [];
    for (const wanted of cases.filter(({ name }) => plan.rows.includes(name)))
      rows.push(...(await rowsOf(wanted, relay, plan)));
    if (rows.length > 0) report.add<Row>({ title, notes: [note], columns, rows });
  }
});

async function rowsOf(wanted: Case, relay: Relay, plan: ReturnType<typeof planOf>): Promise<readonly Row[]> {
  const times = wanted.sick ? plan : { ...plan, afterMs: PACE_MS };
  const rowOf = (suffix: string): Row => ({ row: wanted.name, what: wanted.title + suffix, results: {} });
  const windows = [{ row: rowOf(""), times }];
  if (plan.cold && !wanted.sick) windows.unshift({ row: rowOf(", cold"), times: { ...times, warmUpMs: 0 } });
  for (const system of plan.systems) {
    if (system === "library" && wanted.load.op === "update-until-event") continue;
    setPaths(relay, () => wanted.path);
    // A cluster remembers its paths and its leaders, so each case gets a new one.
    const { cluster } = await (system === "etcd"
      ? etcdContender()
      : kvdContender({ hasListener: system === "etcd-api" }));
    for (const { row, times } of windows) {
      const result = await measure(cluster, relay, wanted, times);
      row.results[system] = result;
      row[system] = cellOf(wanted, result);
      console.error(`${row.what}: ${system} ${row[system]}`);
    }
    await cluster.remove();
  }
  return windows.map(({ row }) => row);
}

function planOf() {
  const options = commandLine("network", "kvd beside etcd, with delay, loss, or one degraded machine.")
    .option("only", { type: "string", describe: `the rows to measure: ${ROWS.join(", ")}` })
    .option("systems", { type: "string", default: SYSTEMS.join(), describe: "the systems to measure" })
    .option("warm-up", {
      type: "number",
      default: 3,
      describe: "seconds at 1,000 requests a second on each new cluster",
    })
    .option("cold", {
      type: "boolean",
      default: false,
      describe: "also measure each healthy cluster before its warm-up",
    })
    .option("after", {
      type: "number",
      default: 10,
      describe: "seconds from a machine's fault to the window",
    })
    .option("seconds", { type: "number", default: 5, describe: "the length of a window" })
    .example("$0 --only healthy,leader-far --systems etcd-api,etcd", "what a distant leader costs")
    .example("$0 --only bulk --seconds 20", "the rates on a long, lossy path")
    .parseSync();
  return {
    json: options.json,
    wide: options.wide,
    html: options.html,
    cold: options.cold,
    rows: choices("only", options.only ?? ROWS.join(), ROWS),
    systems: choices("systems", options.systems, SYSTEMS),
    warmUpMs: 1000 * whole("warm-up", options.warmUp, SECONDS_MAX),
    afterMs: 1000 * whole("after", options.after, SECONDS_MAX, 0),
    windowMs: 1000 * whole("seconds", options.seconds, SECONDS_MAX),
  };
}

function cellOf(
  { load, sick }: Case,
  { ops, secs, p50, p99, errors, hasMoved, movedAfterMs }: Measured,
): string {
  const measurement = load.rate === 0 ? textOf(ops / secs) : `${textOf(p50)}; ${textOf(p99)}`;
  const remarks = errors > 0 ? [`${errors} failed`] : [];
  if (movedAfterMs !== undefined) remarks.push(`leader changed after ${(movedAfterMs / 1000).toFixed(1)} s`);
  else if (hasMoved) remarks.push("leader changed");
  else if (sick?.role === "leader") remarks.push("same leader");
  return remarks.length === 0 ? measurement : `${measurement} (${remarks.join(", ")})`;
}
