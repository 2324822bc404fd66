import type { Stats } from "node:fs";
import { type FileHandle, open, realpath, rename, rm, stat } from "node:fs/promises";
import { local } from "./whole-file.ts";

/** As any program makes a file: the umask takes some of it away. */
const NEW_MODE = 0o666;

/**
 * Replaces the content of a file at once: a reader finds the old one or the new one, and never a part. The file keeps its
 * mode and owner, and a link stays a link. Rejects with a program error.
 */
export async function replaceFile(path: string, content: Uint8Array): Promise<void> {
  await local(path, async () => {
    const target = await realpath(path).catch(() => path);
    const present = await stat(target).catch(() => undefined);
    const part = `${target}.${process.pid}.part`;
    // In a container an ended process may have had the same id.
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
  // After the owner: changing that takes some bits away.
  await file.chmod(mode & 0o7777);
}
