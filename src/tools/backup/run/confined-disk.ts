import { lstatSync, rmSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { pin, withPinned } from "../../../system/files/descriptors.ts";
import { type BackupDisk, SYSTEM_BACKUP_DISK as disk } from "../disk.ts";

/**
 * File access for a running backup. Other users may be able to write to `directory`, so writes never follow symbolic
 * links below it. `reachable` is the path that this process uses to access it.
 */
export function confinedDisk(directory: string, reachable: string): BackupDisk {
  const real = (path: string): string => join(reachable, relative(directory, path));
  const isNested = (path: string): boolean => dirname(relative(directory, path)) !== ".";
  const confined = (path: string, act: (path: string) => Promise<void>): Promise<void> =>
    isNested(path)
      ? withPinned(dirname(real(path)), (parent) => act(join(parent, basename(path))))
      : act(real(path));
  const confinedSync = (path: string, act: (path: string) => void): void => {
    using parent = isNested(path) ? pin(dirname(real(path))) : undefined;
    act(parent === undefined ? real(path) : join(parent.path, basename(path)));
  };
  const isBehindLink = (path: string): boolean =>
    isNested(path) && !lstatSync(dirname(real(path)), { throwIfNoEntry: false })?.isDirectory();
  return {
    ...disk,
    exists: (path) => disk.exists(real(path)),
    list: (path) => disk.list(real(path)),
    read: (path) => disk.read(real(path)),
    size: (path) => disk.size(real(path)),
    sync: (path) => disk.sync(real(path)),
    syncInBackground: (path) => disk.syncInBackground(real(path)),
    tryLock: (path) => disk.tryLock(real(path)),
    // A symlinked generation fails verification, so the run starts a new one.
    pieces(path) {
      pin(dirname(real(path)))[Symbol.dispose]();
      return disk.pieces(real(path));
    },
    makeDirectory: (path) => confinedSync(path, disk.makeDirectory),
    rename: (from, to) => confinedSync(from, (old) => confinedSync(to, (fresh) => disk.rename(old, fresh))),
    overwrite: (path, blocks) =>
      confinedSync(path, (file) => {
        rmSync(file, { force: true });
        disk.overwrite(file, blocks);
      }),
    append: (path, bytes) => confined(path, (file) => disk.append(file, bytes)),
    removeInBackground: async (path) =>
      isBehindLink(path) ? undefined : confined(path, disk.removeInBackground),
  };
}
