import { accessSync, constants, renameSync } from "node:fs";
import { resolve } from "node:path";
import { localError } from "../../../core/base/program-error.ts";
import type { NodePlan } from "../../../node/settings/node-file.ts";
import { lockForInit } from "../../../node/storage/data-directory.ts";
import {
  checkDataDirectory,
  markRetired,
  retirementOf,
} from "../../../node/storage/directory/directory-contents.ts";
import type { Lock } from "../../../node/storage/disk.ts";
import { readIdentity } from "../../../node/storage/offline/offline-log.ts";
import type { Identity } from "../../../node/storage/storage.ts";
import { withRealPaths } from "../../../system/files/owner.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import type { Run } from "../../shared/program/command.ts";
import { print } from "../../shared/program/output.ts";
import { inNodeDirectory } from "../../shared/settings/denied-file.ts";
import { isMissing } from "../../shared/settings/existing-node.ts";
import { initNode } from "../../shared/settings/init-node.ts";
import { nodeOf } from "../../shared/settings/new-node.ts";

/** The data directory of a node that joins a cluster. Every method acts as the directory's owner. */
export class JoinDirectory {
  readonly #run: Run;
  readonly path: string;

  constructor(run: Run, path: string) {
    this.#run = run;
    this.path = path;
  }

  /** Whether a node can start from it. */
  holdsNode(): Promise<boolean> {
    return inNodeDirectory(this.path, async (path) => {
      try {
        checkDataDirectory(resolve(path));
        return true;
      } catch {
        return false;
      }
    });
  }

  /**
   * Locks an empty directory, so that a second run cannot revoke the key that this one is about to write. A retired directory
   * is renamed first. Undefined if the directory holds a node.
   */
  claim(): Promise<Lock | undefined> {
    return inNodeDirectory(this.path, (path) => this.#claim(resolve(path)));
  }

  /** Requires the lock. */
  create(plan: NodePlan): Promise<void> {
    return inNodeDirectory(this.path, (path) => initNode(nodeOf(plan, path), { isLocked: true }));
  }

  /** Undefined if the log is unreadable, for which the node has its own remedies. */
  identity(): Promise<Identity | undefined> {
    return inNodeDirectory(this.path, async (path) => {
      return (await readIdentity(path, new SystemCrypto()).catch(() => undefined))?.identity;
    });
  }

  retire(reason: string): Promise<void> {
    return inNodeDirectory(this.path, async (path) => {
      await using _lock = await lockForInit(resolve(path));
      markRetired(path, reason);
    });
  }

  async #claim(path: string): Promise<Lock | undefined> {
    if (!isMissing(path) && retirementOf(path) === undefined) {
      checkDataDirectory(path);
      return undefined;
    }
    const lock = await lockForInit(path);
    try {
      accessSync(path, constants.W_OK);
      if (isMissing(path)) return lock;
      if (retirementOf(path) !== undefined) this.#setAside(path);
    } catch (error) {
      await lock.release();
      throw error;
    }
    await lock.release();
    return this.#claim(path);
  }

  #setAside(path: string): void {
    const aside = `${path}.retired-${new Date().toISOString().replace(/[-:]/g, "")}`;
    try {
      // With the slash, a symlink fails like a mount point. Renaming the link would put the new node on another disk.
      renameSync(`${path}/`, aside);
    } catch (error) {
      const message = `${path} is retired, and cannot be renamed (${(error as NodeJS.ErrnoException).code}): move its contents elsewhere, and repeat the command`;
      throw localError("file", message);
    }
    const note = `kvadm: ${path} was retired, and is now ${aside}; delete it once the node is a voter\n`;
    print(this.#run, { note: withRealPaths(note) });
  }
}
