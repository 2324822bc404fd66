import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { ProgramError } from "../../../core/base/program-error.ts";
import { dataDirectoryProblem } from "../../../node/storage/directory/data-directory-problem.ts";
import { local } from "../../../system/files/whole-file.ts";
import { WriteBuffer } from "../../../system/files/write-buffer.ts";
import type { BackupDisk } from "../disk.ts";
import { BackupDirectory, dataName, recordName, refuseUrl } from "../format/backup-directory.ts";
import { BACKUP_FORMAT, type BackupRecord, encodeRecord } from "../format/backup-record.ts";
import { type ByteOutput, encrypting } from "../format/encryption.ts";
import { newestOf } from "../format/histories.ts";
import type { Generation } from "../format/series.ts";
import { committedBy } from "../format/upload-markers.ts";

const UNFINISHED_GENERATION = /^\d{6,}-\d{8}T\d{6}Z\.part$/;
const UNFINISHED_FILE = /^\d{8}\..*\.part$/;
const UPLOAD_LOCK = ".upload-lock";

/** File metadata that is known before writing. */
export type NewFile = Pick<BackupRecord, "folder" | "index" | "recipients"> & {
  /** The total size of the generation's earlier files. */
  readonly bytesBefore: number;
};

/** Writes the content of a file, and returns the rest of its record. */
export type Fill = (
  write: ByteOutput["write"],
) => Promise<Omit<BackupRecord, keyof NewFile | "format" | "bytes" | "sha256" | "folder_bytes">>;

/** The only writer of a backup directory. Incomplete files have the suffix `.part`. */
export class BackupWriter {
  readonly path: string;
  readonly #disk: BackupDisk;
  #lock: { release(): void } | undefined;
  /** The job's cluster in hex, once it is known. */
  clusterId: string | undefined;
  /** The last generation written. It keeps the job on its series if others are copied here. */
  #written: string | undefined;

  private constructor(path: string, disk: BackupDisk) {
    this.path = path;
    this.#disk = disk;
    this.#lock = locked(path, disk);
  }

  /** Creates and locks the directory. Its parent must exist. */
  static async open(path: string, disk: BackupDisk): Promise<BackupWriter> {
    refuseUrl(path);
    await local(path, async () => {
      if (!disk.exists(path)) disk.makeDirectory(path);
      // An earlier run may have been killed right after creating the directory.
      if (disk.list(path).length === 0) disk.sync(dirname(path));
    });
    return new BackupWriter(path, disk);
  }

  /** Checks a generation's file count against its last record, which is much cheaper than reading the files. */
  hasAllFiles({ folder: generation, index }: BackupRecord): boolean {
    const path = join(this.path, generation);
    return this.#disk.exists(path) && this.#disk.list(path).length === 2 * (index + 1);
  }

