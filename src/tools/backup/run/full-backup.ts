import { generationName } from "../format/backup-directory.ts";
import type { BackupRecord } from "../format/backup-record.ts";
import { saveWhole } from "../snapshot/whole-snapshot.ts";
import type { BackupContext } from "./backup-context.ts";
import { presentPosition } from "./change-feed.ts";
import { hasJumped } from "./clocks.ts";
import type { ClusterPoll } from "./cluster-poll.ts";
import { type CopyReason, reasonText } from "./copy-reason.ts";
import { withinRoom } from "./disk-room.ts";
import { startGroupLogs } from "./group-logs.ts";
import { presentSidePosition } from "./side-feed.ts";
import { type KeepRule, keptRecords, withCopies } from "./thinning.ts";

interface FullBackupPlan {
  readonly reason: CopyReason;
  /** The record that the new generation continues, unless there is a gap. */
  readonly last: BackupRecord | undefined;
  /** If undefined, all earlier generations are kept. */
  readonly keep: KeepRule | undefined;
}

/** Begins a generation, and calls `poll` before and after the snapshot. Rejects with NoRoom if the snapshot does not fit. */
export async function addFullBackup(
  context: BackupContext,
  { reason, last, keep }: FullBackupPlan,
  poll: () => Promise<ClusterPoll>,
): Promise<BackupRecord> {
  const { clock, job, writer, settings, room } = context;
  const before = await poll();
  await room?.claimCopy(job.signal);
  if (last === undefined && reason !== "first")
    job.onNote(`the backup has a gap, because ${reasonText(reason)}`);
  const start = await startPositions(context, before, last);
  const directory = writer.read();
  const filled = directory.generations.filter(({ files }) => files.size > 0);
  const highest = Math.max(0, ...writer.readAll().generations.map(({ number }) => number));
  const generation = generationName(highest + 1, before.facts.until_ms);
  const file = { folder: generation, index: 0, recipients: [...settings.recipients], bytesBefore: 0 };
  return writer.addGeneration(file, async (write) => {
    const sink = {
      write: withinRoom(context, write),
      finish: async () => undefined,
      [Symbol.asyncDispose]: async () => undefined,
    };
    const { manifest } = await saveWhole(sink, undefined, { ...context, maxAgeMs: 0, needsQuorum: true });
    const { revision, keyCount: keys } = manifest.machine;
    const after = await poll();
    // A principal that was created meanwhile may be missing in the snapshot.
    const facts = { ...after.facts, principals: before.facts.principals };
    const earlier =
      keep === undefined
        ? Object.fromEntries(filled.map(({ name, count }) => [name, count]))
        : keptRecords(withCopies(directory, filled), keep, { ...facts, revision });
    const jump = hasJumped(before.facts, facts, clock.nowMs() - before.startMs) && { mistimed: true };
    return {
      ...facts,
      ...start,
      ...jump,
      clock_ahead: after.changesMs > facts.until_ms,
      revision,
      keys,
      folder_changes: 0,
      ...(settings.name !== undefined && { job: settings.name }),
      reason: reasonText(reason),
      earlier,
    };
  });
}

/** The positions are taken before the snapshot, so the changes that follow overlap with it and none is missed. */
async function startPositions(
  context: BackupContext,
  { map }: ClusterPoll,
  last: BackupRecord | undefined,
): Promise<Pick<BackupRecord, "from" | "to" | "side" | "group_logs" | "after_gap">> {
  const side = last?.side?.to ?? (await presentSidePosition(context));
  const position = last?.to ?? (await presentPosition(context.client, context.job.signal));
  const logs = map && (await startGroupLogs(map, last?.group_logs, context));
  return {
    from: position,
    to: position,
    side: { from: side, to: side },
    ...(logs && { group_logs: logs }),
    after_gap: last === undefined,
  };
}
