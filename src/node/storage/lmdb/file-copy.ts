import { basename, join } from "node:path";
import { compareBytes, concatBytes, EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { GroupDeps } from "../deps.ts";
import type { Disk, Environment, RangeBounds, Row } from "../disk.ts";
import { isIntact, type RowOperation } from "../format/record.ts";
import { takeStep } from "../step-rows.ts";
import type { DefragmentHooks, DefragmentOutcome } from "../storage.ts";
import { failedForSpace, failStop, obstacleOf } from "./failed-commits.ts";
import { TableEnd } from "./table-end.ts";

/** Kept inside the environment's directory, so that the rename works even if that is a separate mount. */
const COPY_DIRECTORY = "next";
/** The minimum number of steps per commit to the copy. */
const COMMIT_STEPS = 8;
/** The scan reads this multiple of the log's growth, so that it catches up with a growing log. */
const WALKED_PER_SAVED = 2;

const KEYS_END = new Uint8Array(64).fill(0xff);

type FileCopyParts = Pick<GroupDeps, "crypto" | "timers" | "fatal" | "disk" | "guard">;

export interface CopiedFile {
  /** The directory of the environment. */
  readonly path: string;
  readonly tables: readonly string[];
  /** The format that the copy may use to save space. */
  readonly format?: number;
  readonly beforeRename?: () => Promise<void> | undefined;
}

type Copied = Pick<Environment, "rows" | "close"> & {
  range(table: string, bounds: RangeBounds): Iterable<Row>;
};

/** The owner of the open file. */
export interface CopySource {
  readonly environment: Copied;
  /** Set by the copy, to receive the rows of each commit once they are durable. */
  onSaved: ((operations: readonly RowOperation[]) => void) | undefined;
  /** Blocks commits while `successorOf` runs. If that returns a successor, switches to it and returns the old environment. */
  exchange(successorOf: (present: Copied) => Promise<Environment | undefined>): Promise<Copied | undefined>;
}

/**
 * Copies an environment's rows to a new file, omitting free pages. This defragments the log online, and repairs any
 * file with a corrupt free list. The copy scans the tables in key order, and replays commits that modify rows already
 * scanned. After the scan, commits are blocked while the last rows are copied and the file is renamed into place. The
 * log's journal accepts writes throughout.
 *
 * The files match at the rename, so either may survive a power failure. Commits resume once the rename is durable.
 */
export class FileCopy {
  readonly #parts: FileCopyParts;
  readonly #file: CopiedFile;
  readonly #source: CopySource;
  readonly #hooks: Pick<DefragmentHooks, "fits" | "onCopied">;
  readonly #path: string;
  /** The scan position: a table index and the last key read from that table. */
  #table = 0;
  #after: Uint8Array | undefined;
  /** Pending operations that bring the copy up to date as far as the scan position. */
  #pending: RowOperation[] = [];
  #owedBytes = 0;
  /** Why the copy was aborted. */
  #failure: Exclude<DefragmentOutcome, "defragmented"> | "stopped" | undefined;

  constructor(
    parts: FileCopyParts,
    file: CopiedFile,
    source: CopySource,
    hooks: Pick<DefragmentHooks, "fits" | "onCopied">,
  ) {
    this.#parts = parts;
    this.#file = file;
    this.#source = source;
    this.#hooks = hooks;
    this.#path = copyPath(file.path);
  }

  /** Resolves when only one of the two files is left. */
  async run(): Promise<DefragmentOutcome | "stopped"> {
    const { disk } = this.#parts;
    const copy = await this.#attempt(async () => {
      await disk.removeInBackground(this.#path);
      disk.makeDirectory(this.#path);
      return disk.createEnvironment(this.#path, this.#file.tables);
    });
    if (copy !== undefined) await this.#replaceWith(copy);
    await disk.removeInBackground(this.#path);
    return this.#failure ?? "defragmented";
  }

  /** Aborts the copy, unless the rename has started. */
  stop(): void {
    this.#failure ??= "stopped";
  }

  async #replaceWith(copy: Environment): Promise<void> {
    const { tables, format } = this.#file;
    if (format !== undefined) copy.useFormat?.(format);
    const ends = new Map(tables.map((table) => [table, new TableEnd(copy, table)]));
    this.#source.onSaved = (operations) => this.#follow(operations);
    while (this.#table < tables.length && this.#failure === undefined) {
      await this.#walk();
      await this.#commit(copy, ends);
    }
    let release: (() => Promise<void>) | undefined;
    const unused = await this.#source.exchange(async (present) => {
      this.#source.onSaved = undefined;
      await this.#commit(copy, ends);
      if (this.#failure !== undefined) return undefined;
      // A corrupt page header can hide rows from the scan.
      if (tables.every((table) => copy.rows(table) === present.rows(table))) release = await this.#rename();
      else this.#failure = "damaged";
      return release && copy;
    });
    await (unused ?? copy).close();
    await release?.();
  }

  #follow(operations: readonly RowOperation[]): void {
    for (const operation of operations) {
      const table = this.#file.tables.indexOf(operation.table);
      const isPassed =
        table === this.#table
          ? this.#after !== undefined && compareBytes(operation.key, this.#after) <= 0
          : table < this.#table;
      if (isPassed) this.#pending.push(operation);
      else this.#owedBytes += WALKED_PER_SAVED * bytesOf([operation]);
    }
  }

  /** Reads the rows for one commit, yielding between steps. */
  async #walk(): Promise<void> {
    let owedBytes = this.#owedBytes;
    this.#owedBytes = 0;
    for (let steps = 0; steps < COMMIT_STEPS || owedBytes > 0; steps++) {
      const table = this.#file.tables[this.#table];
      if (table === undefined || this.#failure !== undefined) return;
      const rows = this.#rowsOf(table);
      const { taken, hasEnded } = takeStep(rows, this.#parts.disk.sizes.stepRows);
      rows.return(undefined);
      this.#pending.push(...taken);
      owedBytes -= bytesOf(taken);
      this.#hooks.onCopied(bytesOf(taken));
      if (hasEnded) [this.#table, this.#after] = [this.#table + 1, undefined];
      await new Promise<void>((resolve) => this.#parts.timers.soon(resolve));
    }
  }

  /** Advances the scan. A damaged file is left untouched, because recovery depends on where the damage is. */
  *#rowsOf(table: string): Generator<RowOperation> {
    const start = concatBytes([this.#after ?? EMPTY_BYTES, new Uint8Array(1)]);
    try {
      for (const { key, value } of this.#source.environment.range(table, { start, end: KEYS_END })) {
        const isOrdered = this.#after === undefined || compareBytes(this.#after, key) < 0;
        if (!isOrdered || !isIntact(this.#parts.crypto, key, value)) throw new Error("a row is damaged");
        this.#after = key;
        yield { table, key, value };
      }
    } catch {
      this.#failure = "damaged";
    }
  }

  async #commit(copy: Environment, ends: ReadonlyMap<string, TableEnd>): Promise<void> {
    const operations = this.#pending;
    this.#pending = [];
    if (this.#failure !== undefined || operations.length === 0) return;
    const placed = operations.map(
      (one) => (one.value && ends.get(one.table)?.put(one.key, one.value)) ?? one,
    );
    if (this.#hooks.fits(bytesOf(operations))) await this.#attempt(() => copy.commit(placed));
    else this.#failure = "no-space";
  }

  /** Any failure is fatal, because it is then unknown which file the next start will find. */
  async #rename(): Promise<() => Promise<void>> {
    const { disk, guard, fatal } = this.#parts;
    guard.begin();
    try {
      await this.#file.beforeRename?.();
      const release = await disk.moveEnvironment(this.#path, this.#file.path);
      await disk.syncInBackground(this.#file.path);
      return release;
    } catch (error) {
      return failStop(basename(this.#file.path), fatal, error);
    } finally {
      guard.end();
    }
  }

  /** A full disk or a resource limit aborts only the copy. Any other failure terminates the process. */
  async #attempt<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
    const { disk, guard, fatal } = this.#parts;
    guard.begin();
    try {
      return await work();
    } catch (error) {
      if (!failedForSpace(disk.isFull(this.#file.path), error))
        failStop(basename(this.#file.path), fatal, error);
      this.#failure = obstacleOf(error) === undefined ? "no-space" : "limited";
      return undefined;
    } finally {
      guard.end();
    }
  }
}

/** Deletes a copy left by an earlier process. Call before the environment is written. Works on a full disk. */
export function removeCopy(path: string, disk: Disk): void {
  if (!disk.exists(copyPath(path))) return;
  // That process may have exited between the rename and the sync.
  disk.sync(path);
  disk.remove(copyPath(path));
}

function copyPath(path: string): string {
  return join(path, COPY_DIRECTORY);
}

function bytesOf(operations: readonly RowOperation[]): number {
  return operations.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
}
