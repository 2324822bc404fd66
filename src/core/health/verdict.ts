/**
 * The health verdict: whether reads and writes are served, through which APIs, and which members may stop. The commands, the
 * console, the HTTP probes and the metrics all show it.
 *
 * A member can be running without having reported, because it is unreachable for the observer.
 * It then counts as working when we ask whether there is an outage, and as failed when we ask whether a stop is safe. So
 * missing information neither pages an operator nor lets a rolling restart proceed.
 */
import { present } from "../base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../base/ids.ts";
import { isUnfit } from "../paxos/fitness.ts";
import type { Api, ClusterFacts } from "../wire/health-messages.ts";
import {
  afterRemoval,
  CONDITIONS,
  type Condition,
  type GroupView,
  groupViews,
  isVoting,
  type Replica,
  reachesQuorum,
  storesWrites,
} from "./group-view.ts";
import {
  type ApiView,
  apiGapWithout,
  apiOutageText,
  apiRiskWithout,
  apiViews,
  type ListenerFailure,
  listenerFailuresOf,
} from "./listeners.ts";
import {
  bestService,
  brokenLinks,
  linkText,
  riskWithout,
  toleratedFailures,
  weaknessOf,
} from "./tolerance.ts";

export interface Outage {
  /** Appears in metric labels. */
  readonly cause:
    | "unknown"
    | "not_bootstrapped"
    | "no_quorum"
    | "no_leader"
    | "disk_full"
    | "quota_full"
    | "disk_stalled";
  readonly group: GroupId;
  readonly text: string;
}

export interface Problem {
  /** A member's name, or `cluster`. */
  readonly member: string;
  /** A complete clause. */
  readonly text: string;
  /** Set for a member that is slow or receives a snapshot. `kvadm health` shows these, but has never failed on them. */
  readonly isAdvisory?: boolean;
}

/** A running member that cannot serve linearizable reads, although its group can. */
export interface ReadFailure extends Problem {
  /** Appears in metric labels. */
  readonly cause: Condition | "cut_off" | "disk_full" | "disk_stalled";
}

export interface Verdict {
  /**
   * A cluster that serves reads, but refuses writes or has lost an API, is `degraded`. `diverged` overrides the other states,
   * because it needs an operator even while requests are served.
   */
  readonly state: "healthy" | "degraded" | "unavailable" | "diverged";
  /** The evidence that two members hold different values in a chosen slot. */
  readonly divergence: string | undefined;
  /** The root group's leader. */
  readonly leader: string | undefined;
  /** Undefined while every group serves linearizable reads. */
  readonly readOutage: Outage | undefined;
  /** Undefined while every group accepts writes. */
  readonly writeOutage: Outage | undefined;
  /** The APIs that some member is configured to serve. Empty while the root group is unavailable. */
  readonly apis: readonly Api[];
  /** Those of them that no member serves. */
  readonly apiOutages: readonly { readonly api: Api; readonly text: string }[];
  readonly listenerFailures: readonly ListenerFailure[];
  /** Number of additional simultaneous member failures that the cluster tolerates. */
  readonly toleratedFailures: number;
  /** Any one of these members may stop without making anything worse. */
  readonly okToStop: readonly string[];
  readonly readFailures: readonly ReadFailure[];
  readonly brokenLinks: readonly (readonly [string, string])[];
  /** API outages, each member's most significant problem, and broken links. */
  readonly problems: readonly Problem[];
  /** What service or data might be lost if all of these members stopped. Undefined if that makes nothing worse. */
  readonly riskOfStopping: (members: readonly string[]) => string | undefined;
  /** Whether some group has no quorum without these members, even if all others are healthy. */
  readonly lacksVotersWithout: (members: readonly string[]) => boolean;
  /** Why a group that accepts writes would stop without this member, while the `stopped` ones are down too. */
  readonly riskOfRemoving: (member: string, stopped?: readonly string[]) => string | undefined;
  /** One for each API that only these members are configured to serve. Its interruption does not count as a risk. */
  readonly warningsOfStopping: (members: readonly string[]) => readonly string[];
}

/** Problems that the members do not report themselves. */
interface Observations {
  /** Such as being unreachable from the operator's host. These explain a member's other problems, so they rank first. */
  readonly causes?: readonly Problem[];
  /** These rank last, so that they cannot hide a failure. */
  readonly slow?: readonly Problem[];
  /** Found by comparing the members' digests. */
  readonly divergence?: string | undefined;
}

