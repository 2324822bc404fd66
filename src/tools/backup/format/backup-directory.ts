import { createHash } from "node:crypto";
import { join } from "node:path";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import { localError, ProgramError, usageError } from "../../../core/base/program-error.ts";
import { type BackupDisk, SYSTEM_BACKUP_DISK } from "../disk.ts";
import { type BackupRecord, continues, decodeRecord } from "./backup-record.ts";

const FOLDER = /^(\d{6,})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
const FILE = /^(\d{8})\.(json|snap|changes)(?:\.age)?$/;

/** A full backup and the changes that follow it. */
export interface Folder {
  readonly name: string;
  readonly number: number;
  /** When its full backup began, rounded down to a second. */
  readonly begunMs: number;
  /** The expected number of records. */
  readonly count: number;
  /** The names of its files; none if the generation is missing. */
  readonly files: ReadonlySet<string>;
}

/** A backup file is missing or corrupt. */
export class BackupDamage extends ProgramError {
  readonly file: string;
  readonly flaw: string;

  constructor(file: string, flaw: string) {
    const message = `'${file}' ${flaw}: replace the file from another copy of the backup, or choose an earlier point in time (see kvadm backup verify)`;
    super(message, { reason: "unhealthy", code: "damaged", details: { file } });
    this.file = file;
    this.flaw = flaw;
  }
}

/** A backup's generations as of construction time. Reading requires no lock or key. */
export class BackupDirectory {
  readonly path: string;
  readonly #disk: BackupDisk;
  /** Oldest first. They include missing generations that the newest full backup lists, except those in `removed`. */
  readonly folders: readonly Folder[];
  /** The oldest generations, if deleted. Operators delete them to free space; later ones do not depend on them. */
  readonly removed: readonly string[];

  constructor(path: string, disk = SYSTEM_BACKUP_DISK) {
    this.path = path;
    this.#disk = disk;
    const names = listed(disk, path).filter((name) => FOLDER.test(name));
    const newest = names.toSorted(byNumber).at(-1);
    const full = newest === undefined ? undefined : orDamage(() => this.record(newest, 0));
    const earlier = (full instanceof BackupDamage ? undefined : full?.earlier) ?? {};
    const all = [...new Set([...names, ...Object.keys(earlier).filter((name) => FOLDER.test(name))])].sort(
      byNumber,
    );
    this.removed = all.splice(
      0,
      all.findIndex((name) => names.includes(name)),
    );
    this.folders = all.map((name) => {
      const files = new Set(names.includes(name) ? listed(disk, join(path, name)) : []);
      const count = Math.max(earlier[name] ?? 1, recordCount(files, name === newest));
      const begunMs = Date.parse(name.replace(FOLDER, "$2-$3-$4T$5:$6:$7Z"));
      return { name, number: Number.parseInt(name, 10), begunMs, count, files };
    });
  }

  /** Like the constructor, but throws if the directory has no backup. */
  static existing(path: string): BackupDirectory {
    refuseUrl(path);
    const directory = new BackupDirectory(path);
    if (directory.folders.length > 0) return directory;
    const message = `'${path}' has no backup: specify the directory passed to kvadm backup run --to`;
    throw new ProgramError(message, { reason: "unhealthy", code: "not_a_backup" });
  }

  /** Throws BackupDamage. */
  record(folder: string, index: number): BackupRecord {
    const path = join(this.path, folder, recordName(index));
    let text: string;
    try {
      text = new TextDecoder().decode(this.#disk.read(path));
    } catch (error) {
      throw unreadable(path, error);
    }
    const record = decodeRecord(text, path);
    if (record?.folder === folder && record.index === index) return record;
    throw new BackupDamage(path, "is damaged");
  }

  /** The last readable record. Later ones are reported to `onDamage`. */
  newestRecord(onDamage: (damage: BackupDamage) => void): BackupRecord | undefined {
    for (const { name, count } of this.folders.toReversed()) {
      for (let index = count - 1; index >= 0; index--) {
        const record = orDamage(() => this.record(name, index));
        if (!(record instanceof BackupDamage)) return record;
        onDamage(record);
      }
    }
    return undefined;
  }

  /** The file that a record describes. */
  pathOf(record: BackupRecord): string {
    return join(this.path, record.folder, dataName(record));
  }

