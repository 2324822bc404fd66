import type { PolledMember } from "../../monitor/poll.ts";
import { type BackupRecord, markOf, type Position } from "../format/backup-record.ts";
import { isSetBack } from "../format/cycle-times.ts";
import type { BackupContext } from "./backup-context.ts";
import {
  copyChanges,
  HistoryGap,
  hasReached,
  passTime,
  presentCut,
  presentPosition,
  revisionBefore,
} from "./change-feed.ts";
import { CycleTimes } from "./clocks.ts";
import type { ClusterPoll } from "./cluster-poll.ts";
import { withinRoom } from "./disk-room.ts";
import { areGroupsQuiet, copyGroupLogs } from "./group-logs.ts";
import { copySideLog, isQuiet, sidePageAt } from "./side-feed.ts";

/** The time of the record that follows `last`. */
export function nextRecordMs({ facts, clockMs, changesMs }: ClusterPoll, last: BackupRecord): number {
  // If the clock was set back, this cycle ends the generation. Its changes keep their timestamps from the old clock.
  return Math.max(last.until_ms, isSetBack(last, clockMs) ? changesMs : facts.until_ms);
}

/** Rejects with HistoryGap unless the cluster continues the history of this record. */
export async function hasChangedSince(
  context: BackupContext,
  { map }: ClusterPoll,
  { side, group_logs, to, until_ms }: BackupRecord,
): Promise<boolean> {
  const { client, job } = context;
  const now = await presentPosition(client, job.signal);
  if (side !== undefined)
    return (
      !isQuiet(await sidePageAt(side.to, context)) ||
      !hasReached(to, now) ||
      !(await (group_logs && map ? areGroupsQuiet(group_logs, map, context) : true))
    );
  // Without a position in the side log, check only that the history reaches back to the record's time. A new cluster's does not.
  if (hasReached(now, to) && (await passTime(client, until_ms, job.signal))) return !hasReached(to, now);
  throw new HistoryGap("the cluster's history does not reach back to the last backup");
}

/** Saves the changes that follow `last`. Rejects with HistoryGap or NoRoom. */
export async function addIncrementalBackup(
  context: BackupContext,
  poll: ClusterPoll,
  last: BackupRecord,
): Promise<{ readonly record: BackupRecord; readonly hasLaterChanges: boolean }> {
  const { client, clock, job, writer, settings, backupId } = context;
  const facts = { ...poll.facts, until_ms: nextRecordMs(poll, last) };
  await passTime(client, facts.until_ms, job.signal);
  const { target, cut, keys } = await targetOf(context, poll.leader);
  const times = new CycleTimes(last, { ...facts, cut }, poll.changesMs, () => clock.nowMs() - poll.startMs);
  // Never the record's recipients: anyone who can write to the directory can edit those.
  const recipients = [...settings.recipients];
  const file = { folder: last.folder, index: last.index + 1, recipients, bytesBefore: last.folder_bytes };
  const added = await writer.addChanges(file, async (write) => {
    const feed = {
      client,
      job,
      backupId,
      write: withinRoom(context, write, last.index === 0),
      corrected: times.corrected,
      onSideEntry: times.onSideEntry,
    };
    const { to, count } = await copyChanges(last.to, target, feed);
    const logs = poll.map && (await copyGroupLogs(last.group_logs, poll.map, feed));
    const side = last.side && { from: last.side.to, to: await copySideLog(last.side.to, feed) };
    const record = {
      ...facts,
      from: last.to,
      to,
      ...(cut !== to && { cut }),
      ...(side && { side }),
      ...(logs && { group_logs: logs }),
      revision: Math.max(last.revision, revisionBefore(to)),
      ...(to === target && keys !== undefined && { keys }),
      folder_changes: last.folder_changes + count,
    };
    return { ...record, ...times.errors(markOf(record).wallMs) };
  });
  return { record: added, hasLaterChanges: times.hasLaterChanges };
}

/** Where a backup cycle ends. Without shards the leader also reports the key count at that position. */
async function targetOf(
  { client, job }: BackupContext,
  leader: PolledMember,
): Promise<{ readonly target: Position; readonly cut: Position; readonly keys?: number }> {
  const present = await presentCut(client, job.signal);
  if (typeof present.target === "string") return present;
  const { revision, keys, groups } = await client.status(leader.address, { signal: job.signal });
  const target = revision + 1;
  return groups === undefined && target >= present.target ? { target, cut: target, keys } : present;
}
