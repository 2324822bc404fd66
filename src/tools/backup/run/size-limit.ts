import { asDamage } from "../format/backup-directory.ts";
import type { BackupWriter } from "./backup-writer.ts";

/** Most files of a backup that follows are smaller than the block that they take. */
const BLOCK_BYTES = 4096;

/** Removes the oldest folders until the rest has at most `bytesMax`. The newest always stays, so `bytes` may be more. */
export async function shrinkTo(
  writer: BackupWriter,
  bytesMax: number,
): Promise<{ readonly removed: readonly string[]; readonly bytes: number }> {
  const directory = writer.read();
  const folders = directory.folders.filter(({ files }) => files.size > 0);
  const sizes = folders.map(({ name, count, files }) => {
    try {
      return directory.record(name, count - 1).folder_bytes + files.size * BLOCK_BYTES;
    } catch (error) {
      // kvadm backup verify reports the damage. It must not stop the saving of new changes.
      asDamage(error);
      return files.size * BLOCK_BYTES;
    }
  });
  let bytes = sizes.reduce((sum, size) => sum + size, 0);
  let count = 0;
  for (; bytes > bytesMax && count < folders.length - 1; count++) bytes -= sizes[count] ?? 0;
  const old = folders.slice(0, count);
  await writer.thin(old, {});
  return { removed: old.map(({ name }) => name), bytes };
}
