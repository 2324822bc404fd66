// A rename replaces whatever has the name. To replace only the content, the rename has to aim at the file behind a link, and
// the new file has to admit the readers of the old one.

import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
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
  readonly keepsAll?: boolean;
}

/** Finds the file that a write to `given` replaces. Throws a ProgramError if it must not be replaced. */
export function outputFile(given: string): OutputFile {
  const target = targetOf(given);
  const path = statsOf(given)?.isSymbolicLink() ? target : given;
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

/**
 * Gives a new file the owner and group of the old one, and its mode and ACL unless that was open to all users. With `keepsAll`, it
 * gets those in any case, and it is an error if the file would lose anything else.
 */
export async function keepAccess(
  file: FileHandle,
  { path, present, keepsAll }: OutputFile,
  mode: number,
): Promise<void> {
  if (present === undefined) return;
  const lost = (what: string, cause?: unknown) =>
    localError(
      "file",
      `cannot replace '${path}', which would lose ${what}: ${cause ? "run the command as root" : "remove that from it"}, or remove the file`,
      cause,
    );
  if (keepsAll && present.nlink > 1) throw lost("its hard links");
  const made = await file.stat();
  if (made.uid !== present.uid || made.gid !== present.gid)
    await file
      .chown(present.uid, present.gid)
      .catch((cause) => Promise.reject(lost("its owner and group", cause)));
  const isKept = keepsAll || (present.mode & 0o007) === 0;
  const missing = isKept ? (copyAttributes(path, `${DESCRIPTORS}/${file.fd}`) ?? markedAttributes(path)) : [];
  // With an ACL, the group's bits are its mask, which alone would let the group in.
  if (keepsAll ? missing.length > 0 : missing.includes("its ACL")) throw lost(missing.join(" and "));
  // The mode comes last, because chown clears some bits. A file system with one fixed mode, open to all users, may reject chmod.
  if (isKept || made.mode !== present.mode)
    await file.chmod(isKept ? present.mode & (keepsAll ? 0o7777 : 0o770) : mode);
}

/**
 * Like `realpath`, but the file may be missing, and no link is followed that another user could have put there. Only a link to a
 * directory is, if its owner can write there anyway. The result ends at a link in /proc, which stands for an open descriptor.
 */
export function targetOf(given: string): string {
  const names = (isAbsolute(given) ? given : `${process.cwd()}/${given}`).split("/");
  let [at, links, isExposed] = ["/", 0, false];
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const entry = join(at, name);
    const stats = statsOf(entry);
    const isLast = names.length === 0;
    if (!stats?.isSymbolicLink() || (isLast && entry.startsWith("/proc/"))) {
      isExposed ||= stats !== undefined && isOpenToOthers(stats);
      at = entry;
      continue;
    }
    if (++links > LINKS_MAX) throw notRegular(given);
    if (isLast && (isExposed || isForeign(stats))) throw foreignLink(entry);
    if (isForeign(stats) && !mayWriteIn(entry, stats.uid)) throw foreignLink(entry);
    const next = readlinkSync(entry);
    if (isAbsolute(next)) at = "/";
    names.unshift(...next.split("/"));
  }
  return at;
}

/** Throws as `targetOf` would for a new file in this directory, which may be missing. */
export function refuseForeignLinks(directory: string): void {
  targetOf(`${directory}/${randomUUID()}`);
}

function mayWriteIn(directory: string, uid: number): boolean {
  const stats = statSync(directory, { throwIfNoEntry: false });
  return stats !== undefined && (stats.uid === uid || (stats.mode & 0o022) !== 0);
}

/** `ls` prints a plus after the mode of a file with an ACL. On macOS, extended attributes replace that with `@`. */
function markedAttributes(path: string): readonly string[] {
  const mark = spawnSync("ls", ["-ld", "--", path], { encoding: "utf8" }).stdout?.[10];
  return mark === "+" ? ["its ACL"] : mark === "@" ? ["its extended attributes"] : [];
}

function foreignLink(link: string): Error {
  return localError(
    "file",
    `another user could have created the link '${link}', so it is not followed: specify the path that it leads to`,
  );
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
