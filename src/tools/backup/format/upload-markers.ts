// An uploaded generation also has markers. They are empty files, which every storage creates atomically. Their names
// sort first, so a listing that shows a commit also shows the files that it covers.
import { createHash } from "node:crypto";
import type { BackupRecord } from "./backup-record.ts";

/** The job has also uploaded and pruned its older generations. */
export const SYNCED = ".synced";

/** Reserves the generation of this full backup for one job. */
export function claimName(owner: string, full: BackupRecord): string {
  return `.claim-${tagOf(owner, full)}`;
}

/** States that the files up to this record were uploaded completely. */
export function commitName(owner: string, last: BackupRecord): string {
  return `.commit-${last.index + 1}-${tagOf(owner, last)}`;
}

/** States that a restore was possible during this period, while the remote had these generations. */
export function checkedName(generations: readonly string[], period: number): string {
  return `.checked-${createHash("sha256").update(`${period} ${generations.toSorted()}`).digest("hex").slice(0, 16)}`;
}

export function isClaim(file: string): boolean {
  return /^\.claim-\w+$/.test(file);
}

/** The number of records that a commit covers, or 0 for any other file. */
export function committedBy(file: string): number {
  return Number(/^\.commit-(\d{1,8})-\w+$/.exec(file)?.[1] ?? 0);
}

export function committedCount(files: Iterable<string>): number {
  return [...files].reduce((count, file) => Math.max(count, committedBy(file)), 0);
}

function tagOf(owner: string, { sha256, until_ms }: BackupRecord): string {
  return createHash("sha256").update(`${owner}\0${sha256}\0${until_ms}`).digest("hex").slice(0, 16);
}
