import { dirname, join, resolve } from "node:path";
import { assert } from "../../core/base/assert.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Crypto, Fatal } from "../../core/base/seams.ts";
import { requireEngine } from "../../system/io/lmdb-engine.ts";
import type { GroupDeps, StorageDeps } from "./deps.ts";
import {
  DataDirectoryError,
  diskFull,
  fileSystemError,
  unwritable,
} from "./directory/data-directory-error.ts";
import {
  checkDataDirectory,
  FIRST_STATE,
  isUnfinished,
  listDirectory,
} from "./directory/directory-contents.ts";
import { AMPLE_BYTES } from "./directory/files.ts";
import { replaceFile, writeSecrets } from "./directory/text-files.ts";
import type { Disk, Lock } from "./disk.ts";
import { encodeIdentity, type InitialIdentity } from "./format/identity-record.ts";
import { RECORD_TYPE } from "./format/record.ts";
import {
  CERTIFICATE_FILE,
  DATA_FILE,
  FORMAT_VERSION_WRITTEN_MIN,
  formatOf,
  IDENTITY_KEY,
  LOG_DIRECTORY,
  LOG_DIRECTORY_UNFINISHED,
  LOG_TABLES,
  START_COUNT_KEY,
} from "./format/schema.ts";
import { GroupDirectory, groupPaths, removeOtherGroups } from "./group-directory.ts";
import { COMMIT_FAILED, commitNew } from "./lmdb/failed-commits.ts";
import { removeCopy } from "./lmdb/file-copy.ts";
import { commitOrFail, HangGuard } from "./lmdb/hang-guard.ts";
import { retryingDisk } from "./lmdb/retrying-disk.ts";
import { SYSTEM_DISK } from "./lmdb/system-disk.ts";
import { LmdbStorage } from "./lmdb-storage.ts";
import { JOURNAL_FILE, JournalFile } from "./log/journal-file.ts";
import { FIRST_POSITION } from "./log/journal-layout.ts";
import { journalFormat, journalOperation, NO_JOURNAL } from "./log/journal-recovery.ts";
import {
  countOperation,
  formatOperation,
  metaOperation,
  newLogOperations,
  type OpenedLog,
  pointerOperation,
  stateNumberOf,
} from "./log/log-directory.ts";
import { recoveredLog } from "./log/log-group.ts";
import { openRepairedLog } from "./log/log-repair.ts";
import type { StateMark } from "./snapshot.ts";
import { removeUnfinishedSnapshots } from "./snapshots/snapshot-directory.ts";
import { SnapshotFileError } from "./snapshots/snapshot-file.ts";
import { emptyState, type InitialState } from "./state/initial-state.ts";
import { createStateDirectory, removeUnfinishedStates } from "./state/state-directory.ts";
import type { Identity, Storage } from "./storage.ts";

const CLUSTER_ID_BYTES = 32;
const INCARNATION_BYTES = 16;

/** The content of a new data directory, besides its identity. */
export interface InitialContent {
  /** By default an empty state. */
  readonly initialState?: InitialState;
  /** The text for `writeSecrets`, if any. A function is called once the rows of `initialState` have been read. */
  readonly secrets?: string | (() => string) | undefined;
  /** The text of CERTIFICATE_FILE. By default there is no such file. */
  readonly tls?: string | undefined;
  /** The contents of INHERITED_FILES, by name. */
  readonly inherited?: ReadonlyMap<string, string> | undefined;
  /** Defaults to the real disk. The text files are written only there. */
  readonly disk?: Disk;
  /** Set if the caller holds the lock from `lockForInit`. */
  readonly isLocked?: boolean;
}

/** Creates the directory if it is missing, and locks it until its identity is known. Rejects with DataDirectoryError. */
export async function lockForInit(path: string): Promise<Lock> {
  syncParents(path, makeDirectory(path, SYSTEM_DISK), SYSTEM_DISK);
  return SYSTEM_DISK.lock(path, "unwritten");
}

/**
 * Creates a node's data directory (mode 0700). It is on disk when this resolves. The directory may be missing, empty,
 * or left unfinished by an earlier `init`. Rejects with DataDirectoryError `not_empty`, `not_kvd` or `unreadable`.
 * Leaves nothing behind when the state in `initialState` turns out to be damaged.
 */
