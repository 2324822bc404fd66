// Root must leave no file in a node's directory that the node cannot read. It must also not lend its rights to a link that the
// node's user has put there. So root takes that user's identity while it works in such a directory, and the kernel sees to both.
//
// That fails if root's own directories keep the user from the place or from this program, or if root has been keeping its files
// there. Root then refuses the user's links, works as itself, and gives away the new files afterwards.

import {
  closeSync,
  constants,
  fchownSync,
  fstatSync,
  lchownSync,
  lstatSync,
  openSync,
  readdirSync,
  type Stats,
  statSync,
} from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { userInfo } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";
import { localError } from "../../core/base/program-error.ts";

/** The owner of this directory is the user of the package's nodes. */
const PACKAGED_HOME = "/var/lib/kvd";

/**
 * The users for whom root acts: the owner of any directory, or only the package's user. Snapshots and keys use `packaged`, so
 * that an ordinary user does not get a secret which root saves in that user's directory.
 */
export type Owners = "anybody" | "packaged";

interface Owner {
  readonly uid: number;
  readonly gid: number;
  /** The part of the path from which on everything is this user's. */
  readonly top: string;
  /** The whole path, or its part up to the first name that is missing or a link of this user. */
  readonly place: string;
}

/** Only Windows lacks these functions, and it has no root. */
const system = process as Required<typeof process>;
let isActing = false;

/** Runs `work` for the owner of a directory, or of its nearest parent. The whole process has that identity meanwhile. */
export async function asOwner<T>(directory: string, work: () => Promise<T>, owners?: Owners): Promise<T> {
  const end = actAsOwner(directory, owners);
  try {
    return await work();
  } finally {
    end();
  }
}

/**
 * Opens a new file, which belongs to the package's user if its directory does. No other work of the process runs under
 * that identity.
 */
export async function createFile(path: string, mode: number): Promise<FileHandle> {
  if (process.geteuid?.() !== 0 || settleOwner(resolve(dirname(path)), "packaged") === undefined)
    return open(path, "wx", mode);
  const end = actAsOwner(dirname(path), "packaged");
  let made: number;
  try {
    made = openSync(path, "wx", mode);
  } finally {
    end();
  }
  return open(`/proc/self/fd/${made}`, "w").finally(() => closeSync(made));
}

/** Like `asOwner`, for the rest of the process, and for its children. */
export function becomeOwner(directory: string): void {
  const end = actAsOwner(directory);
  if (!isActing) return;
  const uid = system.geteuid();
  if (uid === 0) return void process.once("exit", end);
  system.seteuid(0);
  system.setgid(system.getegid());
  system.setuid(uid);
}

/** Begins what `asOwner` does, and returns the function that ends it. Does nothing unless this process is root's. */
export function actAsOwner(directory: string, owners: Owners = "anybody"): () => void {
  const owner =
    process.geteuid?.() === 0 && isMainThread && !isActing
      ? settleOwner(resolve(directory), owners)
      : undefined;
  const resume = owner && takeIdentity(owner);
  if (owner === undefined || resume === undefined) return () => undefined;
  const needed = [owner.top, process.execPath, fileURLToPath(import.meta.url)];
  const canAct =
    needed.every((path) => statsOf(path) !== undefined) && (isPackaged(owner) || !hasRootsFiles(owner.place));
  if (!canAct) resume();
  const end = canAct ? resume : handOverLater(owner);
  isActing = true;
  return () => {
    isActing = false;
    end();
  };
}

/** Whether root acts for a user now, and this file is not that user's. */
export function isForeignWhileActing({ uid }: Stats): boolean {
  return isActing && ![0, uid].includes(system.geteuid());
}

/**
 * Finds the user for whom root acts at `path`, and gives that user a new disk which is mounted there. It walks by descriptors,
 * so that a name which is swapped meanwhile cannot make the user's directory look like root's.
 */
