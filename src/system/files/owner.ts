// Root must not leave files in a node's directory that the node cannot read, or use its privileges to follow a symlink that the
// node's user has planted. So root switches to that user while working in such a directory, and the kernel enforces both rules.
//
// If a root-owned directory blocks the user's access, the path is reached through a descriptor that root opened. If root cannot
// switch users, the command fails.

import {
  closeSync,
  constants,
  fchownSync,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  type Stats,
  statSync,
} from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";
import { localError } from "../../core/base/program-error.ts";
import { dropRoot, outranks, switchUser } from "../io/kernel/credentials.ts";
import { closing, DESCRIPTORS } from "./descriptors.ts";

/** Packaged nodes run as the owner of this directory. */
const PACKAGED_HOME = "/var/lib/kvd";
/** Opens a path without opening the underlying device or pipe. Node lacks the constant. */
const O_PATH = 0o10000000;

/**
 * The users that root may switch to: any directory owner, or only the package user. Snapshots and keys use `packaged`,
 * so that an ordinary user does not get a secret which root saves in that user's directory.
 */
export type Owners = "anybody" | "packaged";

interface Owner {
  readonly uid: number;
  readonly gid: number;
  /** The path prefix below which this user controls everything. */
  readonly top: string;
  /** The full path, or its prefix up to the first component that is missing or is this user's symlink. */
  readonly place: string;
  /** Whether the path traverses a directory owned by the package user, who could redirect it. */
  readonly isExposed: boolean;
  /** The files that were found at `top` and `place`. */
  readonly atTop?: Stats;
  readonly atPlace?: Stats;
}

let isActing = false;
/** Maps descriptor paths to directories. Few commands need any, so they stay open. */
const pinned = new Map<string, string>();

/**
 * Runs `work` as the owner of a directory, or of its nearest parent. The identity switch is process-wide, and `work`
 * must use the path passed to it.
 */
export async function asOwner<T>(
  directory: string,
  work: (path: string) => Promise<T>,
  owners?: Owners,
): Promise<T> {
  using acting = actAsOwner(directory, owners);
  // Some modules are loaded lazily.
  demandReachable(fileURLToPath(import.meta.url));
  return await work(acting.path);
}

/** Creates a file, owned by the package user if its directory is. Nothing else runs under that identity. */
export async function createFile(file: string, mode: number): Promise<FileHandle> {
  if (!isExposed(dirname(file))) return open(file, "wx", mode);
  using made = createAsOwner(file, mode);
  return await open(`${DESCRIPTORS}/${made.fd}`, "w");
}

function createAsOwner(file: string, mode: number): ReturnType<typeof closing> {
  using acting = actAsOwner(dirname(file), "packaged");
  return closing(openSync(join(acting.path, basename(file)), "wx", mode));
}

/** Like `asOwner`, but permanent and inherited by child processes. */
export function becomeOwner(directory: string): void {
  const { path } = actAsOwner(directory);
  if (!isActing) return;
  for (const needed of [process.execPath, fileURLToPath(import.meta.url)]) demandReachable(needed);
  // Child processes do not inherit the descriptor.
  if (path !== directory) demandReachable(directory);
  dropRoot();
}

/** Switches users as `asOwner` does. Does nothing unless the process runs as root. */
export function actAsOwner(
  directory: string,
  owners: Owners = "anybody",
): { readonly path: string } & Disposable {
  const unchanged = { path: directory, [Symbol.dispose]: () => undefined };
  if (!isRoot() || !isMainThread) return unchanged;
  const owner = ownerOf(resolve(directory), owners);
  if (owner.uid === 0 && owner.isExposed) return { ...unchanged, path: pinnedPath(owner, directory) };
  if (!isAmong(owner, owners) || !outranks(owner.uid) || isUsedByRoot(owner)) return unchanged;
  const end = takeIdentity(owner);
  if (statsOf(owner.top) !== undefined) return { path: directory, [Symbol.dispose]: end };
  end();
  return { path: pinnedPath(owner, directory), [Symbol.dispose]: takeIdentity(owner) };
}

/** Replaces descriptor paths in a string with the original paths. */
export function withRealPaths(text: string): string {
  return text.replaceAll(/\/proc\/self\/fd\/\d+/g, (path) => pinned.get(path) ?? path);
}

/**
 * Calls `read`, which must open its path before it returns. In a user's directory, root reads only regular files, and follows
 * a link only to a file of that user.
 */
export function readOwned<T>(file: string, read: (path: string) => T): T {
  const owner = isRoot() ? ownerOf(resolve(file)) : undefined;
  if (owner === undefined || (owner.uid === 0 && !owner.isExposed)) return read(file);
  using opened = closing(openSync(file, O_PATH));
  const path = `${DESCRIPTORS}/${opened.fd}`;
  try {
    const stats = fstatSync(opened.fd);
    const isUsers = owner.uid !== 0 && stats.uid === owner.uid;
    if (stats.isFile() && (isUsers || isSameFile(stats, owner.atPlace))) return read(path);
    throw localError(
      "file",
      `'${file}' is not a regular file owned by the directory's owner; refusing to read it as root`,
    );
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replaceAll(path, file);
    throw error;
  }
}

/** Whether the process runs as root and the package user could redirect the path. */
export function isExposed(directory: string): boolean {
  return isRoot() && ownerOf(resolve(directory)).isExposed;
}

