import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { judgeHealth } from "../../../core/health/verdict.ts";
import { type Metric, type NodeStatus, scalar } from "./exposition.ts";

/** The health verdict as this node sees it. An isolated node sees an outage, so the alerts compare the nodes' views. */
export function healthMetrics({ name, health }: NodeStatus): readonly Metric[] {
  if (health === undefined) return [];
  const { state, readOutage, writeOutage, toleratedFailures, okToStop, readFailures } = judgeHealth(health);
  const cause =
    readOutage?.group === ROOT_GROUP ? "cut_off" : readFailures.find(({ member }) => member === name)?.cause;
  const role = health.groups[0]?.voters.includes(name) ? "voter" : "learner";
  // During an upgrade these values are unknown, and a zero would raise a false alert.
  const ifKnown = (value: number): number | undefined => (health.older.length === 0 ? value : undefined);
  return [
    scalar(
      "kvd_health_healthy",
      "1 if all members, links and disks are healthy",
      ifKnown(Number(state === "healthy")),
    ),
    scalar(
      "kvd_health_serves_reads",
      "1 if the cluster serves linearizable reads",
      Number(readOutage === undefined),
    ),
    scalar("kvd_health_serves_writes", "1 if the cluster accepts writes", Number(writeOutage === undefined)),
    scalar(
      "kvd_health_tolerated_failures",
      "how many more members may fail without an outage",
      ifKnown(toleratedFailures),
    ),
    scalar(
      "kvd_health_ok_to_stop",
      "1 if reads and writes would continue without this node",
      Number(okToStop.includes(name)),
    ),
    scalar(
      "kvd_health_outage",
      "present while the cluster accepts no writes",
      writeOutage && [[{ cause: writeOutage.cause, group: `${writeOutage.group}` }, 1]],
    ),
    scalar(
      "kvd_health_read_failure",
      "present while this node serves no linearizable reads",
      cause && [[{ cause, role }, 1]],
    ),
  ];
}
