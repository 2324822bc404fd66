import { CANDIDATE_LAG_SLOTS_MAX } from "../../core/base/limits.ts";
import { isLost, type ShardMap } from "../../core/kv/shards/map.ts";
import { type Finding, fewerCopies, LAG_SLOTS_MAX } from "./findings.ts";
import {
  awayNames,
  type GroupPoll,
  groupName,
  groupsInUse,
  lostMajorityAdvice,
  type PolledGroup,
} from "./group-poll.ts";
import { shardCount } from "./group-table.ts";

/** Problems with the groups that serve shards. Unresponsive nodes are reported separately. */
export function groupFindings(poll: GroupPoll | undefined): readonly Finding[] {
  if (poll === undefined) return [];
  return groupsInUse(poll).flatMap((group) => [
    ...outage(poll.map, group),
    ...lostCopy(group),
    ...lag(group),
  ]);
}

function outage(map: ShardMap, group: PolledGroup): readonly Finding[] {
  const { id, hasMajority, leader } = group;
  // If no member reported on the group, they are running but this host cannot reach them.
  const isUnseen = hasMajority && group.best === undefined;
  // A quiescent group elects a leader when a request needs one.
  const isQuiescent =
    hasMajority && group.replicas.every(({ status }) => status === undefined || status.resting);
  if ((leader !== undefined || isUnseen || isQuiescent) && !isLost(map, id)) return [];
  const [evidence, remedy] = !hasMajority
    ? [`no majority: no answer from ${awayNames(group)}`, lostMajorityAdvice(map, group)]
    : isLost(map, id)
      ? ["it was declared lost", "the cluster moves its shards automatically; kvadm shard ls shows the move"]
      : [
          "no leader",
          `a majority elects a leader within seconds; if none is elected: kvadm failover --group ${id} --force`,
        ];
  const consequence = `requests for its ${shardCount(map, id)} shards fail, and its shard moves block all others`;
  return [{ severity: "critical", subject: groupName(id), evidence, consequence, remedy }];
}

function lostCopy({ id, replicas }: PolledGroup): readonly Finding[] {
  if (!replicas.some(({ isRemoved }) => isRemoved)) return [];
  return [
    {
      severity: "warning",
      subject: groupName(id),
      evidence: "one of its members has left the cluster",
      consequence: "its keys have one fewer replica until they move to a new group",
      remedy: "the cluster replaces the group automatically; kvadm shard ls shows the move",
    },
  ];
}

function lag({ id, replicas, best }: PolledGroup): readonly Finding[] {
  return replicas.flatMap(({ name, status }): readonly Finding[] => {
    if (status === undefined || best === undefined) return [];
    const lacked = best.chosen - status.chosen;
    if (lacked > CANDIDATE_LAG_SLOTS_MAX) return [fewerCopies(name, lacked, ` in group ${id}`)];
    const behind = best.chosen - status.applied;
    if (behind <= LAG_SLOTS_MAX) return [];
    return [
      {
        severity: "warning",
        subject: name,
        evidence: `it is ${behind} slots behind in group ${id}`,
        consequence: "it cannot take over as that group's leader quickly",
        remedy: `kvadm status --group ${id} -w: if the lag does not decrease, suspect a slow disk or a lossy path`,
      },
    ];
  });
}
