import { assert } from "../../../core/base/assert.ts";
import type { Timer } from "../../../core/base/seams.ts";
import { detached, type StorageDeps } from "../deps.ts";
import type { Environment } from "../disk.ts";
import type { RowOperation } from "../format/record.ts";
import { failStop } from "../lmdb/failed-commits.ts";
import { commitOrFail } from "../lmdb/hang-guard.ts";
import { TableEnd } from "../lmdb/table-end.ts";
import type { Sizes } from "../sizes.ts";
import type { JournalFile } from "./journal-file.ts";
import { commitSectors, FIRST_POSITION, SECTOR_BYTES } from "./journal-layout.ts";
import { journalOperation, NO_JOURNAL } from "./journal-recovery.ts";
import { RecentRows, type RowReader } from "./recent-rows.ts";

/** A checkpoint starts when this fraction of the ring is new. It then blocks the main thread for about a millisecond. */
const CHECKPOINT_PART = 1 / 8;
const CHECKPOINT_ROWS = 1024;
/** The maximum checkpoint delay, so that an idle node's data all reaches LMDB. */
const CHECKPOINT_MS = 250;

type LogEnvironment = RowReader &
  Pick<Environment, "rows" | "commit" | "lastKey" | "bytes" | "fileBytes" | "pin" | "unpin" | "close">;

export interface JournaledLogParts extends Omit<StorageDeps, "disk"> {
  readonly environment: LogEnvironment;
  /** It must be blank, and the environment must have a `journalOperation` for FIRST_POSITION. */
  readonly journal: Pick<JournalFile, "write" | "close">;
  readonly sizes: Sizes;
}

/**
 * The log's environment behind a write-ahead journal. Every vote waits for a commit, and an LMDB commit writes four
 * pages or more and syncs twice. So a commit is a single write to a ring file, and its rows stay in memory, in front of
 * LMDB. A checkpoint later moves many commits into LMDB at once, together with the position of the first one that it
 * lacks. The ring is overwritten only below that position, so LMDB and the ring together always hold every acknowledged
 * commit. A large commit goes to LMDB directly, as the end of a checkpoint. Any failed write terminates the process.
 *
 * Invariants:
 * 1. `#saved <= #end <= #saved + ringSectors`. Both only grow, by whole blocks.
 * 2. `#recent` holds the rows of the commits in [saved, end).
 * 3. Between checkpoints, `#gained.sectors` is `#end - #saved`.
 * 4. `#timer` is set only while `#checkpoints` is 0.
 */
export class JournaledLog {
  readonly #parts: JournaledLogParts;
  /** Replaced only between checkpoints, by one with the same rows. */
  #environment: LogEnvironment;
  readonly #recent: RecentRows;
  readonly #entries: TableEnd;
  /** The journal is durable below this position. */
  #end = FIRST_POSITION;
  /** LMDB has all commits below this position, so their sectors may be overwritten. */
  #saved = FIRST_POSITION;
  /** Journal appends since the last checkpoint started. */
  #gained = { sectors: 0, rows: 0 };
  /** Deletions for the next checkpoint. They are in neither the journal nor `#recent`. */
  #garbage: RowOperation[] = [];
  /** Checkpoints that are queued or running. At most one runs. */
  #checkpoints = 0;
  /** The end of the queue of checkpoints and exchanges. */
  #lastCheckpoint: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;
  /** Receives each checkpoint's rows once they are durable. */
  onSaved: ((operations: readonly RowOperation[]) => void) | undefined;

