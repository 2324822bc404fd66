import type { Client } from "../../client/client.ts";
import { KvdError } from "../../core/base/errors.ts";
import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { Verdict } from "../../core/health/verdict.ts";
import { pause } from "../../system/io/system-timers.ts";
import { clusterFindings } from "./cluster-findings.ts";
import { type Degradation, degradationFinding, degradedMembers } from "./degraded-members.ts";
import { answeredOf, diagnose, type Finding, withUnexplained, worstFirst } from "./findings.ts";
import { groupFindings } from "./group-findings.ts";
import { type GroupPoll, pollGroups } from "./group-poll.ts";
import { verdictOf, withReports } from "./health-poll.ts";
import { gatewayFindings, nodeFindings } from "./node-findings.ts";
import { commonEnd, hasSuspectPath, leaderPathFindings, pathFindings } from "./path-findings.ts";
import { MEASURING_MS, NODE_TIMEOUT_MS, type PolledMember, pollAgain, pollMembers } from "./poll.ts";

/** This key exists from the first write of `kvadm import-etcd` until its copy is final. */
export const IMPORT_MARKER = "kvadm-import-etcd";

const CLOSER_ROUNDS = 3;

export interface ClusterProbe {
  readonly members: readonly PolledMember[];
  readonly groups: GroupPoll | undefined;
  /** Most severe first. */
  readonly findings: readonly Finding[];
}

export interface ClusterCheck extends ClusterProbe {
  readonly verdict: Verdict;
}

/** The check of `kvadm health`. It polls a second time only if one of the leader's links is suspect. */
export async function checkCluster(client: Client, timeoutMs: number): Promise<ClusterCheck> {
  const members = await withReports(client, await pollMembers(client, timeoutMs));
  const groups = await pollGroups(client, members);
  const paths = await suspectPathFindings(client, members);
  const others = [...answeredOf(members).flatMap(gatewayFindings), ...(await endpointFindings(client))];
  const verdict = verdictOf(members, groups);
  const findings = [
    ...diagnose(members, verdict),
    ...paths,
    ...groupFindings(groups),
    ...others.filter(({ severity }) => severity !== "advice"),
  ];
  return { members, groups, verdict, findings: withUnexplained(findings, verdict) };
}

async function suspectPathFindings(
  client: Client,
  members: readonly PolledMember[],
): Promise<readonly Finding[]> {
  if (!hasSuspectPath(members)) return [];
  await measurePaths(client, members, MEASURING_MS);
  return leaderPathFindings(members, await pollAgain(client, members));
}

/**
 * Asks the members to send test packets and waits for them, because an idle link yields no measurements. The request is
 * rejected by older members, and for callers that are not admins.
 */
async function measurePaths(
  client: Client,
  members: readonly PolledMember[],
  timeoutMs: number,
): Promise<PromiseSettledResult<void>[]> {
  const limits = { timeoutMs: Math.min(timeoutMs, MEASURING_MS) };
  const measuring = answeredOf(members).map(({ address }) => client.operator.measurePaths(address, limits));
  const measured = await Promise.allSettled(measuring);
  await pause(MEASURING_MS);
  return measured;
}

/** Polls the members twice, and has them probe their paths in between. */
export async function probeCluster(client: Client, timeoutMs: number): Promise<ClusterProbe> {
  const before = await pollMembers(client, timeoutMs);
  const measured = await measurePaths(client, before, timeoutMs);
  let members = await pollAgain(client, before);
  // It takes more packets to find the cause of a bad path than to notice it.
  if (pathFindings(before, members).length > 0) {
    for (let round = 0; round < CLOSER_ROUNDS; round++) await measurePaths(client, members, timeoutMs);
    members = await pollAgain(client, members);
  }
  members = await withReports(client, members);
  const groups = await pollGroups(client, members);
  const findings = [
    ...findingsOf(before, members, groups),
    ...unmeasured(measured),
    ...(await endpointFindings(client)),
    ...(await importFindings(client)),
  ];
  return { members, groups, findings: worstFirst(findings) };
}

