import { diskFaultOf } from "../../../core/base/disk-fault.ts";
import { machineLimitOf, signsOf } from "../../../core/base/machine-limit.ts";
import { ProgramError } from "../../../core/base/program-error.ts";

/**
 * Why a data directory cannot be used:
 *
 *   missing, unreadable  no such directory; the system refuses access, or a resource limit is reached
 *   empty                nothing in it, or an `init` that did not finish
 *   not_empty            `init` found something in it
 *   not_kvd              it holds something else
 *   in_use               another process has it open
 *   newer_format         written in a format, or with storage options, that this version does not know
 *   damaged              the files are not what LMDB and kvd wrote
 *   amnesia              the identity, a promise or the log itself is lost: this node must not vote again
 */
export type DataDirectoryCode =
  | "missing"
  | "unreadable"
  | "empty"
  | "not_empty"
  | "not_kvd"
  | "in_use"
  | "newer_format"
  | "damaged"
  | "amnesia";

/** The message is a single line that gives the problem, its cause and the fix. */
export class DataDirectoryError extends Error {
  override readonly name = "DataDirectoryError";
  readonly code: DataDirectoryCode;

  constructor(code: DataDirectoryCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Repairing a file requires a copy, and the machine lacks the resources for one. */
export class NoRoomToRepair extends DataDirectoryError {}

/** LMDB reports numeric codes, and `rmSync` may report only a message. */
const DENIED = /^(?:EPERM|1|EACCES|13) |Permission denied|Operation not permitted/;

export const REJOIN_ADVICE = "rejoin with an empty directory (kvadm member join)";

/** Advice for a node whose log is lost. */
export const REPLACE_NODE_ADVICE =
  `restore the original directory, or ${REJOIN_ADVICE}, which gives the node a new id so that it cannot break its promises; ` +
  "restore the only node of a cluster from its last backup (kvadm snapshot restore) or from its state (kvadm recover)";

/** Advice when there is no data. If the disk is merely unmounted, running `init` again would wipe a member. */
export const NOTHING_THERE_ADVICE =
  "run 'kvd init' for a new node; if this node ran before, check that its disk is mounted, then restore its directory or run kvadm member join";

/** Advice when no other node has the lost data. */
export const RESTORE_ADVICE =
  "restore the original directory, or create a new cluster from the last backup with 'kvadm snapshot restore'";

/** Turns a file system error about `path` into a DataDirectoryError. Returns any other error unchanged. */
export function fileSystemError(path: string, error: unknown): unknown {
  const limited = limitError(path, error);
  if (limited !== undefined) return limited;
  const faulty = error instanceof DataDirectoryError ? undefined : faultError(path, error);
  if (faulty !== undefined) return faulty;
  if (!(error instanceof Error && "syscall" in error && "code" in error)) return error;
  const code = String(error.code) || error.message;
  if (code === "ENOENT") {
    return new DataDirectoryError("missing", `${path} does not exist: ${NOTHING_THERE_ADVICE}`, {
      cause: error,
    });
  }
  if (code === "ENOTDIR") {
    return notADirectory(path, error);
  }
  return new DataDirectoryError(
    "unreadable",
    `${path} cannot be read (${code}): check its owner, its permissions and the disk`,
    { cause: error },
  );
}

/**
 * Call before treating an error as corruption. Throws DataDirectoryError `unreadable` if the operating system refused the
 * operation, in which case nothing may be repaired, removed or replaced.
 */
export function throwIfRefused(path: string, error: unknown): void {
  if (error instanceof NoRoomToRepair || error instanceof ProgramError) throw error;
  const limited = limitError(path, error);
  if (limited !== undefined) throw limited;
  const root = error instanceof DataDirectoryError ? error.cause : error;
  const { kind } = diskFaultOf(root) ?? {};
  if (kind === "read-only" || kind === "gone" || kind === "too-large") throw faultError(path, root);
  if (!(root instanceof Error && DENIED.test(signsOf(root)))) return;
  const message = `${path} cannot be opened (${root.message}): check its owner, its permissions and its mount`;
  throw new DataDirectoryError("unreadable", message, { cause: root });
}

function faultError(path: string, cause: unknown): DataDirectoryError | undefined {
  const fault = diskFaultOf(cause);
  if (fault?.kind === "full") return diskFull(path, cause);
  return fault && new DataDirectoryError("unreadable", `${path} cannot be used: ${fault.text}`, { cause });
}

function limitError(path: string, cause: unknown): DataDirectoryError | undefined {
  const limit = machineLimitOf(cause);
  if (limit === undefined) return undefined;
  return new DataDirectoryError("unreadable", `${path} cannot be opened: ${limit}`, { cause });
}

function notADirectory(path: string, cause: unknown): DataDirectoryError {
  const message = `${path} is not a directory: specify another data directory`;
  return new DataDirectoryError("not_kvd", message, { cause });
}

export function diskFull(path: string, cause: unknown): DataDirectoryError {
  const advice = "free some space on it or enlarge it, but do not delete anything in the data directory";
  return new DataDirectoryError(
    "unreadable",
    `${path} cannot be written, because its disk is full: ${advice}`,
    { cause },
  );
}

export function isOutOfSpace(error: unknown): boolean {
  return diskFaultOf(error)?.kind === "full";
}

export function unwritable(path: string, cause: unknown): DataDirectoryError {
  const faulty = faultError(path, cause);
  if (faulty !== undefined) return faulty;
  const reason = cause instanceof Error ? cause.message : String(cause);
  const advice =
    machineLimitOf(cause) ??
    (DENIED.test(signsOf(cause))
      ? "check its ownership and permissions"
      : "free up space on that disk, or use another one");
  const message = `${path} cannot be written (${reason}): ${advice}`;
  return new DataDirectoryError("unreadable", message, { cause });
}

/** Whether a system call failed with this error code. */
export function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && "code" in error && error.code === code;
}
