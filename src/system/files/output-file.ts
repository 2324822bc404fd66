// A rename replaces whatever has the name. To replace only the content, the rename has to aim at the file behind a link, and
// the new file has to admit the readers of the old one.

import { readlinkSync, type Stats, statSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { localError } from "../../core/base/program-error.ts";
import { copyAttributes } from "../io/kernel/file-attributes.ts";
import { DESCRIPTORS } from "./descriptors.ts";
import { statsOf } from "./owner.ts";

/** Linux's limit for one path. */
const LINKS_MAX = 40;
const STICKY = 0o1000;

export interface OutputFile {
  /** The path as given, unless that is a symbolic link. */
  readonly path: string;
  /** The regular file that is there. */
  readonly present: Stats | undefined;
}

/** Finds the file that a write to `given` replaces. Throws a ProgramError if it must not be replaced. */
export function outputFile(given: string): OutputFile {
  const path = statsOf(given)?.isSymbolicLink() ? targetOf(given) : given;
  const present = statsOf(path);
  if (present === undefined) return { path, present };
  if (!present.isFile()) throw notRegular(given);
  const directory = statSync(dirname(path));
  // Its owner would get the new content.
  if (isForeign(present) && present.uid !== directory.uid && (directory.mode & 0o002) !== 0)
    throw localError(
      "file",
      `'${path}' belongs to another user, in a directory where anybody can create it: remove it, or specify another file`,
    );
  return { path, present };
}

/** Gives a new file the owner and group of the old one, and its mode and ACL unless that was open to all users. */
export async function keepAccess(
  file: FileHandle,
  { path, present }: OutputFile,
  mode: number,
): Promise<void> {
  if (present === undefined) return;
  const lost = (what: string, cause?: unknown) =>
    localError(
      "file",
      `cannot keep the ${what} of '${path}': run the command as root, or remove the file`,
      cause,
    );
  const made = await file.stat();
  if (made.uid !== present.uid || made.gid !== present.gid)
    await file
      .chown(present.uid, present.gid)
      .catch((cause) => Promise.reject(lost("owner and group", cause)));
  const isPrivate = (present.mode & 0o007) === 0;
  // With an ACL, the group's bits are its mask, which alone would let the group in.
  if (isPrivate && copyAttributes(path, `${DESCRIPTORS}/${file.fd}`)?.includes("its ACL")) throw lost("ACL");
  // A file system with one fixed mode, open to all users, may reject chmod.
  if (isPrivate || made.mode !== present.mode) await file.chmod(isPrivate ? present.mode & 0o770 : mode);
}

/** Like `realpath`, but the file may be missing, and no link is followed that another user could have put there. */
function targetOf(given: string): string {
  const names = (isAbsolute(given) ? given : `${process.cwd()}/${given}`).split("/");
  let [at, links, isExposed] = ["/", 0, false];
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const entry = join(at, name);
    const stats = statsOf(entry);
    if (!stats?.isSymbolicLink()) {
      isExposed ||= stats !== undefined && isOpenToOthers(stats);
      at = entry;
      continue;
    }
    // A link in /proc stands for an open descriptor, even if that leads to a regular file.
    if (++links > LINKS_MAX || entry.startsWith("/proc/")) throw notRegular(given);
    if (isExposed || isForeign(stats))
      throw localError(
        "file",
        `another user could have created the link '${entry}', so it is not followed: specify the file itself`,
      );
    const next = readlinkSync(entry);
    if (isAbsolute(next)) at = "/";
    names.unshift(...next.split("/"));
  }
  return at;
}

/** Whether another user can replace the entries of this directory. A user's primary group is usually private. */
function isOpenToOthers(stats: Stats): boolean {
  const writers = stats.gid === process.getegid?.() ? 0o002 : 0o022;
  return isForeign(stats) || ((stats.mode & STICKY) === 0 && (stats.mode & writers) !== 0);
}

function isForeign({ uid }: Stats): boolean {
  return uid !== 0 && uid !== process.geteuid?.();
}

function notRegular(path: string): Error {
  return localError("file", `'${path}' is not a regular file or a link to one: specify another file`);
}
