import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DataDirectoryError, fileSystemError, isOutOfSpace } from "./data-directory-error.ts";
import { KernelLock } from "./kernel-lock.ts";

const LOCK_FILE = "lock";

/** The process recorded in a lock file. A pid alone is not enough, because pids are reused. */
interface Holder {
  readonly bootId: string;
  readonly pid: string;
  /** Clock ticks from the boot to the start of the process. */
  readonly startTime: string;
}

/**
 * Lets only one process use a data directory, since LMDB itself lets several write. The kernel's lock on the
 * directory decides, also between containers. A file names the process that holds it.
 */
export class DirectoryLock {
  readonly #lock: KernelLock;
  /** Undefined when the lock was taken without writing a file. */
  readonly #file: string | undefined;

  private constructor(lock: KernelLock, file: string | undefined) {
    this.#lock = lock;
    this.#file = file;
  }

  /** Rejects with DataDirectoryError `in_use`, or with a file system error. */
  static take(directory: string): Promise<DirectoryLock> {
    return DirectoryLock.#take(directory, (file) => {
      writeHolder(file);
      return file;
    });
  }

  /** Like `take`, for a directory that is only read or not yet initialized. Writes nothing. */
  static takeUnwritten(directory: string): Promise<DirectoryLock> {
    return DirectoryLock.#take(directory, () => undefined);
  }

  static async #take(directory: string, mark: (file: string) => string | undefined): Promise<DirectoryLock> {
    const file = join(directory, LOCK_FILE);
    const lock = KernelLock.take(directory);
    if (lock === undefined) throw inUse(directory, readHolder(file));
    try {
      return new DirectoryLock(lock, mark(file));
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  async release(): Promise<void> {
    try {
      if (this.#file !== undefined) rmSync(this.#file, { force: true });
    } catch {
      // The file is stale once this process exits, and this error would mask the original disk error.
    }
    this.#lock.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/**
 * For a process that reads beside a node that may be running. Throws DataDirectoryError `in_use` when that
 * node has this process's id, as the first processes of two containers have. LMDB tells its readers apart by
 * process id, and would release the pages that the node still reads.
 */
export function refuseSameProcessId(directory: string): void {
  const holder = readHolder(join(directory, LOCK_FILE));
  const own = ownHolder();
  if (holder === undefined || holder.pid !== own.pid || holder.bootId !== own.bootId) return;
  const lock = KernelLock.take(directory);
  if (lock === undefined) throw inUse(directory, holder);
  lock.release();
}

function writeHolder(file: string): void {
  const own = ownHolder();
  try {
    rmSync(file, { force: true });
    writeFileSync(file, `${own.bootId} ${own.pid} ${own.startTime}\n`, { flag: "wx", mode: 0o600 });
  } catch (error) {
    // The kernel's lock protects the directory, so a full disk need not prevent a start.
    if (!isOutOfSpace(error)) throw fileSystemError(file, error);
  }
}

/** Undefined when there is no lock file, or when its content is invalid. */
function readHolder(file: string): Holder | undefined {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch {
    return undefined;
  }
  const [bootId, pid, startTime] = text.trim().split(" ");
  if (bootId === undefined || pid === undefined || startTime === undefined) return undefined;
  return /^[0-9]+$/.test(pid) ? { bootId, pid, startTime } : undefined;
}

function ownHolder(): Holder {
  const stat = readFileSync("/proc/self/stat", "utf8");
  return { bootId: bootId(), pid: stat.slice(0, stat.indexOf(" ")), startTime: parseStartTime(stat) };
}

function bootId(): string {
  return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
}

/** A zombie holds no files, so it does not count. */
function isRunning(holder: Holder): boolean {
  try {
    const stat = readFileSync(`/proc/${holder.pid}/stat`, "utf8");
    const state = stat.charAt(stat.lastIndexOf(")") + 2);
    const isSame = holder.bootId === bootId() && parseStartTime(stat) === holder.startTime;
    return isSame && state !== "Z" && state !== "X";
  } catch {
    return false;
  }
}

/** Field 22 of proc(5)'s stat. The second field, the command, may hold spaces and parentheses. */
function parseStartTime(stat: string): string {
  const afterCommand = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return afterCommand[19] ?? "";
}

/**
 * A holder that this process cannot see is in another container, unless it is one that writes no lock file.
 */
function inUse(directory: string, holder: Holder | undefined): DataDirectoryError {
  const by = holder !== undefined && isRunning(holder) ? `process ${holder.pid}` : "another process";
  const where = by === "another process" ? ", maybe in another container" : "";
  const message = `${directory} is in use by ${by}${where}: stop it first, or specify another data directory`;
  return new DataDirectoryError("in_use", message);
}