/** Judges every group. An outage in any of them counts as an outage of the cluster. */
export function judgeHealth(facts: ClusterFacts, observations: Observations = {}): Verdict {
  const { causes = [], slow = [], divergence = reportedDivergence(facts) } = observations;
  const groups = groupViews(facts);
  const root = present(groups[0], "a cluster has a root group");
  const [readOutage] = groups.flatMap((group) => outageIn(group, readOutageOf(group, facts)));
  const writeOutage = readOutage ?? groups.flatMap((group) => outageIn(group, refusalOf(group)))[0];
  const rootOutage = readOutage?.group === ROOT_GROUP ? readOutage : undefined;
  const unreadable = readFailuresOf(root).map(({ member }) => member);
  const apis = rootOutage === undefined ? apiViews(facts, root, unreadable) : [];
  const apiOutages = apis
    .filter(({ servers }) => servers.length === 0)
    .map(({ api }) => ({ api, text: apiOutageText(api) }));
  // An observer that sees no leader may be cut off from a quorum that serves.
  const riskOfStopping = (members: readonly string[]): string | undefined =>
    rootOutage?.text ?? groupRisk(groups, members) ?? apiRisk(apis, root, members);
  const links = brokenLinks(root.replicas);
  const readFailures = firstPerMember(groups.flatMap(readFailuresOf));
  const listenerFailures = facts.reports.flatMap(({ name, listeners }) =>
    listenerFailuresOf(name, listeners),
  );
  const reported = [...groups.flatMap(weakMembers), ...readFailures, ...listenerFailures, ...alarmed(facts)];
  const problems = [
    ...apiOutages.map(({ text }) => ({ member: "cluster", text })),
    ...firstPerMember([...causes, ...reported, ...slow]),
    ...links.map((link) => ({ member: link[0], text: linkText(link) })),
  ];
  const whileServing = writeOutage === undefined && problems.length === 0 ? "healthy" : "degraded";
  const whileAgreeing = readOutage === undefined ? whileServing : "unavailable";
  return {
    state: divergence === undefined ? whileAgreeing : "diverged",
    divergence,
    leader: root.leader?.name,
    readOutage,
    writeOutage,
    apis: apis.map(({ api }) => api),
    apiOutages,
    listenerFailures,
    toleratedFailures: writeOutage === undefined ? Math.min(...groups.map(toleratedFailures)) : 0,
    okToStop: facts.members.filter((name) => riskOfStopping([name]) === undefined),
    readFailures,
    brokenLinks: links,
    problems,
    riskOfStopping,
    lacksVotersWithout: (members) =>
      groups.some(
        ({ voters, quorum }) => voters.filter(({ name }) => !members.includes(name)).length < quorum,
      ),
    riskOfRemoving: (member, stopped = []) => removalRisk(groups, member, stopped),
    warningsOfStopping: (members) => apis.flatMap((api) => apiGapWithout(api, members) ?? []),
  };
}

function reportedDivergence({ reports }: ClusterFacts): string | undefined {
  return reports.flatMap(({ alarms }) => alarms).find(({ kind }) => kind === "disagreement")?.text;
}

function groupRisk(groups: readonly GroupView[], stopped: readonly string[]): string | undefined {
  return groups
    .filter(({ replicas }) => replicas.some(({ name }) => stopped.includes(name)))
    .flatMap((group) => {
      const risk = riskWithout(group, stopped, refusalOf(group) && bestService(group));
      return risk === undefined ? [] : [labeled(group, risk)];
    })[0];
}

/**
 * The rule of `groupRisk`, but only for outages. It never objects in a group that already refuses writes, or does without that
 * member, because the removal may be the repair.
 */
function removalRisk(
  groups: readonly GroupView[],
  member: string,
  stopped: readonly string[],
): string | undefined {
  const dependent = groups.filter((group) => {
    const { voters, quorum } = group;
    const storing = voters.filter((one) => isVoting(one) && storesWrites(one));
    return (
      storing.length >= quorum &&
      storing.some(({ name }) => name === member) &&
      refusalOf(group) === undefined
    );
  });
  return dependent.flatMap((group) => {
    const risk = riskWithout(afterRemoval(group, member), [member, ...stopped]);
    return risk === undefined ? [] : [labeled(group, risk)];
  })[0];
}

function apiRisk(apis: readonly ApiView[], root: GroupView, stopped: readonly string[]): string | undefined {
  return apis.flatMap((api) => apiRiskWithout(api, root, stopped) ?? [])[0];
}

