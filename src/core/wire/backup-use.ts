import { oneOf, struct, WHOLE } from "../base/shape.ts";

/**
 * A backup's disk space status. `short`: a new generation replaces an old one. `no-copy`: it saves changes, but a full
 * backup that is due does not fit. `paused`: it saves nothing. Encoded as an index on the wire: append only.
 */
const BACKUP_ROOMS = ["ample", "short", "no-copy", "paused"] as const;

/** The disk usage that a backup reports to a node on the same disk. */
export interface BackupUse {
  /** The backup's id. */
  readonly backup: number;
  readonly bytes: number;
  /** The wall-clock time of its oldest full backup, or 0 if it has none. */
  readonly sinceMs: number;
  readonly room: (typeof BACKUP_ROOMS)[number];
}

export const BACKUP_USE = struct<BackupUse>({
  backup: WHOLE,
  bytes: WHOLE,
  sinceMs: WHOLE,
  room: oneOf(BACKUP_ROOMS),
});
