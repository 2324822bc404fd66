import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { judgeHealth, type Verdict } from "../../../core/health/verdict.ts";
import { type Metric, type NodeStatus, scalar } from "./exposition.ts";

/** The health verdict as this node sees it. An isolated node sees an outage, so the alerts compare the nodes' views. */
export function healthMetrics({ name, health }: NodeStatus): readonly Metric[] {
  if (health === undefined) return [];
  const verdict = judgeHealth(health);
  const { state, readOutage, writeOutage, toleratedFailures, okToStop, readFailures } = verdict;
  const cause =
    readOutage?.group === ROOT_GROUP ? "cut_off" : readFailures.find(({ member }) => member === name)?.cause;
  const role = health.groups[0]?.voters.includes(name) ? "voter" : "learner";
  return [
    scalar(
      "kvd_health_healthy",
      "1 if all members, links, disks and listeners are healthy",
      Number(state === "healthy"),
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
      toleratedFailures,
    ),
    scalar(
      "kvd_health_ok_to_stop",
      "1 if stopping this node would make nothing worse",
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
    scalar(
      "kvd_health_diverged",
      "1 if members hold different writes in one slot",
      Number(state === "diverged"),
    ),
    ...apiMetrics(name, verdict),
  ];
}

function apiMetrics(name: string, { apis, apiOutages, listenerFailures }: Verdict): readonly Metric[] {
  return [
    scalar(
      "kvd_health_serves_api",
      "1 if some member serves this API; absent while the cluster has no leader",
      apis.map((api) => [{ api }, Number(!apiOutages.some((outage) => outage.api === api))]),
    ),
    scalar(
      "kvd_health_listener_failure",
      "present while a listener of this node is down or has an invalid certificate",
      listenerFailures.filter(({ member }) => member === name).map(({ api, cause }) => [{ api, cause }, 1]),
    ),
  ];
}
