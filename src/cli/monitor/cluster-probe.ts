import { KvdError } from "../../base/errors.ts";
import type { Client } from "../../client/client.ts";
import { pause } from "../../io/system-timers.ts";
import { clusterFindings } from "./cluster-findings.ts";
import { answeredOf, diagnose, type Finding, worstFirst } from "./findings.ts";
import { groupFindings } from "./group-findings.ts";
import { type GroupSurvey, surveyGroups } from "./group-survey.ts";
import { nodeFindings } from "./node-findings.ts";
import { pathFindings } from "./path-findings.ts";
import { type Surveyed, surveyAgain, surveyMembers } from "./survey.ts";

/** Long enough for packets to return over a slow path, and for losses to be detected. */
const MEASURING_MS = 600;

export interface ClusterProbe {
  readonly members: readonly Surveyed[];
  readonly groups: GroupSurvey | undefined;
  /** The worst first. */
  readonly findings: readonly Finding[];
}

/** Surveys the members twice, and has them probe their paths in between. */
export async function probeCluster(client: Client, timeoutMs: number): Promise<ClusterProbe> {
  const before = await surveyMembers(client, timeoutMs);
  const limits = { timeoutMs: Math.min(timeoutMs, MEASURING_MS) };
  const measuring = answeredOf(before).map(({ address }) => client.operator.measurePaths(address, limits));
  // An older member rejects this request; its other findings are still reported.
  const measured = await Promise.allSettled(measuring);
  await pause(MEASURING_MS);
  const members = await surveyAgain(client, before);
  const groups = await surveyGroups(client, members);
  const findings = [...findingsOf(before, members), ...groupFindings(groups), ...unmeasured(measured)];
  return { members, groups, findings: worstFirst(findings) };
}

/** Everything that two successive surveys show, worst first. */
export function findingsOf(before: readonly Surveyed[], members: readonly Surveyed[]): readonly Finding[] {
  const answered = answeredOf(members);
  return worstFirst([
    ...diagnose(members),
    ...answered.flatMap(nodeFindings),
    ...clusterFindings(answered),
    ...pathFindings(before, members),
  ]);
}

function unmeasured(measured: readonly PromiseSettledResult<unknown>[]): readonly Finding[] {
  for (const outcome of measured) {
    if (outcome.status === "fulfilled" || !(outcome.reason instanceof KvdError)) continue;
    const { code, message } = outcome.reason.failure;
    if (code !== "forbidden") continue;
    return [
      {
        severity: "advice",
        subject: "cluster",
        evidence: `the paths between members were not measured: ${message}`,
        consequence: "loss, and paths that drop large packets, are found only by chance",
        remedy: "repeat it with an admin's --key-file",
      },
    ];
  }
  return [];
}
