import { ROOT_GROUP } from "../../core/base/ids.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import type { ShardView } from "../../core/wire/clients/shard-codec.ts";
import { groupName, groupPoll, lostMajorityAdvice } from "../monitor/group-poll.ts";
import type { PolledMember } from "../monitor/poll.ts";
import { dueMoves, showMove } from "./due-moves.ts";

/** Rejects a new map that requires unreachable nodes. */
export function refuseUnreachable(before: ShardView, map: ShardMap, members: readonly PolledMember[]): void {
  const isSilent = ({ name }: { readonly name: string }): boolean =>
    members.find((member) => member.name === name)?.status === undefined;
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
