import { asDamage, BackupDamage, type BackupDirectory, orDamage } from "../format/backup-directory.ts";
import { COPY_RECORDS, type Generation } from "../format/series.ts";
import type { BackupWriter } from "./backup-writer.ts";

/** Most files of a continuous backup are smaller than the disk block they occupy. */
export const BLOCK_BYTES = 4096;

/** A generation, its size on disk, and the end time of its full backup. */
export type SizedGeneration = Generation & { readonly bytes: number; readonly sinceMs: number };

/** Deletes generations before their retention ends, oldest first. */
export class OldGenerations {
  readonly #writer: BackupWriter;
  /** Generations whose full backup failed verification, cached to avoid rereading them. */
  readonly #damaged = new Set<string>();

  constructor(writer: BackupWriter) {
    this.#writer = writer;
  }

  /** Oldest first. Corruption must not block new backups, so reporting it is left to `kvadm backup verify`. */
  list(): readonly SizedGeneration[] {
    const directory = this.#writer.read();
    return directory.generations
      .filter(({ files }) => files.size > 0)
      .map((generation) => {
        const [first, last] = [Math.min(COPY_RECORDS, generation.count), generation.count].map((count) => {
          const record = orDamage(() => directory.record(generation.name, count - 1));
          return record instanceof BackupDamage ? undefined : record;
        });
        const bytes =
          (last?.folder_bytes ?? this.#writer.bytesOf(generation)) + generation.files.size * BLOCK_BYTES;
        return { ...generation, bytes, sinceMs: first?.until_ms ?? generation.begunMs };
      });
  }

  /** Tries to free this many bytes and files, and returns the removed generations' names. Keeps the newest intact full backup. */
  async free(bytes: number, files: number, signal: AbortSignal): Promise<readonly string[]> {
    const generations = this.list();
    const directory = this.#writer.read();
    let spare = generations.length - 1;
    for (const generation of generations.slice(1).reverse()) {
      if (await this.#hasWholeCopy(directory, generation, signal)) break;
      spare--;
    }
    const old: Generation[] = [];
    const lack = { bytes, files };
    for (const generation of generations.slice(0, spare)) {
      if (lack.bytes <= 0 && lack.files <= 0) break;
      old.push(generation);
      lack.bytes -= generation.bytes;
      lack.files -= generation.files.size;
    }
    await this.#writer.thin(old, {});
    return old.map(({ name }) => name);
  }

  async #hasWholeCopy(
    directory: BackupDirectory,
    { name, count }: Generation,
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
