import { present } from "../../core/base/assert.ts";
import type { GroupId, NodeId } from "../../core/base/ids.ts";
import { usageError } from "../../core/base/program-error.ts";
import { groupOf, hasSwitched, isLost, type ShardMap, shardsByGroup } from "../../core/kv/shards/map.ts";
import { changedMap, type MapChange } from "../../core/kv/shards/map-change.ts";
import { lossPlan } from "../../core/kv/shards/plans.ts";
import type { ShardView } from "../../core/wire/clients/shard-codec.ts";
import { knownGroup, showScope, showShards } from "../../system/text/shard-text.ts";
import { groupName, lostMajorityAdvice, type PolledGroup } from "../monitor/group-poll.ts";
import { dueMoves, showMove } from "./due-moves.ts";
import { unsafe } from "./map-guards.ts";

/** The input of a plan. */
export interface Layout extends ShardView {
  /** The reachable voters, on which new groups are placed. */
  readonly available: readonly NodeId[];
  /** The members that do not vote, and those of them that are reachable. */
  readonly learners: { readonly count: number; readonly available: readonly NodeId[] };
  readonly groups: readonly PolledGroup[];
}

/** A plan that needs the operator's confirmation, and may involve unreachable groups. */
export interface Repair {
  readonly changes: readonly MapChange[];
  /** Actions other than adding groups, removing groups and moving shards. */
  readonly steps: readonly string[];
  /** The data that may be lost. */
  readonly losses: readonly string[];
}

/** Cancels the current and queued moves. No data is lost, regardless of the target group's state. */
export function cancelMoves({ map, groups, nodes }: Layout): Repair | readonly [] {
  const { move } = map;
  const source = groups.find(({ id }) => id === move?.from && !isLost(map, id) && !hasSwitched(map));
  if (source?.hasMajority === false)
    throw unsafe(
      `only its source group can cancel the move, and ${groupName(source.id)} has no majority: ${lostMajorityAdvice(map, source)}`,
    );
  const waiting = dueMoves(map).filter(({ from }) => !isLost(map, from));
  if (waiting.length === 0 && source === undefined) return [];
  const moves = waiting.length === 0 && move !== undefined ? [move] : waiting;
  const steps = moves.map((one) => `cancel the move of ${showMove(one)}`);
  return {
    changes: [{ kind: "cancel-moves" }, { kind: "hold-placement", members: nodes.map(({ id }) => id) }],
    steps,
    losses: [],
  };
}

/** With `recover` the shards of a lost group are copied from a survivor, and with `abandon` they start empty. */
export type Loss = "recover" | "abandon";

/** Declares groups lost. */
export function loseGroups(layout: Layout, ids: readonly GroupId[], verb: Loss): Repair | readonly [] {
  let { map } = layout;
  const repairs: Repair[] = [];
  for (const id of new Set(ids)) {
    // The map already has this change, so repeating the command only waits for the moves.
    if (isLost(map, knownGroup(map, id)) && verb === "recover") continue;
    const repair = lossOf({ ...layout, map }, id, verb);
    repairs.push(repair);
    map = after(map, repair.changes);
  }
  if (repairs.length === 0) return [];
  return {
    changes: repairs.flatMap(({ changes }) => changes),
    steps: repairs.flatMap(({ steps }) => steps),
    losses: repairs.flatMap(({ losses }) => losses),
  };
}

function lossOf({ map, groups, nodes, available }: Layout, id: GroupId, verb: Loss): Repair {
  const group = present(groupOf(map, id), "the group is known");
  const polled = present(
    groups.find((one) => one.id === id),
    "a poll has every group",
  );
  if (polled.hasMajority && !group.isLost)
    throw unsafe(
      `a majority of group ${id} is reachable, so it is not lost: kvadm group remove ${id} loses nothing`,
    );
  const owned = ownedBy(map, id);
  const best = polled.replicas.find(({ status }) => status !== undefined && status === polled.best);
  if (verb === "recover" && best === undefined && owned.length > 0)
    throw unsafe(
      `no member of group ${id} is reachable, so nothing can be recovered: start one, or discard its keys with kvadm group abandon ${id}`,
    );
  const survivor = nodes.find(({ name }) => verb === "recover" && name === best?.name);
  const { move } = map;
  const isCancelled = move?.to === id && !hasSwitched(map);
  return {
    changes: lossPlan(map, group, survivor?.id, available),
    steps: [
      `declare group ${id} lost: it is permanently disabled, and its members delete its data`,
      ...(isCancelled ? [`cancel the move of ${showMove(move)}; the source group keeps its keys`] : []),
    ],
    losses: [
      ...owned.map((shards) => lossText(shards, polled, best?.name, verb)),
      // If the target group owned these shards before, a client with an old map may already have written to it.
      ...(isCancelled && map.past.some(({ from, shards }) => from === id && (shards & move.shards) !== 0n)
        ? [`writes to ${showScope(move)} that group ${id} accepted at the very end of the move`]
        : []),
    ],
  };
}

function lossText(
  shards: string,
  { id, best }: PolledGroup,
  survivor: string | undefined,
  verb: Loss,
): string {
  if (verb === "recover")
    return `writes to ${shards} that ${survivor} has not applied; it has ${best?.keys} keys of group ${id}`;
  const other = survivor === undefined ? "" : `; kvadm group recover ${id} would copy them from ${survivor}`;
  return `all keys in ${shards}${other}`;
}

/** `512 shards of users/ (0-511)`, for each prefix. */
function ownedBy({ prefixes }: ShardMap, id: GroupId): readonly string[] {
  return prefixes.flatMap(({ prefix, owners }) => {
    const shards = shardsByGroup(owners).get(id);
    return shards === undefined ? [] : [`${showScope({ prefix, shards })} (${showShards(shards)})`];
  });
}

function after(before: ShardMap, changes: readonly MapChange[]): ShardMap {
  const map = changedMap(before, changes);
  if (typeof map === "string") throw usageError(map);
  return map;
}