  constructor(parts: JournaledLogParts) {
    this.#parts = parts;
    this.#environment = parts.environment;
    this.#recent = new RecentRows({
      get: (table, key) => this.#environment.get(table, key),
      range: (table, bounds) => this.#environment.range(table, bounds),
      keys: (table, bounds) => this.#environment.keys(table, bounds),
    });
    this.#entries = new TableEnd(parts.environment, "entries");
  }

  /** Reflects every completed commit. */
  get rows(): RowReader {
    return this.#recent;
  }

  /** Contains all checkpointed rows. */
  get environment(): Omit<LogEnvironment, "commit"> {
    return this.#environment;
  }

  /** Makes one atomic commit at a time, through the journal if it has space. `done` runs when it is durable. */
  append(operations: readonly RowOperation[], done: () => void): void {
    const sectors = commitSectors(operations);
    const { sizes, onPath } = this.#parts;
    const { commitSectorsMax, ringSectors } = sizes;
    const position = this.#end;
    const isLarge = sectors > commitSectorsMax;
    if (isLarge || position + sectors > this.#saved + ringSectors) {
      onPath?.(isLarge ? "commit-too-large" : "journal-full");
      void detached(this.#parts, this.checkpoint(operations).then(done));
      return;
    }
    onPath?.("journal-commit");
    this.#parts.journal.write(position, operations, (error) => {
      if (error !== undefined) failStop("log", this.#parts.fatal, error);
      assert(this.#end === position, "the journal takes one commit at a time");
      this.#end += sectors;
      assert(this.#end <= this.#saved + ringSectors, "I8: only checkpointed commits are overwritten");
      this.#recent.add(operations);
      this.#gained.sectors += sectors;
      this.#gained.rows += operations.length;
      this.#planCheckpoint();
      done();
    });
  }

  /**
   * Defers these deletions to the next checkpoint, so a crash may undo them. Use only for rows that a durable commit
   * has made obsolete and that are never rewritten.
   */
  discard(removals: readonly RowOperation[]): void {
    this.#garbage.push(...removals);
    this.#gained.rows += removals.length;
  }

  /**
   * Moves the journal's commits into LMDB, and `operations` after them. Appends may continue meanwhile, unless they
   * touch the rows of `operations`. Checkpoints are serialized, so that none runs after a failure.
   */
  checkpoint(operations: readonly RowOperation[] = []): Promise<void> {
    // An LMDB commit becomes visible before the overlay rows are dropped, so a separate checkpoint drops them first.
    // Otherwise a reader could mix old and new rows of one slot.
    if (operations.some((operation) => this.#replacesRecentEntry(operation))) void this.checkpoint();
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#checkpoints++;
    this.#lastCheckpoint = this.#lastCheckpoint.then(() => this.#save(operations));
    return detached(this.#parts, this.#lastCheckpoint);
  }

  /**
   * Runs `successorOf` between checkpoints. If it returns an environment, which must have the same rows, the log switches to
   * it and this resolves to the previous one.
   */
  exchange(
    successorOf: (present: LogEnvironment) => Promise<LogEnvironment | undefined>,
  ): Promise<LogEnvironment | undefined> {
    const exchanged = this.#lastCheckpoint.then(async () => {
      const before = this.#environment;
      const successor = await successorOf(before);
      this.#environment = successor ?? before;
      return successor && before;
    });
    this.#lastCheckpoint = detached(
      this.#parts,
      exchanged.then(() => undefined),
    );
    return exchanged;
  }

  /** Bytes in use, excluding free journal space. */
  bytes(): number {
    return this.#environment.bytes() + (this.#end - this.#saved) * SECTOR_BYTES;
  }

  /** Checkpoints the log, so that the journal is no longer needed. No append may be in progress. */
  async close(): Promise<void> {
    await this.checkpoint([journalOperation(this.#parts.crypto, NO_JOURNAL)]);
    this.#parts.journal.close();
    await this.#environment.close();
  }

  #replacesRecentEntry({ table, key, value }: RowOperation): boolean {
    return table === "entries" && value !== undefined && this.#recent.has(table, key);
  }

  #planCheckpoint(): void {
    const { sectors, rows } = this.#gained;
    if (this.#checkpoints > 0 || sectors === 0) return;
    if (sectors >= CHECKPOINT_PART * this.#parts.sizes.ringSectors || rows >= CHECKPOINT_ROWS)
      void this.checkpoint();
    else this.#timer ??= this.#parts.timers.after(CHECKPOINT_MS, () => void this.checkpoint());
  }

  async #save(operations: readonly RowOperation[]): Promise<void> {
    this.#parts.onPath?.("checkpoint");
    const end = this.#end;
    assert(this.#checkpoints > 0 && this.#timer === undefined, "a checkpoint is counted, and has no timer");
    assert(end - this.#saved === this.#gained.sectors, "a checkpoint continues where the last one ended");
    const rows = this.#recent.seal().concat(this.#garbage);
    if (end !== this.#saved) rows.push(journalOperation(this.#parts.crypto, end));
    this.#garbage = [];
    this.#gained = { sectors: 0, rows: 0 };

    const saved = rows.concat(operations);
    await commitOrFail(
      { environment: this.#environment },
      this.#parts,
      saved.map((one) => this.#placed(one)),
    );
    this.onSaved?.(saved);
    this.#recent.forgetSealed();
    assert(this.#saved <= end && end <= this.#end, "I8: checkpoints complete in order");
    this.#saved = end;
    this.#checkpoints--;
    this.#planCheckpoint();
  }

  #placed(operation: RowOperation): RowOperation {
    const { table, key, value } = operation;
    return table === "entries" && value !== undefined ? this.#entries.put(key, value) : operation;
  }
}
