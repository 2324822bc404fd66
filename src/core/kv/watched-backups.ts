// The cluster tracks the progress of each backup, so that a working backup cannot mask a failed one. A backup is
// *watched* from its first report until an operator retires it. The list is stored in row 0 of the side log.

import type { Failure } from "../base/errors.ts";
import { listOf, struct, TEXT, WHOLE } from "../base/shape.ts";
import { badRequest } from "./arguments/invalid-reasons.ts";

export const BACKUP_NAME_CHARACTERS_MAX = 200;
/** Each backup adds a status metric, and released clients accept at most 256 metrics. */
const WATCHED_MAX = 32;
/** A job reports its off-site copy as a backup whose name has this prefix. */
export const REMOTE_PREFIX = "remote:";
/** The time that it reports before the first upload. The cluster does not accept 0. */
export const NEVER_MS = 1;
/**
 * What it reports instead of a time while a restore from the remote would fail, or while it refuses to upload.
 * Older releases and alerts see a late backup.
 */
export const OBSTACLE_MS = { conflict: 2, unreadable: 3, unencrypted: 4 } as const;
export type Obstacle = keyof typeof OBSTACLE_MS;

export interface WatchedBackup {
  readonly name: string;
  /** The principal that has made the last report. Empty in an unencrypted cluster. */
  readonly principal: string;
  /** It has all changes up to this wall-clock time. */
  readonly untilMs: number;
}

export const WATCHED_BACKUPS = listOf(struct<WatchedBackup>({ name: TEXT, principal: TEXT, untilMs: WHOLE }));

/** A report in an old log has no backup name. The principal is used instead, until it reports under a real name. */
export function standInName(principal: string): string {
  return `unnamed:${principal || "anonymous"}`.slice(0, BACKUP_NAME_CHARACTERS_MAX);
}

/**
 * The list is in the order of the last reports. A full one keeps its first backup, whose silence matters most. Cloned machines may
 * share a host name. So the same name from another principal is another backup, for as long as that principal `exists`.
 */
export function withReport(
  watched: readonly WatchedBackup[],
  report: WatchedBackup,
  exists: (principal: string) => boolean,
): readonly WatchedBackup[] {
  const isReplaced = ({ name, principal }: WatchedBackup): boolean =>
    name === standInName(report.principal) ||
    (name === report.name && (principal === report.principal || !exists(principal)));
  const others = watched.filter((one) => !isReplaced(one));
  return [...(others.length < WATCHED_MAX ? others : others.toSpliced(1, 1)), report];
}

/**
 * The list for a cluster that is restored from a backup directory, which records only names. A remote may lack the restored
 * state, so it gets no time until a job reports one.
 */
export function watchedByName(names: readonly string[], untilMs: number): readonly WatchedBackup[] {
  const valid = names.filter((name) => invalidBackupNameReason(name) === undefined);
  return valid
    .slice(0, WATCHED_MAX)
    .map((name) => ({ name, principal: "", untilMs: name.startsWith(REMOTE_PREFIX) ? NEVER_MS : untilMs }));
}

/** Whether a node has created this principal for the backup on its machine. */
export function isBackupPrincipal(id: string): boolean {
  return /^kvd-backup-[0-9a-f]{8}$/.test(id);
}

/** The removal of a member revokes the key of its machine's backup, and so retires that backup. */
export function isMonitored({ principal }: WatchedBackup, exists: (principal: string) => boolean): boolean {
  return !isBackupPrincipal(principal) || exists(principal);
}

export function invalidBackupNameReason(name: string): Failure | undefined {
  if (name.length <= BACKUP_NAME_CHARACTERS_MAX && /^[^\p{Cc}\p{Cs}]+$/u.test(name)) return undefined;
  return badRequest(
    `a backup name must be 1 to ${BACKUP_NAME_CHARACTERS_MAX} characters, without control characters`,
  );
}