function settleOwner(path: string, owners: Owners): Owner | undefined {
  let owner: Owner = { uid: 0, gid: 0, top: "/", place: "/" };
  const counts = (): boolean => owner.uid !== 0 && (owners === "anybody" || isPackaged(owner));
  const meet = ({ uid, gid }: Stats): void => {
    if (uid !== owner.uid) owner = { ...owner, uid, gid, top: owner.place };
  };
  let at = openSync("/", "r");
  try {
    for (const name of path.split("/").slice(1)) {
      owner = { ...owner, place: join(owner.place, name) };
      const entry = `/proc/self/fd/${at}/${name}`;
      const stats = lstatSync(entry);
      if (stats.uid !== 0) meet(stats);
      const isRootsLink = stats.isSymbolicLink() && stats.uid === 0;
      const next = openSync(entry, constants.O_DIRECTORY | (isRootsLink ? 0 : constants.O_NOFOLLOW));
      closeSync(at);
      at = next;
      if (counts() && owner.place === path && isNewDisk(at, owner)) fchownSync(at, owner.uid, owner.gid);
      meet(fstatSync(at));
    }
  } catch {
    // The rest of the path is missing, or lies behind the user's link.
  } finally {
    closeSync(at);
  }
  return counts() ? owner : undefined;
}

/** A disk that was just mounted in the user's directory is empty, and belongs to root. */
function isNewDisk(descriptor: number, { uid }: Owner): boolean {
  const path = `/proc/self/fd/${descriptor}`;
  return fstatSync(descriptor).uid === 0 && namesIn(path).length === 0 && statSync(`${path}/..`).uid === uid;
}

/** Returns the way back. Undefined if the system forbids the change, as some containers do. */
function takeIdentity({ uid, gid }: Owner): (() => void) | undefined {
  const [ownGid, ownGroups] = [system.getegid(), system.getgroups()];
  try {
    system.setgroups(ownGroups);
    system.seteuid(uid);
  } catch {
    return undefined;
  }
  const account = ownAccount();
  system.seteuid(0);
  // Node's types leave out this function.
  const { initgroups } = process as unknown as { initgroups(user: string, group: number): void };
  if (account === undefined) system.setgroups([gid]);
  else initgroups(account.username, account.gid);
  system.setegid(account?.gid ?? gid);
  system.seteuid(uid);
  return () => {
    system.seteuid(0);
    system.setegid(ownGid);
    system.setgroups(ownGroups);
  };
}

function handOverLater({ uid, gid, place }: Owner): () => void {
  const before = new Map(entriesBelow(place));
  for (const [path, stats] of before)
    if (stats.isSymbolicLink() && stats.uid !== 0)
      throw localError(
        "file",
        `root does not follow another user's link '${path}': run the command as that user`,
      );
  return () => {
    for (const [path, stats] of entriesBelow(place)) {
      const isNew = before.get(path)?.uid !== 0 && (stats.isDirectory() || stats.nlink === 1);
      if (isNew && stats.uid === 0) lchownSync(path, uid, gid);
    }
  };
}

function isPackaged({ uid }: Owner): boolean {
  return statsOf(PACKAGED_HOME)?.uid === uid;
}

function hasRootsFiles(directory: string): boolean {
  return namesIn(directory).some((name) => statsOf(join(directory, name))?.uid === 0);
}

/** Everything that this process can see below a path, and then the path itself. Follows no link. */
export function* entriesBelow(path: string): Iterable<readonly [string, Stats]> {
  const stats = statsOf(path);
  if (stats === undefined) return;
  for (const name of stats.isDirectory() ? namesIn(path) : []) yield* entriesBelow(join(path, name));
  yield [path, stats];
}

/** Undefined for a user that has only a number. */
export function ownAccount(): { readonly username: string; readonly gid: number } | undefined {
  return unlessRefused(() => userInfo());
}

/** Undefined if the path is missing, or out of this user's reach. */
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
