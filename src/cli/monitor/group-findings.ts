import type { ShardMap } from "../../kv/shards/map.ts";
import { type Finding, LAG_SLOTS_MAX } from "./findings.ts";
import { type GroupSurvey, groupName, groupsInUse, type SurveyedGroup } from "./group-survey.ts";
import { shardCount } from "./group-table.ts";

/** The problems of the groups that serve shards. A silent node has its own finding. */
export function groupFindings(survey: GroupSurvey | undefined): readonly Finding[] {
  if (survey === undefined) return [];
  return groupsInUse(survey).flatMap((group) => [
    ...outage(survey.map, group),
    ...lostCopy(group),
    ...lag(group),
  ]);
}

function outage(map: ShardMap, { id, replicas, hasMajority, leader }: SurveyedGroup): readonly Finding[] {
  if (leader !== undefined) return [];
  const away = replicas
    .flatMap(({ name, status, isRemoved }) => (status === undefined && !isRemoved ? [name] : []))
    .join(", ");
  return [
    {
      severity: "critical",
      subject: groupName(id),
      evidence: hasMajority ? "no leader" : `no majority: no answer from ${away}`,
      consequence: `requests for its ${shardCount(map, id)} shards fail, and its moves hold up all others`,
      remedy: hasMajority
        ? `a majority elects a leader within seconds; if it lasts: kvadm failover --group ${id} --force`
        : `start ${away}; if their disks are lost for good, kvadm recover salvages the remaining data`,
    },
  ];
}

function lostCopy({ id, replicas }: SurveyedGroup): readonly Finding[] {
  if (!replicas.some(({ isRemoved }) => isRemoved)) return [];
  return [
    {
      severity: "warning",
      subject: groupName(id),
      evidence: "one of its members has left the cluster",
      consequence: "its keys have one copy fewer until a new group has taken them",
      remedy: "the cluster replaces the group by itself; kvadm shard ls shows the move",
    },
  ];
}

function lag({ id, replicas, best }: SurveyedGroup): readonly Finding[] {
  return replicas.flatMap(({ name, status }): readonly Finding[] => {
    const behind = status === undefined || best === undefined ? 0 : best.chosen - status.applied;
    if (behind <= LAG_SLOTS_MAX) return [];
    return [
      {
        severity: "warning",
        subject: name,
        evidence: `it is ${behind} slots behind in group ${id}`,
        consequence: "it cannot take the lead of that group soon",
        remedy: `kvadm status --group ${id} -w: a lag that does not shrink means a slow disk or a lossy path`,
      },
    ];
  });
}
