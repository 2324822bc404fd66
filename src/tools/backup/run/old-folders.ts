import { asDamage, BackupDamage, type BackupDirectory, orDamage } from "../format/backup-directory.ts";
import { COPY_RECORDS, type Folder } from "../format/series.ts";
import type { BackupWriter } from "./backup-writer.ts";

/** Most files of a continuous backup are smaller than the disk block they occupy. */
export const BLOCK_BYTES = 4096;

/** A generation, its size on disk, and the end time of its full backup. */
export type SizedFolder = Folder & { readonly bytes: number; readonly sinceMs: number };

/** Deletes generations before their retention ends, oldest first. */
export class OldFolders {
  readonly #writer: BackupWriter;
  /** Generations whose full backup failed verification, cached to avoid rereading them. */
  readonly #damaged = new Set<string>();

  constructor(writer: BackupWriter) {
    this.#writer = writer;
  }

  /** Oldest first. Corruption must not block new backups, so reporting it is left to `kvadm backup verify`. */
  list(): readonly SizedFolder[] {
    const directory = this.#writer.read();
    return directory.folders
      .filter(({ files }) => files.size > 0)
      .map((folder) => {
        const [first, last] = [Math.min(COPY_RECORDS, folder.count), folder.count].map((count) => {
          const record = orDamage(() => directory.record(folder.name, count - 1));
          return record instanceof BackupDamage ? undefined : record;
        });
        const bytes = (last?.folder_bytes ?? this.#writer.bytesOf(folder)) + folder.files.size * BLOCK_BYTES;
        return { ...folder, bytes, sinceMs: first?.until_ms ?? folder.begunMs };
      });
  }

  /** Tries to free this many bytes and files, and returns the removed generations' names. Keeps the newest intact full backup. */
  async free(bytes: number, files: number, signal: AbortSignal): Promise<readonly string[]> {
    const folders = this.list();
    const directory = this.#writer.read();
    let spare = folders.length - 1;
    for (const folder of folders.slice(1).reverse()) {
      if (await this.#hasWholeCopy(directory, folder, signal)) break;
      spare--;
    }
    const old: Folder[] = [];
    const lack = { bytes, files };
    for (const folder of folders.slice(0, spare)) {
      if (lack.bytes <= 0 && lack.files <= 0) break;
      old.push(folder);
      lack.bytes -= folder.bytes;
      lack.files -= folder.files.size;
    }
    await this.#writer.thin(old, {});
    return old.map(({ name }) => name);
  }

  async #hasWholeCopy(
    directory: BackupDirectory,
    { name, count }: Folder,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (count < COPY_RECORDS || this.#damaged.has(name)) return false;
    try {
      for (let index = 0; index < COPY_RECORDS; index++)
        await directory.check(directory.record(name, index), signal);
      return true;
    } catch (error) {
      asDamage(error);
      this.#damaged.add(name);
      return false;
    }
  }
}