  /** The raw contents of a record's file. Throws BackupDamage. */
  async *pieces(record: BackupRecord): AsyncGenerator<Uint8Array> {
    const path = this.pathOf(record);
    try {
      yield* this.#disk.pieces(path);
    } catch (error) {
      throw unreadable(path, error);
    }
  }

  /** Verifies a record's file. Rejects with BackupDamage on a hash mismatch. */
  async check(record: BackupRecord, signal: AbortSignal): Promise<void> {
    const hash = createHash("sha256");
    for await (const piece of this.pieces(record)) {
      signal.throwIfAborted();
      hash.update(piece);
    }
    if (hash.digest("hex") !== record.sha256) throw new BackupDamage(this.pathOf(record), "is damaged");
  }

  /** A generation's records in order. Throws BackupDamage at the first one that is out of sequence, or whose file has the wrong size. */
  *records({ name, count }: Folder): Generator<BackupRecord> {
    let before: BackupRecord | undefined;
    for (let index = 0; index < count; index++) {
      const record = this.record(name, index);
      const path = this.pathOf(record);
      if (!this.#disk.exists(path)) throw new BackupDamage(path, "is missing");
      if (this.#disk.size(path) !== record.bytes) throw new BackupDamage(path, "is damaged");
      if (before !== undefined && !continues(before, record)) throw this.brokenChain(record);
      yield record;
      before = record;
    }
  }

  brokenChain(record: BackupRecord): BackupDamage {
    return new BackupDamage(this.pathOf(record), "does not continue the file before it");
  }
}

/** Throws a usage error for an address such as `s3://bucket`. */
export function refuseUrl(path: string): void {
  if (!/^[a-z][\w+.-]+:\/\//i.test(path)) return;
  throw usageError(
    `'${path}' is a URL, but kvd supports only local paths: specify one, and copy the files with a tool such as rclone`,
  );
}

export function folderName(number: number, begunMs: number): string {
  return `${`${number}`.padStart(6, "0")}-${new Date(begunMs).toISOString().replace(/[-:]|\.\d+/g, "")}`;
}

export function recordName(index: number): string {
  return `${stemOf(index)}.json`;
}

export function dataName({ index, recipients }: Pick<BackupRecord, "index" | "recipients">): string {
  return `${stemOf(index)}.${index === 0 ? "snap" : "changes"}${recipients.length > 0 ? ".age" : ""}`;
}

/** Catches and returns any corruption error from `read`. */
export function orDamage<Value>(read: () => Value): Value | BackupDamage {
  try {
    return read();
  } catch (error) {
    return asDamage(error);
  }
}

/** Rethrows any other error. */
export function asDamage(error: unknown): BackupDamage {
  if (error instanceof BackupDamage) return error;
  throw error;
}

function stemOf(index: number): string {
  return `${index}`.padStart(8, "0");
}

/**
 * In the newest generation a change file proves that its record was written, unless that record is still unfinished.
 * Elsewhere it may be left over from interrupted pruning.
 */
function recordCount(files: ReadonlySet<string>, isNewest: boolean): number {
  const unfinished = [...files].filter((name) => name.endsWith(".part"));
  let count = 0;
  for (const name of files) {
    const [, stem, kind] = FILE.exec(name) ?? [];
    if (stem === undefined) continue;
    if (kind === "json" || (isNewest && !unfinished.some((part) => part.startsWith(`${stem}.json.`))))
      count = Math.max(count, Number(stem) + 1);
  }
  return count;
}

function byNumber(left: string, right: string): number {
  return Number.parseInt(left, 10) - Number.parseInt(right, 10);
}

function listed(disk: BackupDisk, path: string): readonly string[] {
  try {
    return disk.list(path);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const message =
      code === "ENOTDIR"
        ? `'${path}' is not a directory; specify the one that 'kvadm backup run' writes`
        : `cannot read '${path}': ${code}; specify a readable directory`;
    throw localError("file", message, cause);
  }
}

function unreadable(path: string, error: unknown): Error {
  const limit = machineLimitOf(error);
  if (limit !== undefined) return localError("file", `cannot read '${path}': ${limit}`, error);
  const { code } = error as NodeJS.ErrnoException;
  return new BackupDamage(path, code === "ENOENT" ? "is missing" : `cannot be read (${code})`);
}
