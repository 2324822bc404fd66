import { join } from "node:path";
import { compareBytes, concatBytes, EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import type { GroupDeps } from "../deps.ts";
import { forgetInode } from "../directory/directory-contents.ts";
import type { Disk, Environment } from "../disk.ts";
import { isIntact, type RowOperation } from "../format/record.ts";
import { LOG_DIRECTORY, LOG_TABLES } from "../format/schema.ts";
import { failedForSpace, failStop } from "../lmdb/failed-commits.ts";
import { TableEnd } from "../lmdb/table-end.ts";
import { takeStep } from "../step-rows.ts";
import type { Shrink, ShrinkOutcome } from "../storage.ts";
import type { JournaledLog } from "./journaled-log.ts";
import { EVERY_KEY } from "./log-directory.ts";

/** Inside `log/`, so that a rename reaches the log's file even if that has a disk of its own. */
const COPY_DIRECTORY = "next";
/** A commit of the copy has the rows of at least this many steps. */
const COMMIT_STEPS = 8;
/** The walk reads this many times what the log gains meanwhile, so that it reaches the end of a growing log. */
const WALKED_PER_SAVED = 2;

export interface LogCopyParts extends Pick<GroupDeps, "crypto" | "timers" | "fatal" | "disk" | "guard"> {
  /** The data directory. */
  readonly root: string;
}

/**
 * Moves the log into a new file, without the free pages of the old one, while the log goes on. It walks the tables in key
 * order. Whatever a checkpoint changes behind the walk is repeated in the copy. After the walk, checkpoints wait while the
 * copy takes their last rows and a rename puts it in place. The journal takes commits all the time.
 *
 * At the rename both files have the same rows, so a power cut may leave either. No checkpoint follows until the name is
 * on disk.
 */
export class LogCopy {
  readonly #parts: LogCopyParts;
  readonly #log: JournaledLog;
  readonly #shrink: Shrink;
  readonly #path: string;
  /** The position of the walk: an index of LOG_TABLES, and the last key that was read there. */
  #table = 0;
  #after: Uint8Array | undefined;
  /** With these, the copy has the log's rows up to that position. */
  #pending: RowOperation[] = [];
  #owedBytes = 0;
  /** Why the copy is given up. */
  #failure: Exclude<ShrinkOutcome, "shrunk"> | "stopped" | undefined;

  constructor(parts: LogCopyParts, log: JournaledLog, shrink: Shrink) {
    this.#parts = parts;
    this.#log = log;
    this.#shrink = shrink;
    this.#path = copyPath(parts.root);
  }

  /** Resolves when only one of the two files is left. */
  async run(): Promise<ShrinkOutcome | "stopped"> {
    const { disk } = this.#parts;
    const copy = await this.#attempt(async () => {
      await disk.removeInBackground(this.#path);
      disk.makeDirectory(this.#path);
      return disk.createEnvironment(this.#path, LOG_TABLES);
    });
    if (copy !== undefined) await this.#replaceWith(copy);
    await disk.removeInBackground(this.#path);
    return this.#failure ?? "shrunk";
  }

  /** Gives the copy up, unless the rename has begun. */
  stop(): void {
    this.#failure ??= "stopped";
  }

  async #replaceWith(copy: Environment): Promise<void> {
    const entries = new TableEnd(copy, "entries");
    this.#log.onSaved = (operations) => this.#follow(operations);
    while (this.#table < LOG_TABLES.length && this.#failure === undefined) {
      await this.#walk();
      await this.#commit(copy, entries);
    }
    let release: (() => Promise<void>) | undefined;
    const unused = await this.#log.exchange(async (present) => {
      this.#log.onSaved = undefined;
      await this.#commit(copy, entries);
      if (this.#failure !== undefined) return undefined;
      // Damage in the header of a page can hide rows from the walk.
      if (LOG_TABLES.every((table) => copy.rows(table) === present.rows(table)))
        release = await this.#rename();
      else this.#failure = "damaged";
      return release && copy;
    });
    await (unused ?? copy).close();
    await release?.();
  }

  #follow(operations: readonly RowOperation[]): void {
    for (const operation of operations) {
      const table = (LOG_TABLES as readonly string[]).indexOf(operation.table);
      const isPassed =
        table === this.#table
          ? this.#after !== undefined && compareBytes(operation.key, this.#after) <= 0
          : table < this.#table;
      if (isPassed) this.#pending.push(operation);
      else this.#owedBytes += WALKED_PER_SAVED * bytesOf([operation]);
    }
  }

  /** Reads the rows of one commit, and lets other work run between its steps. */
  async #walk(): Promise<void> {
    let owedBytes = this.#owedBytes;
    this.#owedBytes = 0;
    for (let steps = 0; steps < COMMIT_STEPS || owedBytes > 0; steps++) {
      const table = LOG_TABLES[this.#table];
      if (table === undefined || this.#failure !== undefined) return;
      const rows = this.#rowsOf(table);
      const { taken, hasEnded } = takeStep(rows, this.#parts.disk.sizes.stepRows);
      rows.return(undefined);
      this.#pending.push(...taken);
      owedBytes -= bytesOf(taken);
      this.#shrink.onCopied(bytesOf(taken));
      if (hasEnded) [this.#table, this.#after] = [this.#table + 1, undefined];
      await new Promise<void>((resolve) => this.#parts.timers.soon(resolve));
    }
  }

  /** Moves the walk on. A damaged log stays as it is, because a start judges the damage by where it finds it. */
  *#rowsOf(table: string): Generator<RowOperation> {
    const start = concatBytes([this.#after ?? EMPTY_BYTES, new Uint8Array(1)]);
    try {
      for (const { key, value } of this.#log.environment.range(table, { ...EVERY_KEY, start })) {
        const isOrdered = this.#after === undefined || compareBytes(this.#after, key) < 0;
        if (!isOrdered || !isIntact(this.#parts.crypto, key, value)) throw new Error("a row is damaged");
        this.#after = key;
        yield { table, key, value };
      }
    } catch {
      this.#failure = "damaged";
    }
  }

  async #commit(copy: Environment, entries: TableEnd): Promise<void> {
    const operations = this.#pending;
    this.#pending = [];
    if (this.#failure !== undefined || operations.length === 0) return;
    const placed = operations.map((one) =>
      one.table === "entries" && one.value !== undefined ? entries.put(one.key, one.value) : one,
    );
    if (this.#shrink.fits(bytesOf(operations))) await this.#attempt(() => copy.commit(placed));
    else this.#failure = "no-space";
  }

  /** Any failure ends the process, because it leaves open which file a start will find. */
  async #rename(): Promise<() => Promise<void>> {
    const { disk, root, guard, fatal } = this.#parts;
    guard.begin();
    try {
      await forgetInode(root, disk);
      const release = await disk.moveEnvironment(this.#path, join(root, LOG_DIRECTORY));
      await disk.syncInBackground(join(root, LOG_DIRECTORY));
      return release;
    } catch (error) {
      return failStop("log", fatal, error);
    } finally {
      guard.end();
    }
  }

  /** A full disk or a limit of the machine ends only the copy. Any other failure ends the process. */
  async #attempt<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
    const { disk, root, guard, fatal } = this.#parts;
    guard.begin();
    try {
      return await work();
    } catch (error) {
      if (!failedForSpace(disk.isFull(root), error)) failStop("log", fatal, error);
      this.#failure = machineLimitOf(error) === undefined ? "no-space" : "limited";
      return undefined;
    } finally {
      guard.end();
    }
  }
}

/** Removes the copy that an earlier process has left. Call before the log is written. Works on a full disk. */
export function removeLogCopy(root: string, disk: Disk): void {
  if (!disk.exists(copyPath(root))) return;
  // That process may have ended between its rename and the sync.
  disk.sync(join(root, LOG_DIRECTORY));
  disk.remove(copyPath(root));
}

function copyPath(root: string): string {
  return join(root, LOG_DIRECTORY, COPY_DIRECTORY);
}

function bytesOf(operations: readonly RowOperation[]): number {
  return operations.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
}