export async function initDataDirectory(
  directory: string,
  identity: InitialIdentity,
  crypto: Crypto,
  {
    initialState = emptyState(identity.genesis),
    secrets,
    tls,
    inherited,
    disk = SYSTEM_DISK,
    isLocked = false,
  }: InitialContent = {},
): Promise<void> {
  assert(identity.clusterId.length === CLUSTER_ID_BYTES, "a cluster id has 32 bytes");
  assert(identity.incarnation.length === INCARNATION_BYTES, "an incarnation has 16 bytes");
  if (disk === SYSTEM_DISK) requireEngine();
  const path = resolve(directory);
  const firstMade = makeDirectory(path, disk);
  refuseFilled(path, disk);
  await using _lock = isLocked ? undefined : await disk.lock(path, "unwritten");
  try {
    removeUnfinished(path, disk);
    const identityBody = encodeIdentity(identity);
    // Created first, so that a directory with a state but no log is never mistaken for an unfinished `init`.
    disk.makeDirectory(join(path, LOG_DIRECTORY_UNFINISHED));
    const deps = { crypto, disk, identity: identityBody };
    await createStateDirectory(path, FIRST_STATE, deps, initialState);
    await createLog(path, deps, initialState.mark);
    if (secrets !== undefined) writeSecrets(path, typeof secrets === "string" ? secrets : secrets());
    if (tls !== undefined) replaceFile(path, CERTIFICATE_FILE, tls);
    for (const [name, text] of inherited ?? []) replaceFile(path, name, text);
    // This rename completes the directory. Until then `init` may simply be repeated.
    disk.rename(join(path, LOG_DIRECTORY_UNFINISHED), join(path, LOG_DIRECTORY));
    disk.sync(path);
    syncParents(path, firstMade, disk);
  } catch (error) {
    const isInterrupted = error instanceof Error && error.name === "AbortError";
    const isRefused = error instanceof ProgramError && error.reason === "unsafe";
    if (error instanceof SnapshotFileError || isRefused || isInterrupted) removeUnfinished(path, disk);
    const isOfLmdb = error instanceof DataDirectoryError && error.code === "unreadable";
    throw isOfLmdb && disk.isFull(path) ? diskFull(path, error) : fileSystemError(path, error);
  }
}

/**
 * Creates the directory and any missing parents, and returns the topmost one created. It works level by level, because
 * recursive mkdir loops forever under a parent that allows no new directories, such as /proc.
 */
function makeDirectory(path: string, disk: Disk): string | undefined {
  const missing: string[] = [];
  try {
    for (let at = path; !disk.exists(at); at = dirname(at)) missing.unshift(at);
    for (const directory of missing) makeUnlessMade(directory, disk);
  } catch (error) {
    throw unmakeable(path, error);
  }
  return missing[0];
}

