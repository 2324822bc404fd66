// Predicts whether a group keeps serving reads and writes without some of its members. It relies only on voters that have
// reported and are intact, so an unknown state is never safe.

import { type Fitness, isUnfit, isWorse } from "../paxos/fitness.ts";
import { CONDITIONS, type GroupView, isVoting, type Replica, reachesQuorum } from "./group-view.ts";

/** Limits the search for tolerated failures. The result is exact for up to 11 voters, and a lower bound for more. */
const COMBINATIONS_MAX = 500;

/** A level of service, given by the worst disks with which the leader and its quorum still provide it. */
interface Service {
  readonly leader: Fitness;
  readonly quorum: Fitness;
}

const WRITES: Service = { leader: "tight", quorum: "full" };
const DELETES: Service = { leader: "critical", quorum: "critical" };
const READS: Service = { leader: "exhausted", quorum: "exhausted" };

/** The best service that the disks allow under any leader. A stop has to preserve only that. */
export function bestService({ voters, quorum }: GroupView): Service {
  const countUpTo = (worst: Fitness): number =>
    voters.filter((one) => isVoting(one) && !isWorse(one.disk, worst)).length;
  return (
    [WRITES, DELETES].find((one) => countUpTo(one.leader) > 0 && countUpTo(one.quorum) >= quorum) ?? READS
  );
}

/** Why the group might not provide the service without these members. Undefined if it will. */
export function riskWithout(
  group: GroupView,
  stopped: readonly string[],
  service = WRITES,
): string | undefined {
  const { voters, quorum, leader } = group;
  if (leader?.report?.isChangingMembers) return "a membership change is in progress";
  const left = voters.filter(({ name }) => !stopped.includes(name));
  const reliable = left.filter((one) => one.condition === undefined && !isWorse(one.disk, service.quorum));
  if (reliable.length < quorum) {
    const count = `${reliable.length} of ${voters.length} voters would remain available, and a quorum is ${quorum}`;
    return [count, ...left.filter((one) => !reliable.includes(one)).map(weaknessOf)].join("; ");
  }
  const voting = left.filter(isVoting);
  const electable = voting.filter((one) => reachesQuorum(one, voting, quorum));
  if (electable.length === 0)
    return `no remaining voter could reach a quorum; ${brokenLinks(voting).map(linkText).join("; ")}`;
  const able = left
    .filter(({ condition }) => condition === undefined || condition === "files_lost")
    .filter((one) => !isWorse(one.disk, service.leader) && reachesQuorum(one, reliable, quorum));
  // A leader stays while it hears from a quorum. Otherwise any electable voter may win, so each must serve or yield.
  const stuck =
    leader !== undefined && electable.includes(leader)
      ? [leader].find((one) => !able.includes(one))
      : electable.find((one) => !able.includes(one) && !able.some((other) => yieldsTo(one, other)));
  return stuck && `leadership could fall to a member that cannot serve writes: ${weaknessOf(stuck)}`;
}

/** Number of arbitrary simultaneous member failures that the group tolerates. */
export function toleratedFailures(group: GroupView): number {
  const names = group.voters.filter(({ condition }) => condition !== "down").map(({ name }) => name);
  let combinations: readonly (readonly string[])[] = [[]];
  for (let count = 0; ; count++) {
    combinations = combinations.flatMap((some) =>
      names.filter((name) => name > (some.at(-1) ?? "")).map((name) => [...some, name]),
    );
    const isSearchable = combinations.length > 0 && combinations.length <= COMBINATIONS_MAX;
    if (!isSearchable || combinations.some((some) => riskWithout(group, some) !== undefined)) return count;
  }
}

/** The pairs of running members that cannot exchange packets. */
export function brokenLinks(replicas: readonly Replica[]): readonly (readonly [string, string])[] {
  const running = replicas.filter(({ condition }) => condition !== "down");
  return running.flatMap((one, at) =>
    running.slice(at + 1).flatMap(({ name }) => (one.linked.has(name) ? [] : [[one.name, name] as const])),
  );
}

export function linkText([one, other]: readonly [string, string]): string {
  return `the link between ${one} and ${other} is down`;
}

/** Describes a member that cannot serve writes as the leader. */
export function weaknessOf({ name, condition, disk, refusal }: Replica): string {
  if (disk === "stalled") return `${name} has a stalled disk`;
  if (isUnfit(disk) && condition !== "files_lost")
    return `${name} ${refusal === "quota_full" ? "has used up its quota" : "is out of disk space"}`;
  return `${name} ${condition === undefined ? "reaches too few healthy voters" : CONDITIONS[condition]}`;
}

/** Whether `one` defers to `other`, by not campaigning or by promptly transferring leadership. */
function yieldsTo({ condition, disk, linked }: Replica, other: Replica): boolean {
  if (condition === "quarantined" || condition === "state_lost") return true;
  return linked.has(other.name) && (isUnfit(disk) ? other.disk === "fit" : condition === "behind");
}
