import { BackupDamage } from "../format/backup-directory.ts";
import type { HistoryGap } from "./change-feed.ts";

const TEXTS = {
  first: "it is the first",
  recipients: "the keys of --encrypt-to have changed",
  clocks: "the cluster's clocks were set back",
  age: "the last one is older than --full-every",
  size: "the changes have outgrown the last one",
  room: "the node on this disk needs the space used by incremental backups",
  upgrade: "the last one is from before the upgrade to 0.4.0",
  shards: "the changes may lack TTLs under a sharded prefix",
  taken: "the remote has other files under the last one's name",
  downloaded: "the last one was downloaded from a remote",
} as const;

/** The reason for taking a full backup. */
export type CopyReason = keyof typeof TEXTS | BackupDamage | HistoryGap;

/** The reason as stored in the full backup's record, phrased to follow "because". */
export function reasonText(reason: CopyReason): string {
  if (typeof reason === "string") return TEXTS[reason];
  return reason instanceof BackupDamage ? `'${reason.file}' ${reason.flaw}` : reason.message;
}
