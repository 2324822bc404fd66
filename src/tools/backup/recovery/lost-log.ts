import { BALLOT_ZERO, type GroupId, ROOT_GROUP, slot } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { SYSTEM_FILES } from "../../../node/storage/directory/files.ts";
import { decodeIdentity } from "../../../node/storage/format/identity-record.ts";
import { STATE_DIRECTORY_PATTERN } from "../../../node/storage/format/schema.ts";
import { groupPath, groupsOnDisk } from "../../../node/storage/group-directory.ts";
import type { GroupLog } from "../../../node/storage/offline/offline-log.ts";
import { readStateOffline } from "../../../node/storage/offline/offline-state.ts";

/** What recovery needs of a log. */
export type SalvagedLog = Omit<GroupLog, "pages" | "entries">;

/** The root group's log, with those of the node's other groups. */
export type SalvagedLogs = SalvagedLog & { readonly others: readonly SalvagedLog[] };

export const LOG_LOSS = "has lost its log";

/**
 * Substitutes for a directory's lost logs. Each is empty, as if it had been truncated at its group's state. Undefined if the root
 * group has no usable state.
 */
export async function substituteLogs(root: string, crypto: Crypto): Promise<SalvagedLogs | undefined> {
  const log = await substituteLog(root, ROOT_GROUP, crypto);
  const others = await Promise.all(
    groupsOnDisk(root, SYSTEM_FILES).map((group) => substituteLog(root, group, crypto)),
  );
  return log && { ...log, others: others.flatMap((other) => other ?? []) };
}

async function substituteLog(root: string, group: GroupId, crypto: Crypto): Promise<SalvagedLog | undefined> {
  const path = groupPath(root, group);
  const logs: SalvagedLog[] = [];
  for (const name of SYSTEM_FILES.list(path)) {
    const stateNumber = Number(STATE_DIRECTORY_PATTERN.exec(name)?.[1]);
    const state = Number.isNaN(stateNumber) ? undefined : await readStateOffline(path, stateNumber, crypto);
    // A state that was never flushed would pass for an empty cluster.
    if (state?.kind !== "state" || state.identity === undefined || state.mark.watermark === slot(1)) continue;
    const { watermark, digest, membership } = state.mark;
    logs.push({
      group,
      stateNumber,
      identity: { ...decodeIdentity(state.identity), startCount: 0 },
      loss: LOG_LOSS,
      reader: { read: () => undefined },
      recovered: {
        promised: BALLOT_ZERO,
        acceptedMax: BALLOT_ZERO,
        firstKept: watermark,
        learned: watermark,
        end: watermark,
        digest,
        membership: { since: watermark, membership },
        damaged: [],
      },
    });
  }
  // Only the log knew which state was active. Any complete one holds only chosen writes.
  return logs.sort((left, right) => right.recovered.end - left.recovered.end)[0];
}