type Reason = readonly [cause: Outage["cause"], text: string];

function outageIn(group: GroupView, reason: Reason | undefined): readonly Outage[] {
  return reason === undefined ? [] : [{ cause: reason[0], group: group.id, text: labeled(group, reason[1]) }];
}

function labeled({ id }: GroupView, text: string): string {
  return id === ROOT_GROUP ? text : `group ${id}: ${text}`;
}

function readOutageOf(
  { id, voters, quorum, leader }: GroupView,
  { reports }: ClusterFacts,
): Reason | undefined {
  if (reports.length === 0)
    return [
      "unknown",
      "no member sent its status in time, so this host cannot determine the cluster's state",
    ];
  const running = voters.filter(({ condition }) => condition !== "down").length;
  const count = `${running} of ${voters.length} voters answer`;
  if (reports.every(({ awaitsBootstrap }) => awaitsBootstrap))
    return [
      "not_bootstrapped",
      `the cluster is not bootstrapped yet: ${count}, and all must connect once before it serves requests`,
    ];
  if (running < quorum)
    return ["no_quorum", `no majority: ${count}, and ${quorum} ${quorum === 1 ? "is" : "are"} needed`];
  if (leader !== undefined) return undefined;
  const voting = voters.filter(isVoting);
  if (!voting.some((one) => reachesQuorum(one, voting, quorum))) {
    const causes = [
      ...voters.filter((one) => !isVoting(one)).map(weaknessOf),
      ...brokenLinks(voting).map(linkText),
    ];
    return ["no_quorum", `no leader: ${causes.join("; ")}`];
  }
  // A quiescent shard group still names its last leader, and elects another when a request needs one.
  if (id !== ROOT_GROUP && !voters.some(({ report }) => report?.leader === "")) return undefined;
  return [
    "no_leader",
    `no leader: ${count}; a majority elects a leader once each member's election_timeout has expired`,
  ];
}

/** Why a group that has a leader accepts no writes. */
function refusalOf({ voters, quorum, leader }: GroupView): Reason | undefined {
  if (leader === undefined) return undefined;
  if (leader.refusal !== undefined && isUnfit(leader.disk))
    return [leader.refusal, `writes are refused, because the leader ${weaknessOf(leader)}`];
  const reached = voters.filter((one) => isVoting(one) && leader.linked.has(one.name));
  const failing = reached.filter((one) => !storesWrites(one));
  // The leader also knows the disks of followers that have not reported.
  if (reached.length - failing.length >= quorum)
    return leader.report?.isQuorumFull
      ? ["disk_full", "writes are refused, because too few voters have disk space"]
      : undefined;
  const cause = failing.some(({ disk }) => disk === "stalled") ? "disk_stalled" : "disk_full";
  return [cause, `writes fail, because no quorum can store them: ${failing.map(weaknessOf).join(", ")}`];
}

function readFailuresOf(group: GroupView): readonly ReadFailure[] {
  const { leader, replicas } = group;
  if (leader === undefined) return [];
  return replicas.flatMap((replica): readonly ReadFailure[] => {
    const { name: member, condition, disk, linked, report } = replica;
    if (report === undefined) return [];
    const failure = (cause: ReadFailure["cause"], what: string) => [
      { member, cause, text: labeled(group, `${member} ${what}`) },
    ];
    if (!linked.has(leader.name)) return failure("cut_off", `cannot reach the leader ${leader.name}`);
    if (condition === "behind" && !storesWrites(replica))
      return failure(disk === "stalled" ? "disk_stalled" : "disk_full", "cannot store the latest changes");
    const serves = condition === undefined || ["copied", "damaged", "files_lost"].includes(condition);
    return serves ? [] : failure(condition, CONDITIONS[condition]);
  });
}

function weakMembers(group: GroupView): readonly Problem[] {
  const isWeak = ({ condition, disk }: Replica): boolean => condition !== undefined || isUnfit(disk);
  return group.replicas
    .filter(isWeak)
    .map((one) => ({ member: one.name, text: labeled(group, weaknessOf(one)) }));
}

function alarmed({ reports }: ClusterFacts): readonly Problem[] {
  return reports.flatMap(({ name, alarms }) =>
    alarms.length === 0 ? [] : [{ member: name, text: `${name} has an alarm` }],
  );
}

function firstPerMember<One extends Problem>(all: readonly One[]): readonly One[] {
  return all.filter((one) => all.find(({ member }) => member === one.member) === one);
}