/** Whether root is currently acting as a user who does not own this file. */
export function isForeignWhileActing({ uid }: Stats): boolean {
  return isActing && uid !== process.geteuid?.();
}

/**
 * Finds the user who controls `path`. A user among `heirs` also gets a new disk that is mounted there. The path is
 * traversed by descriptor, so that a concurrent rename cannot make the user's directory appear root-owned.
 */
function ownerOf(path: string, heirs?: Owners): Owner {
  let owner: Owner = { uid: 0, gid: 0, top: "/", place: "/", isExposed: false };
  const meet = (stats: Stats): void => {
    const { uid, gid } = stats;
    if (uid !== owner.uid) owner = { ...owner, uid, gid, top: owner.place, atTop: stats };
    if (isAmong(owner, "packaged")) owner = { ...owner, isExposed: true };
  };
  let at = openSync("/", "r");
  try {
    for (const name of path.split("/").slice(1)) {
      owner = { ...owner, place: join(owner.place, name) };
      const entry = `${DESCRIPTORS}/${at}/${name}`;
      const stats = lstatSync(entry);
      owner = { ...owner, atPlace: stats };
      if (stats.uid !== 0) meet(stats);
      // The package user could replace even a root-owned symlink, and so still controls its target.
      const isRootsLink = stats.isSymbolicLink() && stats.uid === 0 && !isAmong(owner, "packaged");
      const next = openSync(entry, constants.O_DIRECTORY | (isRootsLink ? 0 : constants.O_NOFOLLOW));
      closeSync(at);
      at = next;
      if (heirs && isAmong(owner, heirs) && owner.place === path && isNewDisk(at, owner))
        fchownSync(at, owner.uid, owner.gid);
      meet(fstatSync(at));
    }
  } catch {
    // The rest of the path is missing, is a file, or lies behind the user's link.
  } finally {
    closeSync(at);
  }
  return owner;
}

/** A disk that was just mounted in the user's directory is empty, and belongs to root. */
function isNewDisk(descriptor: number, { uid }: Owner): boolean {
  const path = `${DESCRIPTORS}/${descriptor}`;
  return fstatSync(descriptor).uid === 0 && namesIn(path).length === 0 && statSync(`${path}/..`).uid === uid;
}

/** A path to `directory` that does not depend on the directories above the owner's. */
function pinnedPath({ top, atTop }: Owner, directory: string): string {
  const descriptor = openSync(top, O_PATH);
  const path = `${DESCRIPTORS}/${descriptor}`;
  if (!isSameFile(fstatSync(descriptor), atTop)) {
    closeSync(descriptor);
    throw foreignLink(top);
  }
  pinned.set(path, top);
  return join(path, relative(top, directory));
}

function isSameFile(one: Stats, other: Stats | undefined): boolean {
  return one.dev === other?.dev && one.ino === other.ino;
}

/** Returns a function that restores root privileges. */
function takeIdentity({ uid, gid, top }: Owner): () => void {
  try {
    const undo = switchUser(uid, gid);
    isActing = true;
    return () => {
      isActing = false;
      undo();
    };
  } catch (cause) {
    const message = `root cannot act as user ${uid}, who owns '${top}': ${(cause as Error).message}; run the command as that user`;
    throw localError("file", message, cause);
  }
}

function demandReachable(path: string): void {
  if (!isActing || statsOf(path) !== undefined) return;
  const message = `root acts as the directory's owner, user ${process.geteuid?.()}, who cannot reach '${path}': move it, or open its parent directories with chmod a+x`;
  throw localError("file", message);
}

/**
 * Whether a user's directory contains a root-owned node or backup, as in a container's host volume. The user could not
 * open it. Never true for the package's user. Throws if the user has put a link there.
 */
function isUsedByRoot({ place, isExposed }: Owner): boolean {
  const isRoots = (name: string): boolean =>
    statsOf(join(place, name))?.uid === 0 && namesIn(join(place, name)).length > 0;
  if (isExposed || !namesIn(place).some(isRoots)) return false;
  for (const [path, stats] of entriesBelow(place))
    if (stats.isSymbolicLink() && stats.uid !== 0) throw foreignLink(path);
  return true;
}

function foreignLink(path: string): Error {
  return localError(
    "file",
    `root refuses to follow another user's link '${path}': run the command as that user`,
  );
}

function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

function isAmong({ uid }: Owner, owners: Owners): boolean {
  // The trailing slash follows a symlink to another disk.
  return uid !== 0 && (owners === "anybody" || statsOf(`${PACKAGED_HOME}/`)?.uid === uid);
}

/** Lists all visible entries under a path, then the path itself. Does not follow symlinks. */
export function* entriesBelow(path: string): Iterable<readonly [string, Stats]> {
  const stats = statsOf(path);
  if (stats === undefined) return;
  for (const name of stats.isDirectory() ? namesIn(path) : []) yield* entriesBelow(join(path, name));
  yield [path, stats];
}

/** Undefined if the path is missing or inaccessible to this user. */
export function statsOf(path: string): Stats | undefined {
  return unlessRefused(() => lstatSync(path));
}

function namesIn(directory: string): readonly string[] {
  return (unlessRefused(() => readdirSync(directory)) ?? []).filter((name) => name !== "lost+found");
}

function unlessRefused<T>(ask: () => T): T | undefined {
  try {
    return ask();
  } catch {
    return undefined;
  }
}
