import type { Job } from "../../../core/base/job.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import { BackupDamage, type BackupDirectory } from "./backup-directory.ts";
import type { BackupRecord } from "./backup-record.ts";
import { decrypted } from "./encryption.ts";

export interface Reading {
  readonly directory: BackupDirectory;
  readonly identities: readonly string[];
  readonly job: Job;
}

/** Gives `use` the decrypted content of a record's file. Rejects with BackupDamage if `use` finds it malformed. */
export async function withContent<Result>(
  record: BackupRecord,
  { directory, identities }: Reading,
  use: (pieces: AsyncIterable<Uint8Array>) => Promise<Result>,
): Promise<Result> {
  const path = directory.pathOf(record);
  const stored = directory.pieces(record);
  try {
    return await use(record.recipients.length > 0 ? decrypted(path, stored, identities) : stored);
  } catch (error) {
    if (error instanceof SnapshotFileError && error.code === "other_format")
      throw new ProgramError(`'${path}': ${error.message}`, {
        reason: "unsafe",
        code: error.code,
        cause: error,
      });
    const isDamage = error instanceof SnapshotFileError || error instanceof LayoutError;
    throw isDamage ? new BackupDamage(path, `is malformed (${error.message})`) : error;
  }
}