  /** Queries the disk for every file, so it is slow for a large generation. */
  bytesOf({ name, files }: Generation): number {
    return [...files].reduce((sum, file) => sum + this.#disk.size(join(this.path, name, file)), 0);
  }

  /** The series that this job continues and prunes. Empty if there is none, or if that depends on a cluster that is not yet known. */
  read(): BackupDirectory {
    const all = this.readAll();
    if (this.clusterId === undefined) return all.series.length > 1 ? all.only(undefined) : all;
    const own = all.series.filter(({ first }) => first === undefined || first.cluster_id === this.clusterId);
    return all.only(own.find(({ newest }) => newest.name === this.#written) ?? newestOf(own).at(-1));
  }

  /** The current contents of the directory, including the generations of other jobs. */
  readAll(): BackupDirectory {
    return new BackupDirectory(this.path, this.#disk);
  }

  /** Removes the incomplete files of a killed run, and syncs the complete ones. */
  async removeUnfinished(): Promise<void> {
    const { name = "", count = 0, files = [] } = this.read().generations.at(-1) ?? {};
    for (const generation of this.#disk.list(this.path))
      if (UNFINISHED_GENERATION.test(generation)) await this.#remove(generation);
    // Delete an unfinished record's file first, because a file without a record would look like corruption.
    const left = [...files].filter((file) => Number.parseInt(file, 10) >= count && file.includes(".changes"));
    for (const file of [...left, ...[...files].filter((one) => UNFINISHED_FILE.test(one))])
      await this.#remove(join(name, file));
    await this.#sync("");
  }

  /** Adds a generation with a full backup. It is renamed into place once complete. */
  async addGeneration(file: NewFile, fill: Fill): Promise<BackupRecord> {
    const unfinished = `${file.folder}.part`;
    await this.#change(unfinished, (path) => this.#disk.makeDirectory(path));
    try {
      const record = await this.#addPair(unfinished, file, fill);
      await this.#rename(unfinished, file.folder);
      this.#written = file.folder;
      return record;
    } finally {
      await this.#remove(unfinished);
    }
  }

  addChanges(file: NewFile, fill: Fill): Promise<BackupRecord> {
    this.#written = file.folder;
    return this.#addPair(file.folder, file, fill);
  }

  /** Removes the records and files not covered by `kept`. An interruption leaves each generation consistent. */
  async thin(generations: readonly Generation[], kept: Readonly<Record<string, number>>): Promise<void> {
    for (const { name, files } of generations) {
      const count = kept[name];
      if (count === undefined) {
        await this.#rename(name, `${name}.part`);
        await this.#remove(`${name}.part`);
        continue;
      }
      // A downloaded generation has commits, which would make the removed files look lost.
      for (const file of files) if (committedBy(file) > count) await this.#remove(join(name, file));
      // Remove the newest first, and each record before its file, so that a crash leaves no gap.
      const thinned = [...files].filter(
        (file) => /^\d{8}\./.test(file) && Number.parseInt(file, 10) >= count,
      );
      for (const file of thinned.sort().reverse()) await this.#remove(join(name, file));
      if (thinned.length > 0) await this.#sync(name);
    }
  }

  /** Unlocks the directory. */
  close(): void {
    this.#lock?.release();
    this.#lock = undefined;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Locks a closed directory again for the duration of `work`. */
  async whileLocked<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#lock = locked(this.path, this.#disk);
    return work().finally(() => this.close());
  }

  /** Uploads have a lock of their own, so that a slow one keeps no other run from saving changes. */
  async lockUploads(): Promise<{ release(): void }> {
    await this.#change(UPLOAD_LOCK, (path) =>
      this.#disk.exists(path) ? undefined : this.#disk.makeDirectory(path),
    );
    return locked(
      join(this.path, UPLOAD_LOCK),
      this.#disk,
      `an earlier run is still uploading '${this.path}'; the next run uploads these changes`,
    );
  }

  /** The record is created before its file is renamed into place, so a file without a record means the record was lost. */
  async #addPair(generation: string, { bytesBefore, ...file }: NewFile, fill: Fill): Promise<BackupRecord> {
    const [data, json] = [join(generation, dataName(file)), join(generation, recordName(file.index))];
    try {
      const filled = await this.#fill(`${data}.part`, file.recipients, fill);
      // Releases without a side log support only format 1.
      const format = filled.side === undefined ? 1 : BACKUP_FORMAT;
      const record = { format, ...file, ...filled, folder_bytes: bytesBefore + filled.bytes };
      await this.#change(`${json}.part`, (path) => this.#disk.overwrite(path, [encodeRecord(record)]));
      for (const name of [data, json]) await this.#sync(`${name}.part`);
      for (const name of [data, json]) await this.#rename(`${name}.part`, name);
      return record;
    } catch (error) {
      if (!this.#disk.exists(join(this.path, json)))
        for (const name of [data, `${data}.part`, `${json}.part`]) await this.#remove(name);
      throw error;
    }
  }

  async #fill(name: string, recipients: readonly string[], fill: Fill) {
    const hash = createHash("sha256");
    let bytes = 0;
    await this.#change(name, (path) => this.#disk.overwrite(path, []));
    const file = new WriteBuffer((piece) => {
      hash.update(piece);
      bytes += piece.length;
      return this.#change(name, (path) => this.#disk.append(path, piece));
    });
    const output = await encrypting(recipients, (piece) => file.write(piece));
    const facts = await fill(output.write);
    await output.end();
    await file.flush();
    return { ...facts, bytes, sha256: hash.digest("hex") };
  }

  async #rename(from: string, to: string): Promise<void> {
    await this.#change(to, (path) => this.#disk.rename(join(this.path, from), path));
    await this.#sync(dirname(to));
  }

  #sync(name: string): Promise<void> {
    return this.#change(name, (path) => this.#disk.syncInBackground(path));
  }

  #remove(name: string): Promise<void> {
    return this.#change(name, (path) => this.#disk.removeInBackground(path));
  }

  /** Calls `act` with the path of a directory entry, and wraps failures in a program error. */
  #change(name: string, act: (path: string) => void | Promise<void>): Promise<void> {
    const path = join(this.path, name);
    return local(path, async () => act(path));
  }
}

function locked(
  path: string,
  disk: BackupDisk,
  message = `another backup is running in '${path}': wait for it, or specify another directory`,
): { release(): void } {
  try {
    const lock = disk.tryLock(path);
    if (lock !== undefined) return lock;
  } catch (error) {
    throw dataDirectoryProblem(error);
  }
  throw new ProgramError(message, { reason: "unsafe", code: "in_use" });
}
