import { hasCode } from "../../../core/base/errors.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import type { ShardMap } from "../../../core/kv/shards/map.ts";
import type { GroupLogs } from "../format/backup-record.ts";
import { type Feed, HistoryGap } from "./change-feed.ts";
import { copySideLog, isQuiet, presentSidePosition, type Reader, sidePageAt } from "./side-feed.ts";

// A touch under a sharded prefix is only in the side log of the key's group, which ends with the group. A backup follows a new
// group from its first entry. That may be incomplete: a group may have discarded entries, and before 0.14.0 its log began only with a
// backup's first mark. So a full backup follows whenever a group is added or removed, or has a gap.

/** The `next` of logs that lack a group. No map has it. */
const INCOMPLETE = 0;

export function followsAllGroups(logs: GroupLogs | undefined): boolean {
  return logs !== undefined && logs.next !== INCOMPLETE;
}

/** Continues the logs of the previous generation, and enables those of the other groups. Call before taking the snapshot. */
export async function startGroupLogs(
  map: ShardMap,
  previous: GroupLogs | undefined,
  reader: Reader,
): Promise<GroupLogs | undefined> {
  const at: Record<string, string> = {};
  for (const { id: group } of map.groups.filter(({ isLost }) => !isLost)) {
    const position = previous?.at[group] ?? (await unlessGone(presentSidePosition({ ...reader, group })));
    if (position === undefined) return undefined;
    at[group] = position;
  }
  return { next: map.nextGroup, at };
}

/** Whether the groups are the same, and have no new entries besides marks. */
export async function areGroupsQuiet(logs: GroupLogs, map: ShardMap, reader: Reader): Promise<boolean> {
  for (const [group, position] of positionsIn(logs)) {
    const page = isLiving(group, map)
      ? await unlessGone(sidePageAt(position, { ...reader, group }))
      : undefined;
    if (page === undefined || !isQuiet(page)) return false;
  }
  return unfollowed(logs, map).length === 0 && (logs.next === map.nextGroup || !followsAllGroups(logs));
}

/** Writes the new entries of every group that still has them. */
export async function copyGroupLogs(
  logs: GroupLogs = { next: INCOMPLETE, at: {} },
  map: ShardMap,
  feed: Feed & Reader,
): Promise<GroupLogs> {
  const at: Record<string, string> = {};
  let isWhole = logs.next === map.nextGroup;
  const added = unfollowed(logs, map).map((group) => [group, undefined] as const);
  for (const [group, from] of [...positionsIn(logs), ...added]) {
    const to = isLiving(group, map) ? await unlessGone(copySideLog(from, { ...feed, group })) : undefined;
    if (to === undefined) isWhole = false;
    else at[group] = to;
  }
  return { next: isWhole ? logs.next : INCOMPLETE, at };
}

/** The groups that have had keys, and no position yet. */
function unfollowed({ at }: GroupLogs, map: ShardMap): readonly GroupId[] {
  const used = new Set(map.past.map(({ to }) => to));
  return [...used].filter((group) => isLiving(group, map) && at[group] === undefined);
}

function positionsIn({ at }: GroupLogs): (readonly [GroupId, string])[] {
  return Object.entries(at).map(([id, position]) => [Number(id) as GroupId, position]);
}

function isLiving(group: GroupId, { groups }: ShardMap): boolean {
  return groups.some(({ id, isLost }) => id === group && !isLost);
}

function unlessGone<Result>(asked: Promise<Result>): Promise<Result | undefined> {
  return asked.catch((error: unknown) => {
    if (error instanceof HistoryGap || hasCode(error, "moved")) return undefined;
    throw error;
  });
}
