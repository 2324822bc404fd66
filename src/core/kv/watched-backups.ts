// The cluster tracks the progress of each backup, so that a working backup cannot mask a failed one. A backup is
// *watched* from its first report until an operator retires it. The list is stored in row 0 of the side log.

import { type ClusterVersion, hasRule } from "../base/cluster-version.ts";
import type { Failure } from "../base/errors.ts";
import type { FieldReader, FieldWriter } from "../base/layout.ts";
import { listOf, struct, TEXT, WHOLE } from "../base/shape.ts";
import { badRequest } from "./arguments/invalid-reasons.ts";

export const BACKUP_NAME_CHARACTERS_MAX = 200;
/** Each backup adds up to two status metrics, and released clients accept at most 256 metrics. */
const WATCHED_MAX = 32;
/** A job reports its off-site copy as a backup whose name has this prefix. */
export const REMOTE_PREFIX = "remote:";
/** Why an off-site copy cannot be restored. A problem is sent and stored as its number, counted from 1: append only. */
export const BACKUP_PROBLEMS = ["never-uploaded", "conflict", "unreadable", "unencrypted"] as const;
export type BackupProblem = (typeof BACKUP_PROBLEMS)[number];
/** A problem that lasts until an operator acts. */
export type Obstacle = Exclude<BackupProblem, "never-uploaded">;

export interface BackupReach {
  /** It has all changes up to this wall-clock time. 0 if it has a problem. */
  readonly untilMs: number;
  readonly problem?: BackupProblem | undefined;
}

export const NEVER_UPLOADED: BackupReach = { untilMs: 0, problem: "never-uploaded" };

export interface WatchedBackup extends BackupReach {
  readonly name: string;
  /** The principal that has made the last report. Empty in an unencrypted cluster. */
  readonly principal: string;
}

export function problemNumber(problem: BackupProblem | undefined): number {
  return problem === undefined ? 0 : BACKUP_PROBLEMS.indexOf(problem) + 1;
}

/** The time as releases up to 0.13.0 expect it. */
export function releasedTimeOf({ untilMs, problem }: BackupReach): number {
  return problemNumber(problem) || untilMs;
}

/** Decodes a time and the number of a problem. Releases up to 0.13.0 have no such number, and put it in the place of the time. */
export function reachOf(untilMs: number, number = untilMs): BackupReach {
  const problem = BACKUP_PROBLEMS[number - 1];
  return problem === undefined ? { untilMs } : { untilMs: 0, problem };
}

const TIMES = listOf(struct<Omit<WatchedBackup, "problem">>({ name: TEXT, principal: TEXT, untilMs: WHOLE }));
const PROBLEMS = listOf(WHOLE);

/** The list ends its row. Without backups it is absent, as releases before 0.8.0 expect. */
export function writeWatched(
  writer: FieldWriter,
  watched: readonly WatchedBackup[],
  version: ClusterVersion,
): void {
  if (watched.length === 0) return;
  const hasField = hasRule(version, "backup-problems");
  TIMES.write(writer, hasField ? watched : watched.map((one) => ({ ...one, untilMs: releasedTimeOf(one) })));
  if (hasField)
    PROBLEMS.write(
      writer,
      watched.map(({ problem }) => problemNumber(problem)),
    );
}

export function readWatched(reader: FieldReader): readonly WatchedBackup[] {
  const times = reader.isAtEnd ? [] : TIMES.read(reader);
  const numbers = reader.isAtEnd ? [] : PROBLEMS.read(reader);
  return times.map((one, index) => ({ ...one, ...reachOf(one.untilMs, numbers[index]) }));
}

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
  return valid.slice(0, WATCHED_MAX).map((name) => ({
    name,
    principal: "",
    ...(name.startsWith(REMOTE_PREFIX) ? NEVER_UPLOADED : { untilMs }),
  }));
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
