import { closeSync, fsyncSync, openSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { Files } from "../disk.ts";
import {
  CERTIFICATE_FILE,
  DATA_FILE,
  INHERITED_FILES,
  LOG_DIRECTORY,
  LOG_DIRECTORY_UNFINISHED,
  SECRETS_FILE,
  stateDirectoryName,
} from "../format/schema.ts";
import type { DirectoryMarks } from "../storage.ts";
import {
  DataDirectoryError,
  fileSystemError,
  NOTHING_THERE_ADVICE,
  REPLACE_NODE_ADVICE,
} from "./data-directory-error.ts";
import { SYSTEM_FILES } from "./files.ts";
import { replaceFile, unfinished } from "./text-files.ts";

/** The number of the state directory created by `init`. */
export const FIRST_STATE = 1;
const RETIRED_FILE = "retired";
const QUARANTINE_FILE = "fenced";
/** Holds the log file's inode number and birth time. These change when a directory is copied, but not when it is renamed. */
const INODE_FILE = "inode";
/** A file name prefix, followed by the group number. */
const DISAGREES_FILE = "disagrees-";

/**
 * Throws DataDirectoryError unless a completed `init` made the directory: `missing`, `unreadable`, `empty` or
 * `not_kvd`. Also throws `amnesia` for a retired directory, unless it is only to be read.
 */
export function checkDataDirectory(
  path: string,
  use: "start" | "read" = "start",
  files = SYSTEM_FILES,
): void {
  const names = listDirectory(path, files);
  const reason = use === "start" ? readReason(path, RETIRED_FILE, files) : undefined;
  if (reason !== undefined) {
    throw new DataDirectoryError(
      "amnesia",
      `${path} is retired and will not be started again: ${reason}; on Kubernetes, delete the pod to rejoin`,
    );
  }
  if (names.includes(LOG_DIRECTORY)) {
    if (!files.isDirectory(join(path, LOG_DIRECTORY))) throw notKvd(path);
    return;
  }
  if (names.length === 0) {
    throw new DataDirectoryError("empty", `${path} is empty: ${NOTHING_THERE_ADVICE}`);
  }
  if (isUnfinished(names)) {
    throw new DataDirectoryError("empty", `${path} contains an incomplete 'kvd init': run it again`);
  }
  if (isRemainder(names)) {
    const message = `${path} has lost its log/, which stores this node's Paxos promises: ${REPLACE_NODE_ADVICE}`;
    throw new DataDirectoryError("amnesia", message);
  }
  throw notKvd(path);
}

function notKvd(path: string): DataDirectoryError {
  return new DataDirectoryError("not_kvd", `${path} is not a kvd data directory: specify a different one`);
}

/** A new file system has this directory at its root. A freshly mounted disk still counts as empty. */
const OF_FILE_SYSTEM = "lost+found";

/** Lists the directory. Throws DataDirectoryError `missing`, `not_kvd` or `unreadable`. */
export function listDirectory(path: string, files: Files): string[] {
  try {
    return files.list(path).filter((name) => name !== OF_FILE_SYSTEM);
  } catch (error) {
    throw fileSystemError(path, error);
  }
}

const MADE_BY_INIT: readonly string[] = [
  LOG_DIRECTORY_UNFINISHED,
  stateDirectoryName(FIRST_STATE),
  ...[SECRETS_FILE, CERTIFICATE_FILE, ...Object.values(INHERITED_FILES)].flatMap((name) => [
    name,
    unfinished(name),
  ]),
];

/** Whether the names are only leftovers of an unfinished `init`, which creates the temporary log first. */
export function isUnfinished(names: readonly string[]): boolean {
  return names.includes(LOG_DIRECTORY_UNFINISHED) && names.every((name) => MADE_BY_INIT.includes(name));
}

/** Whether a node has lost its log. `init` makes the log first, so a state without a log was not left by `init`. */
function isRemainder(names: readonly string[]): boolean {
  return names.some((name) => /^state-[0-9]+$/.test(name));
}

/**
 * Permanently retires the directory, because its disk has lost promises that other members have seen. Durable when this
 * returns. `reason` is one line.
 */
export function markRetired(path: string, reason: string): void {
  mark(path, RETIRED_FILE, reason);
}

/**
 * Quarantines the current state and its snapshots across restarts, until another member's state replaces it. Durable
 * when this returns. `reason` is one line.
 */
export function markQuarantined(path: string, reason: string): void {
  mark(path, QUARANTINE_FILE, reason);
}

/** The reason that this directory was retired, if it was. */
export function retirementOf(path: string): string | undefined {
  return readReason(path, RETIRED_FILE);
}

/** The reason that this directory's state is quarantined, if it is. */
export function quarantineOf(path: string, files = SYSTEM_FILES): string | undefined {
  return readReason(path, QUARANTINE_FILE, files);
}

/** Reads the marker files of an open directory. A directory with no recorded inode is treated as the original. */
export function openMarks(path: string): DirectoryMarks {
  const [inode, birth] = inodeOfLog(path);
  const noted = readReason(path, INODE_FILE);
  const [notedInode, notedBirth] = noted?.split(" ") ?? [inode, birth];
  const acceptCopy = (): void => {
    try {
      replaceFile(path, INODE_FILE, `${inodeOfLog(path).join(" ")}\n`);
    } catch {
      // A full disk must not stop the node. The next startup detects the same condition and retries.
    }
  };
  if (noted === undefined) acceptCopy();
  return {
    isCopy: notedInode !== inode || (notedBirth !== birth && notedBirth !== "0" && birth !== "0"),
    acceptCopy,
    disagreementOf: (group) => readReason(path, DISAGREES_FILE + group),
    markDisagreement: (group, reason) => mark(path, DISAGREES_FILE + group, reason),
  };
}

function inodeOfLog(path: string): readonly [inode: string, birth: string] {
  const { ino, birthtimeNs, ctimeNs } = statSync(join(path, LOG_DIRECTORY, DATA_FILE), { bigint: true });
  // On systems without birth times, Node reports 0 or the change time.
  return [`${ino}`, birthtimeNs === ctimeNs ? "0" : `${birthtimeNs}`];
}

/** Call before replacing the log file. Otherwise the directory would be mistaken for a copy after a crash. */
export async function forgetInode(path: string, files: Files): Promise<void> {
  await files.removeInBackground(join(path, INODE_FILE));
  await files.syncInBackground(path);
}

/** Reads a marker file's line. Returns undefined if the file does not exist. */
export function readReason(path: string, name: string, files = SYSTEM_FILES): string | undefined {
  const file = join(path, name);
  return files.exists(file) ? new TextDecoder().decode(files.read(file)).trim() : undefined;
}

/** Call when another state has replaced the quarantined one. */
export function liftQuarantine(path: string, files: Files): void {
  files.remove(join(path, QUARANTINE_FILE));
}

function mark(path: string, name: string, reason: string): void {
  const file = openSync(join(path, name), "w", 0o600);
  writeSync(file, `${reason}\n`);
  fsyncSync(file);
  closeSync(file);
  SYSTEM_FILES.sync(path);
}
