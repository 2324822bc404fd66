import type { Address } from "../../src/core/base/seams.ts";
import { parseEndpoint } from "../../src/core/base/text/endpoint-text.ts";
import { commandLine, PlanError, wholes } from "../command-line.ts";
import type { Load } from "../load/load.ts";
import type { Output } from "../report/report.ts";
import { LOAD_OPTIONS, loadsOf, NODES_MAX, SCHEDULE_OPTIONS, scheduleOf } from "./options.ts";
import type { Schedule } from "./rounds.ts";

/** Every load on clusters that the bench starts. */
export interface ClusterPlan extends Schedule, Output {
  readonly kind: "cluster";
  readonly loads: readonly Load[];
  readonly nodes: readonly number[];
  /** With `both`, a plain and an encrypted cluster alternate. */
  readonly security: "plain" | "encrypted" | "both";
}

/** One load on a cluster that is already running. */
export interface AttachPlan {
  readonly kind: "attach";
  readonly endpoints: readonly Address[];
  readonly load: Load;
  readonly seconds: number;
}

/** Parses the command line of `npm run bench`. Throws a PlanError. */
export function parsePlan(argv: readonly string[]): ClusterPlan | AttachPlan {
  const options = commandLine(
    "",
    "Throughput, latency and cost of kvd, for every combination of the listed values.\n" +
      "`npm run bench -- list` names the other benches, such as etcd-api, recovery and size.",
    argv,
  )
    .options({ ...LOAD_OPTIONS, ...SCHEDULE_OPTIONS })
    .option("nodes", { type: "string", default: "3", describe: "cluster sizes" })
    .option("encrypted", { type: "boolean", describe: "encrypt the cluster" })
    .option("encryption", {
      type: "boolean",
      describe: "load a plain and an encrypted cluster alternately, and print the ratios",
    })
    .option("attach", {
      type: "string",
      describe: "HOST:PORT,...: load a running cluster; print START, END and one JSON line",
    })
    .conflicts("attach", "html")
    .example("$0 --ops put --outstanding 64,256", "two cells")
    .example("$0 --ops put --rate 1000,10000", "an open loop")
    .example("$0 --ops mix --distribution zipf", "puts and gets of popular keys")
    .example("$0 --encryption --ops put", "the cost of encryption")
    .example("$0 --attach 127.0.0.1:7400 --ops put", "one window on a running cluster")
    .parseSync();
  const [loads, schedule] = [loadsOf(options), scheduleOf(options)];
  if (options.attach === undefined) {
    const nodes = wholes("nodes", options.nodes, NODES_MAX);
    const security = options.encryption ? "both" : options.encrypted ? "encrypted" : "plain";
    const { json, wide, html } = options;
    return { kind: "cluster", loads, nodes, security, ...schedule, json, wide, html };
  }
  if (loads.length > 1)
    throw new PlanError("--attach runs one load: give --ops, --outstanding and each other list one value");
  const endpoints = options.attach.split(",").map(endpointOf);
  return { kind: "attach", endpoints, load: loads[0] as Load, seconds: schedule.seconds };
}

function endpointOf(text: string): Address {
  const address = parseEndpoint(text);
  if (address === undefined) throw new PlanError(`--attach: "${text}" is not HOST:PORT`);
  return address;
}
