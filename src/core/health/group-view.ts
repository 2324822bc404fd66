import { type GroupId, ROOT_GROUP } from "../base/ids.ts";
import { type Fitness, isWorse } from "../paxos/fitness.ts";
import type { AlarmKind } from "../wire/alarm.ts";
import type { ClusterFacts, GroupVoters, HealthReport, ReplicaReport } from "../wire/health-messages.ts";

/** Conditions that make a replica unreliable. Each is printed after the member's name. */
export const CONDITIONS = {
  down: "does not answer",
  unknown: "is running, but did not complete its health check",
  disagreement: "has a log that differs from another member's",
  copied: "runs from a copy and does not vote yet",
  quarantined: "is quarantined",
  state_lost: "has lost its state",
  behind: "is catching up, so old data has fewer copies than usual",
  damaged: "has damaged log entries",
  files_lost: "has lost files that it needs to restart",
} as const;

export type Condition = keyof typeof CONDITIONS;

/** A group member's state, aggregated from all reports. */
export interface Replica {
  readonly name: string;
  readonly isVoter: boolean;
  /** Undefined if the replica is intact and up to date. */
  readonly condition: Condition | undefined;
  readonly disk: Fitness;
  /** Why it would reject writes as leader. Undefined while it can still free space. */
  readonly refusal: "disk_full" | "quota_full" | undefined;
  /** The members that it can exchange packets with, including itself unless it is down. */
  readonly linked: ReadonlySet<string>;
  readonly report: ReplicaReport | undefined;
}

export interface GroupView {
  readonly id: GroupId;
  readonly replicas: readonly Replica[];
  readonly voters: readonly Replica[];
  readonly quorum: number;
  /** The serving leader, if it reaches a quorum. */
  readonly leader: Replica | undefined;
}

export function groupViews(facts: ClusterFacts): readonly GroupView[] {
  const links = linksOf(facts);
  return facts.groups.map((group) => groupView(facts, group, links));
}

/**
 * The group as it would serve after a member's removal. Only the root group gets a smaller quorum. A replica that votes and has a
 * state counts as intact, and another membership change is no obstacle, because the removal waits for it.
 */
export function afterRemoval(group: GroupView, member: string): GroupView {
  const works = (one: Replica): boolean =>
    isVoting(one) && one.condition !== "quarantined" && one.condition !== "state_lost";
  const voters = group.voters
    .filter(({ name }) => name !== member || group.id !== ROOT_GROUP)
    .map((one) => ({ ...one, condition: works(one) ? undefined : one.condition, report: undefined }));
  const leader = voters.find(({ name }) => name === group.leader?.name);
  return { ...group, voters, quorum: Math.floor(voters.length / 2) + 1, leader };
}

/** Whether `member` reaches a quorum among these voters. */
export function reachesQuorum(member: Replica, among: readonly Replica[], quorum: number): boolean {
  return among.filter(({ name }) => member.linked.has(name)).length >= quorum;
}

export function isVoting({ condition }: Replica): boolean {
  return condition !== "down" && condition !== "copied" && condition !== "disagreement";
}

/** A follower stores new writes until half of its disk reserve is used. */
export function storesWrites({ disk }: Replica): boolean {
  return !isWorse(disk, "full");
}

/** A link between two running members works unless either end reports otherwise. */
function linksOf({ members, reports }: ClusterFacts): ReadonlyMap<string, ReadonlySet<string>> {
  const reached = new Map(reports.map(({ name, reaches }) => [name, new Set([name, ...reaches])]));
  const running = members.filter((name) => reached.values().some((names) => names.has(name)));
  const works = (from: string, to: string): boolean => reached.get(from)?.has(to) ?? true;
  return new Map(
    running.map((one) => [one, new Set(running.filter((other) => works(one, other) && works(other, one)))]),
  );
}

function groupView(
  { members, reports }: ClusterFacts,
  { id, voters: names }: GroupVoters,
  links: ReadonlyMap<string, ReadonlySet<string>>,
): GroupView {
  const found = [...new Set(id === ROOT_GROUP ? [...members, ...names] : names)].map((name) => {
    const member = reports.find((one) => one.name === name);
    return { name, member, report: member?.replicas.find(({ group }) => group === id) };
  });
  const oldBelow = Math.max(0, ...found.map(({ report }) => report?.oldBelow ?? 0));
  const replicas = found.map(
    ({ name, member, report }): Replica => ({
      name,
      isVoter: names.includes(name),
      condition: links.has(name) ? conditionOf(member, report, oldBelow) : "down",
      disk: member?.disk ?? "fit",
      refusal: member && alarmAmong(member, ROOT_GROUP, ["disk_full", "quota_full"]),
      linked: links.get(name) ?? new Set(),
      report,
    }),
  );
  const voters = replicas.filter(({ isVoter }) => isVoter);
  const quorum = Math.floor(voters.length / 2) + 1;
  const leader = claimants(replicas).find((one) => reachesQuorum(one, voters.filter(isVoting), quorum));
  return { id, replicas, voters, quorum, leader };
}

/** Highest ballot first. If a leader did not report, its followers' reports are used. */
function claimants(replicas: readonly Replica[]): readonly Replica[] {
  const isFollowed = (name: string): boolean => replicas.some(({ report }) => report?.leader === name);
  return replicas
    .filter(({ name, report }) => (report === undefined ? isFollowed(name) : report.leader === name))
    .sort((one, other) => (other.report?.round ?? 0) - (one.report?.round ?? 0));
}

function conditionOf(
  member: HealthReport | undefined,
  report: ReplicaReport | undefined,
  oldBelow: number,
): Condition | undefined {
  if (member === undefined || report === undefined) return "unknown";
  const alarm =
    alarmAmong(member, ROOT_GROUP, ["copied"]) ??
    alarmAmong(member, report.group, ["disagreement", "quarantined", "state_lost", "behind"]);
  if (alarm !== undefined) return alarm;
  if (report.isBehind || report.chosen < oldBelow) return "behind";
  return report.isDamaged ? "damaged" : alarmAmong(member, ROOT_GROUP, ["files_lost"]);
}

function alarmAmong<Kind extends AlarmKind>(
  { alarms }: HealthReport,
  group: GroupId,
  kinds: readonly Kind[],
): Kind | undefined {
  return kinds.find((kind) => alarms.some((alarm) => alarm.kind === kind && alarm.group === group));
}
