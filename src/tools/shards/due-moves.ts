import { type Move, type ShardMap, shardsByGroup } from "../../core/kv/shards/map.ts";
import { showScope } from "../../system/text/shard-text.ts";
import { groupName } from "../monitor/group-poll.ts";

export type DueMove = Omit<Move, "epoch">;

/** The moves that bring every shard to its target. */
export function dueMoves({ prefixes }: ShardMap): readonly DueMove[] {
  return prefixes.flatMap(({ prefix, owners, targets }) => {
    const byTarget = [...shardsByGroup(targets)];
    return [...shardsByGroup(owners)]
      .flatMap(([from, owned]) =>
        byTarget.map(([to, wanted]) => ({ prefix, shards: owned & wanted, from, to })),
      )
      .filter(({ shards, from, to }) => shards !== 0n && from !== to);
  });
}

/** `256 shards of users/ from home to group 1`. */
export function showMove(move: DueMove): string {
  return `${showScope(move)} from ${groupName(move.from)} to ${groupName(move.to)}`;
}
