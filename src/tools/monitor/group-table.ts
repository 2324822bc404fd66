import type { GroupId } from "../../core/base/ids.ts";
import { chosenSize, groupOf, isLost, type ShardMap } from "../../core/kv/shards/map.ts";
import { formatTable } from "../../system/text/table.ts";
import { type GroupPoll, groupCell, type PolledGroup } from "./group-poll.ts";
import { formatBytes } from "./status-table.ts";

/** Requests per second, by group. */
export type GroupRates = ReadonlyMap<GroupId, number>;

/** The rates between two polls. Members that restarted or were unreachable in between are excluded. */
export function groupRates(before: GroupPoll, after: GroupPoll, elapsedMs: number): GroupRates {
  const rates = new Map<GroupId, number>();
  for (const { id, replicas } of after.groups) {
    const earlier = before.groups.find((group) => group.id === id)?.replicas;
    let requests = 0;
    for (const { name, status } of replicas) {
      const then = earlier?.find((replica) => replica.name === name)?.status;
      if (then !== undefined && status !== undefined)
        requests += Math.max(0, status.requests - then.requests);
    }
    rates.set(id, Math.round((1000 * requests) / elapsedMs));
  }
  return rates;
}

/** One row for each group. A member that does not report on the group has a `?`. */
export function groupTable({ map, groups }: GroupPoll, columns: number, rates?: GroupRates): string {
  const rows = groups.map((group) => {
    const { id, replicas, leader, best } = group;
    return [
      groupCell(id),
      replicas.map(({ name, status }) => (status === undefined ? `${name}?` : name)).join(","),
      leader ?? "-",
      `${shardCount(map, id)}`,
      `${best?.keys ?? "-"}`,
      best === undefined ? "-" : formatBytes(best.stateBytes),
      ...(rates === undefined ? [] : [`${rates.get(id) ?? "-"}`]),
      groupState(map, group).replace("_", " "),
    ];
  });
  const rate = rates === undefined ? [] : ["REQ/S"];
  return formatTable(
    ["GROUP", "MEMBERS", "LEADER", "SHARDS", "KEYS", "BYTES", ...rate, "STATE"],
    rows,
    columns,
  );
}

/** A warning for each group that has fewer members than the operator chose. */
export function sizeWarnings({ map, groups }: GroupPoll): readonly string[] {
  return groups.flatMap(({ id, replicas }) => {
    const group = groupOf(map, id);
    const count = replicas.filter(({ isRemoved }) => !isRemoved).length;
    if (group?.isRetired !== false || count >= chosenSize(group)) return [];
    return `group ${id} has ${count} of its ${chosenSize(group)} members, and grows by itself if the cluster has enough voters`;
  });
}

/** The group table as JSON. */
export function jsonGroups(
  { map, groups }: GroupPoll,
  rates?: GroupRates,
): readonly Readonly<Record<string, unknown>>[] {
  return groups.map((group) => {
    const { id, replicas, leader, best } = group;
    const placed = groupOf(map, id);
    return {
      group: id,
      members: replicas.map(({ name, status }) => ({ node: name, applied: status?.applied ?? null })),
      size: placed === undefined ? replicas.length : chosenSize(placed),
      pinned: placed?.isPinned === true,
      leader: leader ?? null,
      shards: shardCount(map, id),
      keys: best?.keys ?? null,
      state_bytes: best?.stateBytes ?? null,
      ...(rates && { requests_per_second: rates.get(id) ?? null }),
      state: groupState(map, group),
    };
  });
}

/** The shards that a group owns, over all prefixes. */
export function shardCount({ prefixes }: ShardMap, id: GroupId): number {
  return prefixes.reduce((sum, { owners }) => sum + owners.filter((owner) => owner === id).length, 0);
}

/** A one-word summary of a group's state. */
export function groupState(map: ShardMap, { id, hasMajority, leader, best }: PolledGroup): string {
  if (isLost(map, id)) return "lost";
  if (!hasMajority) return "no_majority";
  if (leader === undefined) return "no_leader";
  if (map.move?.from === id) return "giving";
  if (map.move?.to === id) return "taking";
  if (groupOf(map, id)?.isRetired === true) return "retired";
  return best?.resting === true ? "resting" : "serving";
}
