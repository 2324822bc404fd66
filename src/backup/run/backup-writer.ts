import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { EXIT_CODES } from "../../base/exit-codes.ts";
import { ProgramError } from "../../base/program-error.ts";
import { local, WholeFile } from "../../files/whole-file.ts";
import { dataDirectoryProblem } from "../../storage/directory/data-directory-problem.ts";
import { KernelLock } from "../../storage/directory/kernel-lock.ts";
import { type BackupDirectory, dataName, type Folder, recordName } from "../format/backup-directory.ts";
import { type BackupRecord, encodeRecord } from "../format/backup-record.ts";
import { type ByteOutput, encrypting } from "../format/encryption.ts";

const UNFINISHED_FOLDER = /^\d{6,}-\d{8}T\d{6}Z\.part$/;
const UNFINISHED_FILE = /^\d{8}\..*\.part$/;

/** What is known of a file before it is written. */
export type FilePlace = Pick<BackupRecord, "folder" | "index" | "recipients"> & {
  /** The bytes of the folder's earlier files. */
  readonly bytesBefore: number;
};

/** Writes the content of a file, and returns the rest of its record. */
export type Fill = (
  write: ByteOutput["write"],
) => Promise<Omit<BackupRecord, keyof FilePlace | "bytes" | "sha256" | "folder_bytes">>;

/** The one process that may change a backup's directory. What is unfinished has a name that ends in `.part`. */
export class BackupWriter {
  readonly path: string;
  readonly #lock: KernelLock;

  private constructor(path: string, lock: KernelLock) {
    this.path = path;
    this.#lock = lock;
  }

  /** Makes the directory if its parent exists, and locks it. */
  static async open(path: string): Promise<BackupWriter> {
    if (!existsSync(path)) {
      await local(path, () => mkdir(path, { mode: 0o700 }));
      await syncDirectory(dirname(path));
    }
    let lock: KernelLock | undefined;
    try {
      lock = KernelLock.take(path);
    } catch (error) {
      throw dataDirectoryProblem(error);
    }
    if (lock !== undefined) return new BackupWriter(path, lock);
    const message = `another backup is running in '${path}': wait for it, or name another directory`;
    throw new ProgramError(message, { exitCode: EXIT_CODES.unsafe, code: "in_use" });
  }

  /** Removes what a killed run has left. */
  async removeUnfinished({ folders }: BackupDirectory): Promise<void> {
    for (const name of await readdir(this.path)) if (UNFINISHED_FOLDER.test(name)) await this.#remove(name);
    const { name = "", count = 0, files = [] } = folders.at(-1) ?? {};
    // The file of an unfinished record goes first, because without that record it would look like damage.
    const left = [...files].filter((file) => Number.parseInt(file, 10) >= count && file.includes(".changes"));
    for (const file of [...left, ...[...files].filter((one) => UNFINISHED_FILE.test(one))])
      await this.#remove(join(name, file));
  }

  /** Adds a folder with a full copy. It gets its name when it is complete. */
  async addFolder(place: FilePlace, fill: Fill): Promise<BackupRecord> {
    const unfinished = `${place.folder}.part`;
    const path = join(this.path, unfinished);
    await local(path, () => mkdir(path, { mode: 0o700 }));
    try {
      const record = await writePair(path, place, fill);
      await local(path, () => rename(path, join(this.path, place.folder)));
      await syncDirectory(this.path);
      return record;
    } finally {
      await this.#remove(unfinished);
    }
  }

  addChanges(place: FilePlace, fill: Fill): Promise<BackupRecord> {
    return writePair(join(this.path, place.folder), place, fill);
  }

  /** Removes the records and files of the folders that `kept` does not count. An interruption leaves each folder whole. */
  async thin(folders: readonly Folder[], kept: Readonly<Record<string, number>>): Promise<void> {
    for (const { name, files } of folders) {
      const count = kept[name];
      if (count === undefined) {
        await local(this.path, () => rename(join(this.path, name), join(this.path, `${name}.part`)));
        await this.#remove(`${name}.part`);
        continue;
      }
      // Backwards, and each record before its file.
      const thinned = [...files].filter(
        (file) => /^\d{8}\./.test(file) && Number.parseInt(file, 10) >= count,
      );
      for (const file of thinned.sort().reverse()) await this.#remove(join(name, file));
    }
  }

  close(): void {
    this.#lock.release();
  }

  #remove(name: string): Promise<void> {
    return local(this.path, () => rm(join(this.path, name), { recursive: true, force: true }));
  }
}

/** The record is begun before its file gets its name. So a file with no record at all proves that the record was lost. */
async function writePair(
  folderPath: string,
  { bytesBefore, ...place }: FilePlace,
  fill: Fill,
): Promise<BackupRecord> {
  const dataPath = join(folderPath, dataName(place));
  const recordPath = join(folderPath, recordName(place.index));
  const data = await WholeFile.create(dataPath, false);
  let recordFile: WholeFile | undefined;
  try {
    const hash = createHash("sha256");
    let bytes = 0;
    const output = await encrypting(place.recipients, (piece) => {
      hash.update(piece);
      bytes += piece.length;
      return data.write(piece);
    });
    const facts = await fill(output.write);
    await output.end();
    const record = {
      ...place,
      ...facts,
      bytes,
      sha256: hash.digest("hex"),
      folder_bytes: bytesBefore + bytes,
    };
    recordFile = await WholeFile.create(recordPath, false);
    await recordFile.write(encodeRecord(record));
    await data.finish();
    await recordFile.finish();
    return record;
  } catch (error) {
    if (!existsSync(recordPath)) await rm(dataPath, { force: true });
    throw error;
  } finally {
    await data.abandon();
    await recordFile?.abandon();
  }
}

function syncDirectory(path: string): Promise<void> {
  return local(path, async () => {
    const directory = await open(path, "r");
    await directory.sync().finally(() => directory.close());
  });
}