/** Everything that two successive polls show, worst first. */
export function findingsOf(
  before: readonly PolledMember[],
  members: readonly PolledMember[],
  groups?: GroupPoll,
): readonly Finding[] {
  const answered = answeredOf(members);
  const sick = sicknesses(before, members);
  const causeAt = (name: string) => sick.find((one) => one.name === name)?.cause;
  const isExplained = (name: string): boolean => (causeAt(name) ?? "disk") !== "disk";
  const others = answered.map(({ status, ...member }) => ({
    ...member,
    status: {
      ...status,
      peers: status.peers.filter(({ name }) => !isExplained(name) && !isExplained(member.name)),
    },
  }));
  const verdict = verdictOf(members, groups);
  const findings = [
    ...diagnose(members, verdict),
    ...sick.map((one) => degradationFinding(one, answered)),
    ...leaderPathFindings(before, others),
    ...answered.flatMap((member) => nodeFindings(member, causeAt(member.name))),
    ...clusterFindings(answered),
    ...pathFindings(before, others),
    ...groupFindings(groups),
  ];
  return withUnexplained(findings, verdict);
}

/** Test packets reveal more about a link than the survey does, but a CPU-starved process distorts them too. */
function sicknesses(
  before: readonly PolledMember[],
  members: readonly PolledMember[],
): readonly Degradation[] {
  const hasBadPath = pathFindings(before, members).length > 0;
  const surveyed = degradedMembers(answeredOf(members)).filter(({ cause }) => cause !== "loss" || hasBadPath);
  const end = commonEnd(before, members);
  if (end === undefined || surveyed.some(({ name, cause }) => name === end.name && cause === "processor"))
    return surveyed;
  return [end, ...surveyed.filter(({ name, cause }) => name !== end.name || cause === "disk")];
}

/** The problems of the endpoints at which no member is known. */
async function endpointFindings(client: Client): Promise<readonly Finding[]> {
  const own = client.members.map(formatEndpoint);
  const others = () => client.contacts.filter(({ endpoint, isGiven }) => isGiven && !own.includes(endpoint));
  const unknown = others().filter(({ obstacle }) => obstacle === undefined);
  await Promise.allSettled(
    unknown.map(({ address }) => client.ping(address, { timeoutMs: NODE_TIMEOUT_MS })),
  );
  return others().flatMap(({ endpoint, obstacle }): readonly Finding[] => {
    if (obstacle === undefined) return [];
    const isRefusal = obstacle.kind === "refusal";
    return [
      {
        severity: isRefusal ? "warning" : "advice",
        subject: "endpoints",
        evidence: `${endpoint} ${obstacle.text}`,
        consequence: isRefusal
          ? "if the endpoints belong to two clusters, a command goes to the first one that accepts its key"
          : "a command may wait on this endpoint before it tries the next",
        remedy: "list only members of one cluster in --endpoints, KVD_ENDPOINTS or the context",
      },
    ];
  });
}

async function importFindings(client: Client): Promise<readonly Finding[]> {
  // Without a quorum or permission to read the key, still report the other problems.
  const reply = await client.get(IMPORT_MARKER, { timeoutMs: NODE_TIMEOUT_MS }).catch(() => undefined);
  if (reply?.record === undefined) return [];
  return [
    {
      severity: "warning",
      subject: "cluster",
      evidence: `an import from etcd was interrupted or is still running: the key ${IMPORT_MARKER} exists`,
      consequence: "some of etcd's keys may be missing or outdated",
      remedy: `stop etcd's clients and repeat kvadm import-etcd, or accept the copy with kvcli del ${IMPORT_MARKER}`,
    },
  ];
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
        consequence: "packet loss and MTU problems may go undetected",
        remedy: "retry with an admin's --key-file",
      },
    ];
  }
  return [];
}
