import { ROOT_GROUP } from "../../core/base/ids.ts";
import { hasMetric } from "../../core/base/metrics.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import type { ShardView } from "../../core/wire/clients/shard-codec.ts";
import { groupName, groupPoll, lostMajorityAdvice } from "../monitor/group-poll.ts";
import type { PolledMember } from "../monitor/poll.ts";
import { dueMoves, showMove } from "./due-moves.ts";

/** An older node would exit when it finds a shard map change in its log. */
export function refuseOlderNodes(members: readonly PolledMember[]): void {
  const older = members.filter(
    ({ status }) => status !== undefined && !hasMetric(status.measures, "groups_max"),
  );
  if (older.length > 0)
    throw unsafe(
      `the kvd version on ${namesOf(older)} is too old for shards and would stop: upgrade every member first`,
    );
}

/** A node older than 0.3.0 exits on a shard map repair. One that is down now would keep exiting until it is upgraded. */
export function refuseNodesWithoutRepairs(members: readonly PolledMember[]): void {
  const older = members.filter(({ status }) => /^0\.[12]\./.test(status?.version ?? ""));
  if (older.length > 0)
    throw unsafe(`the kvd version on ${namesOf(older)} is older than 0.3.0 and would stop: upgrade it first`);
}

/** Rejects a new map that requires unreachable nodes. */
export function refuseUnreachable(before: ShardView, map: ShardMap, members: readonly PolledMember[]): void {
  const isSilent = ({ name }: { readonly name: string }): boolean =>
    members.find((member) => member.name === name)?.status === undefined;
  const silent = before.nodes.filter(isSilent);
  if (before.map.epoch === 0 && silent.length > 0)
    throw unsafe(
      `no answer from ${namesOf(silent)}, whose kvd may be too old for shards: start or remove every unreachable member first`,
    );
  // Check only the moves that this change adds. Otherwise the operator could not undo a plan that is stuck.
  const known = new Set(dueMoves(before.map).map(showMove));
  const moving = dueMoves(map).flatMap((move) => (known.has(showMove(move)) ? [] : [move.from, move.to]));
  for (const group of groupPoll({ ...before, map }, members).groups) {
    const { id, replicas, hasMajority } = group;
    const away = namesOf(replicas.filter(isSilent));
    if (id >= before.map.nextGroup && away !== "")
      throw unsafe(`no answer from ${away}: a new group requires reachable members`);
    if (!hasMajority && moving.includes(id))
      throw unsafe(
        `${groupName(id)} has no majority, and its move would block all others: ${id === ROOT_GROUP ? `start ${away} first` : lostMajorityAdvice(before.map, group)}`,
      );
  }
}

function namesOf(nodes: readonly { readonly name: string }[]): string {
  return nodes.map(({ name }) => name).join(", ");
}

export function unsafe(message: string): ProgramError {
  return new ProgramError(message, { reason: "unsafe", code: "unsafe" });
}
