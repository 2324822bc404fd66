import type { Stats } from "node:fs";
import { type FileHandle, open, realpath, rename, rm, stat } from "node:fs/promises";
import { local } from "../../shared/files/whole-file.ts";

/** The usual mode of a new file, before the umask. */
const NEW_MODE = 0o666;

/**
 * Replaces a file's content atomically. The file keeps its mode and owner, and a symbolic link stays a link.
 * Rejects with a program error.
 */
export async function replaceFile(path: string, content: Uint8Array): Promise<void> {
  await local(path, async () => {
    const target = await realpath(path).catch(() => path);
    const present = await stat(target).catch(() => undefined);
    const part = `${target}.${process.pid}.part`;
    // In a container, an earlier process may have had the same pid.
    await rm(part, { force: true });
    try {
      const file = await open(part, "wx", present === undefined ? NEW_MODE : 0o600);
      try {
        await file.writeFile(content);
        if (present !== undefined) await keepAccess(file, present);
        await file.sync();
      } finally {
        await file.close();
      }
      await rename(part, target);
    } finally {
      await rm(part, { force: true });
    }
  });
}

async function keepAccess(file: FileHandle, { mode, uid, gid }: Stats): Promise<void> {
  const made = await file.stat();
  if (made.uid !== uid || made.gid !== gid) await file.chown(uid, gid);
  // Set the mode last, because chown clears some bits.
  await file.chmod(mode & 0o7777);
}
