import { join, resolve } from "node:path";
import { present } from "../../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Crypto, Fatal } from "../../../core/base/seams.ts";
import type { LogEntry, LogReader, RecoveredLog } from "../../../core/paxos/log/log-reader.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import { checkDataDirectory } from "../directory/directory-contents.ts";
import type { PageCensus } from "../disk.ts";
import { LOG_DIRECTORY } from "../format/schema.ts";
import { SYSTEM_DISK } from "../lmdb/system-disk.ts";
import { type OpenedLog, openLogDirectory, stateNumberOf } from "../log/log-directory.ts";
import { LogGroup, recoveredLog } from "../log/log-group.ts";
import { scanSlots } from "../log/log-recovery.ts";
import type { Identity } from "../storage.ts";

/** A group's log in a stopped node's data directory, or in a copy of it. */
export interface GroupLog {
  readonly group: GroupId;
  readonly identity: Identity;
  readonly recovered: RecoveredLog;
  /** Why the log may lack its latest commits, such as "has lost its journal". */
  readonly loss: string | undefined;
  /** The logs of all groups share one file. */
  readonly pages: PageCensus;
  /** The number of the active `state-N`. */
  readonly stateNumber: number;
  /** The intact entries from the first kept slot on, ascending. Consume them before the next callback. */
  entries(): Iterable<LogEntry>;
  /** Reads any slot of the log. */
  readonly reader: LogReader;
}

/** The root group's log, with those of the node's other groups. */
export interface OfflineLog extends GroupLog, AsyncDisposable {
  readonly format: number;
  readonly others: readonly GroupLog[];
}

/**
 * Reads a log without locking it or incrementing the start count. Only `salvage` accepts a retired directory, or a
 * journal that has lost commits. Rejects with DataDirectoryError.
 */
export async function readLogOffline(
  directory: string,
  crypto: Crypto,
  mode: "read" | "salvage" = "read",
): Promise<OfflineLog> {
  const path = resolve(directory);
  checkDataDirectory(path, mode === "salvage" ? "read" : "start");
  const log = await openLogDirectory({ path: join(path, LOG_DIRECTORY), crypto, disk: SYSTEM_DISK, mode });
  const others = [...log.groups.keys()].filter((group) => group !== ROOT_GROUP);
  return {
    ...groupLog(log, ROOT_GROUP, crypto),
    format: log.format,
    others: others.map((group) => groupLog(log, group, crypto)),
    [Symbol.asyncDispose]: () => log.environment.close(),
  };
}

function groupLog(log: OpenedLog, group: GroupId, crypto: Crypto): GroupLog {
  const found = present(log.groups.get(group), "the log has the group");
  const { firstKept, end } = found.summary;
  const fatal: Fatal = (reason, cause) => {
    throw new Error(reason, { cause });
  };
  return {
    group,
    identity: log.identity,
    recovered: recoveredLog(found),
    loss: log.loss,
    pages: present(log.pages, "a real file has pages"),
    stateNumber: stateNumberOf(log, group),
    *entries() {
      for (const { slot, read } of scanSlots(log.rows, crypto, group, firstKept)) {
        if (read !== undefined && slot < end) yield read.entry;
      }
    },
    reader: new LogGroup({ log: log.rows, crypto, fatal }, group, found),
  };
}

/** The identity and membership of a data directory, read without opening it for use. Rejects with DataDirectoryError. */
export async function readIdentity(
  directory: string,
  crypto: Crypto,
): Promise<{ readonly identity: Identity; readonly membership: Membership }> {
  await using log = await readLogOffline(directory, crypto);
  return { identity: log.identity, membership: log.recovered.membership.membership };
}
