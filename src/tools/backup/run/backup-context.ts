import type { Job } from "../../../core/base/job.ts";
import type { Clock } from "../../../core/base/seams.ts";
import type { Source } from "../snapshot/snapshot-fetch.ts";
import type { BackupWriter } from "./backup-writer.ts";
import type { DiskRoom } from "./disk-room.ts";
import type { KeepRule } from "./thinning.ts";

export interface BackupSettings {
  /** The cluster monitors the backup under this name. */
  readonly name?: string;
  readonly recipients: readonly string[];
  readonly fullEveryMs: number;
  /** The retention settings that this run overrides. The others are stored in the directory. */
  readonly keep: Partial<KeepRule>;
}

export interface BackupContext extends Source {
  /** A positive number that is the same for all runs on this directory. */
  readonly backupId: number;
  readonly job: Job;
  readonly clock: Clock;
  readonly writer: BackupWriter;
  readonly settings: BackupSettings;
  /** If absent, the backup may use all available disk space. */
  readonly room?: DiskRoom;
}
