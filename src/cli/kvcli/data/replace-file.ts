import { spawnSync } from "node:child_process";
import type { Stats } from "node:fs";
import { type FileHandle, open, readlink, realpath, rm, stat, writeFile } from "node:fs/promises";
import { dirname, isAbsolute } from "node:path";
import { localError } from "../../../core/base/program-error.ts";
import { local, renameDurably } from "../../../system/files/whole-file.ts";
import { copyAttributes } from "../../../system/io/kernel/file-attributes.ts";

/** The usual mode of a new file, before the umask. */
const NEW_MODE = 0o666;

/**
 * Replaces a file's content atomically. The file keeps its mode, owner and attributes, and a symbolic link stays a link.
 * Rejects with a program error, and leaves the file unchanged, if it cannot keep all of that.
 */
export async function replaceFile(path: string, content: Uint8Array): Promise<void> {
  const lost = await local(path, async () => {
    const present = await stat(path).catch(() => undefined);
    if (present === undefined || present.isFile()) return replace(await targetOf(path), content, present);
    // A rename would put a regular file in the place of a device or a pipe.
    await writeFile(path, content);
    return [];
  }).catch((error: Error) => {
    if ((error.cause as NodeJS.ErrnoException).code !== "EBUSY") throw error;
    const why = "it is a mount point, which cannot be replaced atomically; mount its directory instead";
    throw localError("file", `cannot write '${path}': ${why}`, error.cause);
  });
  if (lost.length > 0)
    throw localError(
      "file",
      `cannot replace '${path}', which would lose ${lost.join(" and ")}: remove that from the file, or write it in place with --now --exec`,
    );
}

/** Follows symbolic links, also to a file that does not exist yet. */
function targetOf(path: string): Promise<string> {
  return realpath(path).catch(async (error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") return path;
    const next = await readlink(path).catch(() => undefined);
    return next === undefined ? path : targetOf(isAbsolute(next) ? next : `${dirname(path)}/${next}`);
  });
}

/** If the file would lose anything, returns descriptions of that instead of replacing it. */
async function replace(target: string, content: Uint8Array, present?: Stats): Promise<readonly string[]> {
  const part = `${target}.${process.pid}.part`;
  if ((present?.nlink ?? 1) > 1) return ["its hard links"];
  // In a container, an earlier process may have had the same pid.
  await rm(part, { force: true });
  try {
    const file = await open(part, "wx", present === undefined ? NEW_MODE : 0o600);
    try {
      await file.writeFile(content);
      if (present !== undefined) {
        await keepOwner(file, present);
        const lost =
          copyAttributes(target, part) ?? (isMarked(target) ? ["its ACL or extended attributes"] : []);
        if (lost.length > 0) return lost;
        // The mode comes last: chown clears some bits, and without the ACL it would let the group in.
        await file.chmod(present.mode & 0o7777);
      }
      await file.sync();
    } finally {
      await file.close();
    }
    await renameDurably(part, target);
    return [];
  } finally {
    await rm(part, { force: true });
  }
}

/** `ls` marks a file that has an ACL with a plus after its mode. On macOS, extended attributes replace that with `@`. */
function isMarked(path: string): boolean {
  return /^\S{10}[+@]/.test(spawnSync("ls", ["-ld", "--", path], { encoding: "utf8" }).stdout ?? "");
}

async function keepOwner(file: FileHandle, { uid, gid }: Stats): Promise<void> {
  const made = await file.stat();
  if (made.uid !== uid || made.gid !== gid) await file.chown(uid, gid);
}
