import { readFileSync, rmSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import type { Job } from "../../../core/base/job.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import { type ReadableDisk, SYSTEM_BACKUP_DISK } from "../disk.ts";
import { BackupDamage, BackupDirectory, recordName } from "../format/backup-directory.ts";
import { decodeRecord } from "../format/backup-record.ts";
import { COPY_RECORDS, indexOf } from "../format/series.ts";
import { committedCount, isClaim } from "../format/upload-markers.ts";
import { asFailure, byGeneration, type Listing, type Remote, RemoteRefusal } from "./remote.ts";

/** Records are downloaded in batches of this size, so that progress can be shown in between. */
const BATCH_RECORDS = 2_000;

/** Calls `use` with the backup on a remote. Downloads are kept next to the file `beside`, or in the temporary directory. */
export async function withRemoteBackup<Result>(
  remote: Remote,
  job: Job,
  use: (directory: BackupDirectory) => Promise<Result>,
  beside?: string,
): Promise<Result> {
  job.onProgress(undefined, `listing ${remote.name}`);
  const generations = byGeneration(await remote.list(undefined, job.signal));
  return withRemoteDisk(
    { remote, generations, job, mayBlock: true },
    (disk) => {
      const directory = BackupDirectory.existing(remote.name, disk);
      const [cause] = directory.unreadable.values();
      if (cause !== undefined)
        job.onNote(`cannot read ${[...directory.unreadable.keys()].join(", ")}: ${cause.message}`);
      return use(directory);
    },
    beside,
  );
}

interface Listed {
  readonly remote: Remote;
  readonly generations: ReadonlyMap<string, Listing>;
  readonly job: Job;
  /** Without this, only the records at both ends of each generation can be read. A backup job must never block on its remote. */
  readonly mayBlock?: boolean;
}

/** Like `withRemoteBackup`, for generations that the caller has listed. */
export function withRemoteDisk<Result>(
  listed: Listed,
  use: (disk: ReadableDisk) => Promise<Result>,
  beside?: string,
): Promise<Result> {
  return withScratch(beside, async (cache) => {
    await using disk = new RemoteDisk(listed, cache);
    await disk.open();
    return await use(disk);
  });
}

/**
 * A remote as a read-only disk. A file is downloaded when it is first read, together with those that are likely to be read
 * next. The cache holds the data files of one generation at a time. A failed download affects only the readers of the files
 * that did not arrive.
 */
class RemoteDisk implements ReadableDisk {
  readonly unreadable = new Map<string, Error>();
  /** What reading each of these files throws. */
  readonly #failures = new Map<string, Error>();
  readonly #generations: ReadonlyMap<string, Listing>;
  readonly #remote: Remote;
  readonly #cache: string;
  readonly #mayBlock: boolean;
  readonly #job: Job;
  readonly #closing = new AbortController();
  readonly #records = new Set<string>();
  readonly #downloads = new Map<string, Promise<void>>();
  /** The download that the reader is waiting for. Only its progress is shown. */
  #awaited: Promise<void> | undefined;

  constructor({ remote, generations, job, mayBlock = false }: Listed, cache: string) {
    this.#generations = generations;
    this.#remote = remote;
    this.#cache = cache;
    this.#mayBlock = mayBlock;
    this.#job = { ...job, signal: AbortSignal.any([job.signal, this.#closing.signal]) };
  }

  /** Downloads the records that tell where each generation begins and ends. Rejects if no generation is readable. */
  async open(): Promise<void> {
    for (const [generation, listing] of this.#generations) {
      const files = [...listing.keys()];
      const count = files.some(isClaim) ? committedCount(files) : files.filter(isRecord).length;
      for (const file of this.#filesOf(generation, (index) => index < COPY_RECORDS || index >= count - 1))
        if (isRecord(file)) this.#records.add(file);
    }
    const failure = await this.#fetch([...this.#records]);
    for (const file of this.#records) {
      const cause = this.#hasArrived(file) ? this.#formatError(file) : failure;
      if (cause === undefined) continue;
      this.unreadable.set(dirname(file), cause);
      this.#failures.set(file, this.#damage(file, cause));
    }
    const [cause] = this.unreadable.values();
    if (cause !== undefined && this.list(this.#remote.name).length === 0) throw cause;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled(new Set(this.#downloads.values()));
  }

  list(path: string): string[] {
    if (path !== this.#remote.name) return [...(this.#generations.get(basename(path))?.keys() ?? [])];
    // Without its first record, a generation would be assigned to a series by its number alone.
    return [...this.#generations.keys()].filter((name) => !this.#failures.has(`${name}/${recordName(0)}`));
  }

  exists(path: string): boolean {
    return this.#generations.get(basename(dirname(path)))?.has(basename(path)) === true;
  }

  size(path: string): number {
    return this.#generations.get(basename(dirname(path)))?.get(basename(path)) ?? 0;
  }

  read(path: string): Uint8Array {
    const file = relative(this.#remote.name, path);
    if (this.#mayBlock && this.exists(file) && !this.#records.has(file)) {
      const [generation, at] = [dirname(file), indexOf(basename(file))];
      const from = at - (at % BATCH_RECORDS);
      const batch = this.#filesOf(
        generation,
        (index) => index >= from && index < from + BATCH_RECORDS,
      ).filter((one) => isRecord(one) && !this.#records.has(one));
      this.#job.onProgress(undefined, `${generation}: downloading records ${from} to ${from + batch.length}`);
      this.#noteFailure(batch, this.#fetchSync(batch));
      for (const one of batch) this.#records.add(one);
    }
    return SYSTEM_BACKUP_DISK.read(this.#cached(file));
  }

  async *pieces(path: string): AsyncGenerator<Uint8Array> {
    const file = relative(this.#remote.name, path);
    if (this.exists(file) && !this.#downloads.has(file)) {
      const [generation, from] = [dirname(file), indexOf(basename(file))];
      this.#evictAllBut(generation);
      const following = this.#filesOf(
        generation,
        (index) => index >= from && (from >= COPY_RECORDS || index < COPY_RECORDS),
      );
      this.#download(following.filter((one) => !isRecord(one)));
    }
    this.#awaited = this.#downloads.get(file);
    await this.#awaited;
    yield* SYSTEM_BACKUP_DISK.pieces(this.#cached(file));
  }

  async prefetch(paths: readonly string[]): Promise<void> {
    this.#download(paths.map((path) => relative(this.#remote.name, path)));
    // The download must get its list of files before a synchronous read blocks the event loop.
    await pause(1);
  }

  #download(wanted: readonly string[]): void {
    const files = wanted.filter((file) => !this.#downloads.has(file));
    const total = files.reduce((sum, file) => sum + this.size(file), 0);
    const download: Promise<void> = this.#fetch(files, (bytes) => {
      if (download === this.#awaited)
        this.#job.onProgress(bytes / total, `${formatBytes(bytes)} of ${formatBytes(total)} downloaded`);
    }).then((failure) => this.#noteFailure(files, failure));
    // A failure is reported when one of the files is read.
    download.catch(() => undefined);
    for (const file of files) this.#downloads.set(file, download);
  }

  /** Retries the missing files once, and then for as long as more arrive. Resolves to the last failure. */
  async #fetch(
    files: readonly string[],
    onBytes?: (bytes: number) => void,
    isRetry = false,
  ): Promise<Error | undefined> {
    try {
      await this.#remote.download(files, this.#cache, this.#job.signal, onBytes);
      return undefined;
    } catch (error) {
      const [failure, missing] = [asFailure(error), this.#missing(files)];
      return isRetry && missing.length === files.length ? failure : this.#fetch(missing, onBytes, true);
    }
  }

  #fetchSync(files: readonly string[], isRetry = false): Error | undefined {
    try {
      this.#remote.downloadSync(files, this.#cache);
      return undefined;
    } catch (error) {
      const [failure, missing] = [asFailure(error), this.#missing(files)];
      return isRetry && missing.length === files.length ? failure : this.#fetchSync(missing, true);
    }
  }

  /** Readers work around a refused file as they do around a damaged one. An outage says nothing about the file. */
  #noteFailure(files: readonly string[], failure: Error | undefined): void {
    if (failure === undefined) return;
    for (const file of this.#missing(files))
      this.#failures.set(file, failure instanceof RemoteRefusal ? this.#damage(file, failure) : failure);
  }

  #damage(file: string, { message }: Error): BackupDamage {
    return new BackupDamage(join(this.#remote.name, file), `is unreadable (${message})`);
  }

  /** A later version of kvd may share the remote. */
  #formatError(file: string): Error | undefined {
    try {
      decodeRecord(readFileSync(this.#cached(file), "utf8"), join(this.#remote.name, file));
      return undefined;
    } catch (error) {
      return asFailure(error);
    }
  }

  #cached(file: string): string {
    const failure = this.#failures.get(file);
    if (failure !== undefined) throw failure;
    return join(this.#cache, file);
  }

  #missing(files: readonly string[]): readonly string[] {
    return files.filter((file) => !this.#hasArrived(file));
  }

  #hasArrived(file: string): boolean {
    return (statSync(join(this.#cache, file), { throwIfNoEntry: false })?.size ?? -1) >= this.size(file);
  }

  #evictAllBut(generation: string): void {
    for (const file of this.#downloads.keys()) {
      if (dirname(file) === generation) continue;
      rmSync(join(this.#cache, file), { force: true });
      this.#downloads.delete(file);
    }
  }

  #filesOf(generation: string, isWanted: (index: number) => boolean): readonly string[] {
    return this.list(generation)
      .filter((file) => indexOf(file) >= 0 && isWanted(indexOf(file)))
      .map((file) => `${generation}/${file}`);
  }
}

function isRecord(file: string): boolean {
  return file.endsWith(".json");
}
