import { createHash } from "node:crypto";
import { join } from "node:path";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import { localError, ProgramError, usageError } from "../../../core/base/program-error.ts";
import { collectSpentBuffers } from "../../../system/io/spent-buffers.ts";
import { type ReadableDisk, SYSTEM_BACKUP_DISK } from "../disk.ts";
import { type BackupRecord, continues, decodeRecord } from "./backup-record.ts";
import { oldestFirst } from "./histories.ts";
import {
  COPY_RECORDS,
  type Generation,
  generationOf,
  indexOf,
  isGenerationName,
  type Series,
  seriesOf,
  splitAtRewinds,
} from "./series.ts";
import { committedCount, isClaim } from "./upload-markers.ts";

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
  readonly #disk: ReadableDisk;
  /** One for each job whose generations are here. The newest is last. */
  readonly series: readonly Series[];
  /** Those of all series, in the same order. */
  readonly generations: readonly Generation[];
  readonly removed: readonly string[];

  constructor(path: string, disk: ReadableDisk = SYSTEM_BACKUP_DISK, series?: readonly Series[]) {
    this.path = path;
    this.#disk = disk;
    this.series = series ?? oldestFirst(seriesOf(this.#readGenerations()));
    this.generations = this.series.flatMap(({ generations }) => generations);
    this.removed = this.series.flatMap(({ removed }) => removed);
  }

  /** The directory as a restore sees it. Throws if it has no backup. */
  static existing(path: string, disk?: ReadableDisk): BackupDirectory {
    refuseUrl(path);
    const directory = new BackupDirectory(path, disk);
    if (directory.generations.length > 0) return directory.byHistory();
    const message = `'${path}' has no backup: specify what was passed to kvadm backup run as --to or --remote`;
    throw new ProgramError(message, { reason: "unhealthy", code: "not_a_backup" });
  }

  get isRemote(): boolean {
    return this.#disk.unreadable !== undefined;
  }

  /** Causes by generation. A generation whose first record is unreadable belongs to no series. */
  get unreadable(): ReadonlyMap<string, Error> {
    return this.#disk.unreadable ?? new Map();
  }

  /** A view without the other series. */
  only(series: Series | undefined): BackupDirectory {
    return new BackupDirectory(this.path, this.#disk, series === undefined ? [] : [series]);
  }

  /** A view in which each series has one history. A job needs its whole series instead, to prune it. */
  byHistory(): BackupDirectory {
    return new BackupDirectory(this.path, this.#disk, oldestFirst(this.series.flatMap(splitAtRewinds)));
  }

  /** Repeats a read that finds damage with a new listing, for as long as a running backup prunes files of the last one. */
  async despitePruning<Found extends { readonly damages: readonly BackupDamage[] }>(
    read: (directory: BackupDirectory) => Promise<Found>,
  ): Promise<Found & { readonly directory: BackupDirectory }> {
    const found = await read(this).catch(asDamage);
    const isDamaged = found instanceof BackupDamage || found.damages.length > 0;
    const current = isDamaged ? this.#afterPruning() : undefined;
    if (current !== undefined) return current.despitePruning(read);
    if (found instanceof BackupDamage) throw found;
    return { ...found, directory: this };
  }

  /** The current listing, if files of this one were pruned. A remote is listed only once. */
  #afterPruning(): BackupDirectory | undefined {
    if (this.isRemote) return undefined;
    const current = BackupDirectory.existing(this.path, this.#disk);
    const counts = new Map(current.generations.map(({ name, count }) => [name, count]));
    return this.generations.some(({ name, count }) => (counts.get(name) ?? 0) < count) ? current : undefined;
  }

  /** Throws BackupDamage. */
  record(generation: string, index: number): BackupRecord {
    const path = join(this.path, generation, recordName(index));
    let text: string;
    try {
      text = new TextDecoder().decode(this.#disk.read(path));
    } catch (error) {
      throw unreadable(path, error);
    }
    const record = decodeRecord(text, path);
    if (record?.folder === generation && record.index === index) return record;
    throw new BackupDamage(path, "is damaged");
  }

  /** The last readable record. Later ones are reported to `onDamage`. */
  newestRecord(onDamage: (damage: BackupDamage) => void): BackupRecord | undefined {
    for (const { name, count } of this.generations.toReversed()) {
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
      for await (const piece of this.#disk.pieces(path)) {
        collectSpentBuffers();
        yield piece;
      }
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

  /** Throws BackupDamage if a record's file is missing or has the wrong size. */
  checkSize(record: BackupRecord): void {
    const path = this.pathOf(record);
    if (!this.#disk.exists(path)) throw new BackupDamage(path, "is missing");
    if (this.#disk.size(path) !== record.bytes) throw new BackupDamage(path, "is damaged");
  }

  /** Starts to download the files of these records, if they are on a remote. */
  async prefetch(records: readonly BackupRecord[]): Promise<void> {
    await this.#disk.prefetch?.(records.map((record) => this.pathOf(record)));
  }

  /** A generation's records in order. Throws BackupDamage at the first one that is out of sequence, or whose file has the wrong size. */
  *records({ name, count }: Generation): Generator<BackupRecord> {
    let before: BackupRecord | undefined;
    for (let index = 0; index < count; index++) {
      const record = this.record(name, index);
      this.checkSize(record);
      if (before !== undefined && !continues(before, record)) throw this.brokenChain(record);
      yield record;
      before = record;
    }
  }

  brokenChain(record: BackupRecord): BackupDamage {
    return new BackupDamage(this.pathOf(record), "does not continue the file before it");
  }

  #readGenerations(): readonly Generation[] {
    const names = listed(this.#disk, this.path).filter(isGenerationName);
    return names.flatMap((name) => {
      const found = this.#filesOf(name);
      if (found === undefined) return [];
      const count = found.some(isClaim) ? this.#uploadedCount(name, found) : undefined;
      if (count !== undefined && count < COPY_RECORDS) return [];
      const files = count === undefined ? found : found.filter((file) => indexOf(file) < count);
      return generationOf(name, files, (index) => {
        const record = orDamage(() => this.record(name, index));
        return record instanceof BackupDamage ? undefined : record;
      });
    });
  }

  /** Undefined if the generation was pruned since the directory was listed. */
  #filesOf(generation: string): readonly string[] | undefined {
    try {
      return listed(this.#disk, join(this.path, generation));
    } catch (error) {
      if (listed(this.#disk, this.path).includes(generation)) throw error;
      return undefined;
    }
  }

  /** After the last commit, an incomplete file belongs to an upload in progress, and is not damage. */
  #uploadedCount(name: string, files: readonly string[]): number {
    let count = committedCount(files);
    while (orDamage(() => this.checkSize(this.record(name, count))) === undefined) count++;
    return count;
  }
}

/** Throws a usage error for an address such as `s3://bucket`. */
export function refuseUrl(path: string): void {
  if (!/^[a-z][\w+.-]+:\/\//i.test(path)) return;
  const withoutCredentials = path.replace(/(?<=:\/\/).*@|\?.*/g, "");
  throw usageError(
    `'${withoutCredentials}' is a URL, but a path is expected; kvadm backup reaches object storage through an rclone remote, NAME:PATH (see kvadm backup run --help)`,
  );
}

export function generationName(number: number, begunMs: number): string {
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

function listed(disk: ReadableDisk, path: string): readonly string[] {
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
  // A failed download says nothing about the file.
  if (error instanceof ProgramError) return error;
  const limit = machineLimitOf(error);
  if (limit !== undefined) return localError("file", `cannot read '${path}': ${limit}`, error);
  const { code } = error as NodeJS.ErrnoException;
  return new BackupDamage(path, code === "ENOENT" ? "is missing" : `cannot be read (${code})`);
}
