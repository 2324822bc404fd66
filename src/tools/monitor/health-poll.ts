import type { Client } from "../../client/client.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { judgeHealth, type Verdict } from "../../core/health/verdict.ts";
import type { HealthReport } from "../../core/wire/health-messages.ts";
import { pause } from "../../system/io/system-timers.ts";
import { copyText } from "./copy-text.ts";
import { degradedMembers } from "./degraded-members.ts";
import { answeredOf, disagreements } from "./findings.ts";
import { type GroupPoll, groupsInUse, isSharded, pollGroups } from "./group-poll.ts";
import {
  askMember,
  factsOf,
  mayBeBusy,
  NODE_TIMEOUT_MS,
  outageOf,
  type PolledMember,
  pollAgain,
  pollMembers,
  SETTLING_MS,
} from "./poll.ts";

/**
 * Has the members test their links, and adds their reports to a poll. A member that this host cannot reach reports through
 * the others. Never rejects.
 */
export async function withReports(
  client: Client,
  members: readonly PolledMember[],
): Promise<readonly PolledMember[]> {
  const checked = await addReports(client, members);
  const isSettled = outageOf(checked) === undefined && !checked.some(lacksShardLeader);
  if (isSettled || outageOf(members) !== undefined) return checked;
  // Leadership may have been changing hands.
  await pause(SETTLING_MS);
  return addReports(client, await pollAgain(client, members));
}

function lacksShardLeader({ report }: PolledMember): boolean {
  return report?.replicas.some(({ group, leader }) => group !== ROOT_GROUP && leader === "") ?? false;
}

async function addReports(
  client: Client,
  members: readonly PolledMember[],
): Promise<readonly PolledMember[]> {
  const lists = await Promise.all(members.map((member) => reportsFrom(client, member).catch(() => [])));
  return Promise.all(
    members.map(async (member, at) => {
      const report = [lists[at] ?? [], ...lists].flat().find(({ name }) => name === member.name);
      if (report === undefined) return member;
      if (!mayBeBusy(member)) return { ...member, report };
      // The handshake with a distant member can outlast the first poll.
      const again = await askMember(client, member.name, member.address, NODE_TIMEOUT_MS);
      return { ...(again.status?.name === member.name ? again : member), report };
    }),
  );
}

async function reportsFrom(client: Client, member: PolledMember): Promise<readonly HealthReport[]> {
  if (member.status === undefined) return [];
  const status = await client.operator.checkHealth(member.address);
  return status.health?.reports ?? [];
}

/** The verdict on a poll. */
export function verdictOf(members: readonly PolledMember[], poll?: GroupPoll): Verdict {
  const facts = factsOf(members);
  const sharded = (poll === undefined ? [] : groupsInUse(poll))
    .map(({ id, replicas }) => ({ id, voters: replicas.map(({ name }) => name) }))
    .filter(({ voters }) => voters.length > 0);
  const causes = members.flatMap((member) => {
    const text = observationOf(member);
    return text === undefined ? [] : [{ member: member.name, text, isAdvisory: member.copy !== undefined }];
  });
  const slow = degradedMembers(answeredOf(members)).map(({ name, text }) => ({
    member: name,
    text: `${name} ${text}`,
    isAdvisory: true,
  }));
  const divergence = disagreements(members)[0]?.evidence;
  return judgeHealth({ ...facts, groups: [...facts.groups, ...sharded] }, { causes, slow, divergence });
}

function observationOf({ name, status, reachedBy, report, copy }: PolledMember): string | undefined {
  if (copy !== undefined) return `${name} ${copyText(copy)}`;
  return status === undefined ? (reachedBy ?? report) && `this host cannot reach ${name}` : undefined;
}

/** Polls the cluster. `risk` says why these members should not stop now, and is undefined if they may. */
export async function checkStop(
  client: Client,
  names: readonly string[],
  timeoutMs: number,
): Promise<{
  readonly members: readonly PolledMember[];
  readonly verdict: Verdict;
  readonly risk: string | undefined;
}> {
  const members = await withReports(client, await pollMembers(client, timeoutMs));
  const groups = await pollGroups(client, members, { timeoutMs });
  const untested = members.find(({ name, status, report }) => status && !report && !names.includes(name));
  const verdict = verdictOf(members, groups);
  const risk =
    verdict.riskOfStopping(names) ??
    (untested && `${untested.name} did not test its links`) ??
    (isSharded(members) && groups === undefined ? "the shard map could not be read" : undefined);
  return { members, verdict, risk };
}