/** Another `init` may create it first. The lock then decides which one proceeds. */
function makeUnlessMade(directory: string, disk: Disk): void {
  try {
    disk.makeDirectory(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST" || !disk.exists(directory)) throw error;
  }
}

function unmakeable(path: string, cause: unknown): DataDirectoryError {
  const code = cause instanceof Error && "code" in cause ? ` (${cause.code})` : "";
  const message = `${path} cannot be created${code}: choose a writable location`;
  return new DataDirectoryError("unreadable", message, { cause });
}

function removeUnfinished(path: string, disk: Disk): void {
  for (const name of refuseFilled(path, disk)) disk.remove(join(path, name));
}

/** Returns the names that an unfinished `init` has left. Throws when the directory holds anything else. */
function refuseFilled(path: string, disk: Disk): readonly string[] {
  const names = listDirectory(path, disk);
  if (names.length === 0 || isUnfinished(names)) return names;
  const what = names.includes(LOG_DIRECTORY) ? "already holds a node" : `is not empty (${names[0]})`;
  throw new DataDirectoryError("not_empty", `${path} ${what}: specify an empty or nonexistent directory`);
}

async function createLog(
  directory: string,
  { crypto, disk, identity }: Pick<GroupDeps, "crypto" | "disk" | "identity">,
  mark: StateMark,
): Promise<void> {
  const path = join(directory, LOG_DIRECTORY_UNFINISHED);
  const environment = disk.openEnvironment({ path, tables: LOG_TABLES, mode: "create" });
  await commitNew(environment, path, [
    formatOperation(crypto, formatOf(mark.machine)),
    metaOperation(crypto, RECORD_TYPE.identity, IDENTITY_KEY, identity),
    countOperation(crypto, RECORD_TYPE.startCount, START_COUNT_KEY, 0),
    journalOperation(crypto, NO_JOURNAL),
    ...newLogOperations(crypto, ROOT_GROUP, mark),
  ]);
  await environment.close();
  disk.sync(join(path, DATA_FILE));
  disk.sync(path);
}

/** Syncs the parents, because a directory's name is durable only once its parent is synced. */
function syncParents(path: string, firstMade: string | undefined, disk: Disk): void {
  const last = dirname(firstMade ?? path);
  for (let parent = dirname(path); ; parent = dirname(parent)) {
    disk.sync(parent);
    if (parent === last || parent === dirname(parent)) return;
  }
}

/**
 * Takes the directory's lock, verifies every row of the log, rebuilds the state if it has to and can, and
 * raises the start count on disk. Rejects with DataDirectoryError. Never replaces a lost file with an empty one.
 */
export async function openDataDirectory(directory: string, given: StorageDeps): Promise<Storage> {
  const path = resolve(directory);
  const { crypto, disk = retryingDisk(SYSTEM_DISK, given.timers) } = given;
  const deps = { ...given, disk, fatal: namingFullDisk(path, disk, given.fatal) };
  checkDataDirectory(path, "start", disk);
  const lock = await freeSpace(path, disk)
    .then(() => disk.lock(path, "written"))
    .catch((error: unknown) => {
      throw fileSystemError(path, error);
    });
  try {
    removeCopy(join(path, LOG_DIRECTORY), disk);
    const snapshotGuard = new HangGuard(deps, "snapshot");
    const log = await openRepairedLog(join(path, LOG_DIRECTORY), { ...deps, guard: snapshotGuard });
    const directories = new Map<GroupId, GroupDirectory>();
    try {
      await saveJournal(log, deps);
      const shared = { ...deps, log, guard: snapshotGuard, root: path };
      removeOtherGroups(path, [...log.groups.keys()], disk);
      for (const [group, found] of log.groups)
        directories.set(
          group,
          await GroupDirectory.open(group, shared, {
            log: recoveredLog(found),
            stateNumber: stateNumberOf(log, group),
            point: (number) => commitOrFail(log, deps, [pointerOperation(crypto, group, number)]),
          }),
        );
      const identity = { ...log.identity, startCount: log.identity.startCount + 1 };
      const journal = blankJournal(log, deps, identity);
      await recordStart(log, deps, identity);
      if (log.format < FORMAT_VERSION_WRITTEN_MIN)
        deps.onFormatRaised?.(log.format, FORMAT_VERSION_WRITTEN_MIN);
      return new LmdbStorage({ ...shared, lock, directories, identity, journal });
    } catch (error) {
      snapshotGuard.stop();
      for (const one of [log.environment, ...directories.values()]) await one.close();
      throw error;
    }
  } catch (error) {
    const isOfLmdb = !(error instanceof DataDirectoryError) || error.code === "unreadable";
    const problem = isOfLmdb && disk.isFull(path) ? diskFull(path, error) : fileSystemError(path, error);
    await lock.release();
    throw problem;
  }
}

/** LMDB reports a full disk as "Commit failed" or an I/O error. That cause would be misleading, so it is omitted. */
function namingFullDisk(path: string, disk: Disk, fatal: Fatal): Fatal {
  return (reason, cause) =>
    reason.includes(COMMIT_FAILED) && disk.isFull(path)
      ? fatal(`${diskFull(path, cause).message} (${reason})`)
      : fatal(reason, cause);
}

/** Frees space for the commits made at startup, before the snapshots are opened. */
async function freeSpace(path: string, disk: Disk): Promise<void> {
  if (disk.freeBytes(path) >= AMPLE_BYTES) return;
  await using _lock = await disk.lock(path, "unwritten");
  removeCopy(join(path, LOG_DIRECTORY), disk);
  for (const directory of groupPaths(path, disk)) {
    removeUnfinishedSnapshots(directory, disk);
    removeUnfinishedStates(directory, disk);
  }
}

/**
 * Moves the journal's commits into LMDB, and frees the journal. After a crash the page cache may show a commit that
 * never reached the disk, even one that has freed the journal. So every startup makes this commit before it relies on
 * anything that it has read.
 */
async function saveJournal(log: OpenedLog, deps: StorageDeps): Promise<void> {
  const rows = log.rows.seal();
  if (rows.length > 0) deps.onPath?.("journal-replayed");
  await commitOrFail(log, deps, [...rows, journalOperation(deps.crypto, NO_JOURNAL)]);
  log.rows.forgetSealed();
}

/** Call only after `saveJournal`, because a crash may leave the file half blank. */
function blankJournal(
  log: OpenedLog,
  { crypto, disk }: Pick<GroupDeps, "crypto" | "disk">,
  identity: Identity,
): JournalFile {
  const { options } = log.environment;
  try {
    return new JournalFile(options, journalFormat(crypto, identity, disk.sizes), disk);
  } catch (error) {
    throw unwritable(join(options.path, JOURNAL_FILE), error);
  }
}

function recordStart(log: OpenedLog, deps: StorageDeps, { startCount }: Identity): Promise<void> {
  return commitOrFail(log, deps, [
    countOperation(deps.crypto, RECORD_TYPE.startCount, START_COUNT_KEY, startCount),
    journalOperation(deps.crypto, FIRST_POSITION),
    // Upgrades the format only if it is too old for a running node.
    formatOperation(deps.crypto, log.format),
  ]);
}
