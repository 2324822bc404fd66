import { join } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { RecoveredLog } from "../../../core/paxos/log/log-reader.ts";
import type { GroupDeps } from "../deps.ts";
import { readReason } from "../directory/directory-contents.ts";
import type { Disk, Environment } from "../disk.ts";
import { isIntact, openRecord, RECORD_TYPE, type RowOperation } from "../format/record.ts";
import {
  DATA_FILE,
  formatOf,
  IDENTITY_KEY,
  ROW_TABLES,
  STATE_DIRECTORY_PATTERN,
  STATE_TABLES,
  stateDirectoryName,
} from "../format/schema.ts";
import { decodeStateMark, encodeStateMark, rowCounts } from "../format/state-mark.ts";
import { commitNew } from "../lmdb/failed-commits.ts";
import { removeCopy } from "../lmdb/file-copy.ts";
import { commitOrFail, HangGuard } from "../lmdb/hang-guard.ts";
import { verifyPages } from "../lmdb/live-census.ts";
import { repairFreePages } from "../lmdb/repair.ts";
import { TableEnd } from "../lmdb/table-end.ts";
import { metaOperation } from "../log/log-directory.ts";
import type { StateMark } from "../snapshot.ts";
import { SnapshotFileError } from "../snapshots/snapshot-file.ts";
import type { OpenFile } from "../storage.ts";
import { GroupState, type GroupStateParts } from "./group-state.ts";
import type { InitialState } from "./initial-state.ts";
import { LazyThread } from "./lazy-thread.ts";
import { ALL_ROWS, MARK_KEY, type OnDamage } from "./pinned-state.ts";
import { rollBack } from "./undo-rows.ts";

/** A marker file indicating that corruption was detected while the state was in use. */
export const CONDEMNED_FILE = "condemned";
/** Each commit of a new state waits for the disk twice, and two are in memory. A page has about a chunk's bytes. */
const COMMIT_PAGES_MAX = 16;
const COMMIT_ROWS_MAX = 8000;

/** A group's `state-N` environment. Row keys always start with group 0, regardless of the group. */
export class StateDirectory {
  number: number;
  readonly state: GroupState;
  readonly #deps: GroupDeps;
  #parts: GroupStateParts;

  private constructor(number: number, deps: GroupDeps, environment: Environment, mark: StateMark) {
    this.number = number;
    this.#deps = deps;
    const damaged: OnDamage = (reason, cause) => {
      if (machineLimitOf(cause) !== undefined) return deps.fatal(`state: ${reason}`, cause);
      const { path } = this.#parts.environment.options;
      try {
        deps.disk.overwrite(join(path, CONDEMNED_FILE), [new TextEncoder().encode(`${reason}\n`)]);
        deps.disk.sync(join(path, CONDEMNED_FILE));
      } catch {
        // The disk may be full. The process must exit anyway, and a later one will detect the corruption again.
      }
      return deps.fatal(`state: ${reason}: it will be rebuilt at the next start`, cause);
    };
    this.#parts = {
      ...deps,
      environment,
      thread: new LazyThread(environment.options, deps.openStateThread),
      hasReadDisk: deps.watchDiskReads?.(),
      guard: new HangGuard(deps, "state"),
      damaged,
    };
    this.state = new GroupState(this.#parts, mark);
  }

  /**
   * Opens the state, rolls back a flush interrupted by a crash, and checks the state against the log of its group.
   * Rejects with a descriptive Error if it is unusable.
   */
  static async open(number: number, deps: GroupDeps, log: RecoveredLog): Promise<StateDirectory> {
    const path = join(deps.dataDirectory, stateDirectoryName(number));
    const { disk } = deps;
    const condemned = readReason(path, CONDEMNED_FILE, disk);
    if (condemned !== undefined) throw new Error(`it was previously marked as damaged: ${condemned}`);
    if (!disk.exists(join(path, DATA_FILE))) throw new Error(`${join(path, DATA_FILE)} is missing`);
    removeCopy(path, disk);
    const pages = disk.checkEnvironment(path, (key, value) => isIntact(deps.crypto, key, value));
    if (pages?.kind === "damaged")
      await repairFreePages(deps, { path, tables: STATE_TABLES, format: deps.log.format }, pages);
    // After a crash of the process the last commit may be only in the page cache, and the log is truncated behind it.
    await disk.syncInBackground(join(path, DATA_FILE));
    const environment = disk.openEnvironment({ path, tables: STATE_TABLES, mode: "write" });
    try {
      const mark = readMark(environment, deps);
      for (const operations of rollBack(environment, deps.crypto, disk.sizes.stepRows)) {
        deps.onPath?.("rollback");
        await commitOrFail({ environment }, deps, operations, "state");
      }
      checkState(environment, mark, log);
      return new StateDirectory(number, deps, environment, mark);
    } catch (error) {
      await environment.close();
      throw error;
    }
  }

  /** Takes ownership of the environment of a verified state built from a snapshot. */
  static adopt(number: number, deps: GroupDeps, environment: Environment): StateDirectory {
    return new StateDirectory(number, deps, environment, readMark(environment, deps));
  }

  get file(): OpenFile {
    const { environment } = this.#parts;
    return { path: join(environment.options.path, DATA_FILE), handle: environment };
  }

  rows(table: string): number {
    return this.#parts.environment.rows(table);
  }

  verifyPages(): Promise<boolean> {
    const { environment } = this.#parts;
    return verifyPages(this.#deps, environment.options.path, environment);
  }

  /** Switches immediately to `state-N`, which has the same records. Resolves when the previous directory is deleted. */
  async moveTo(number: number, environment: Environment): Promise<void> {
    const before = this.#parts;
    const thread = new LazyThread(environment.options, this.#deps.openStateThread);
    this.number = number;
    this.#parts = { ...before, environment, thread };
    this.state.moveTo(this.#parts);
    await before.thread.close();
    await before.environment.close();
    await before.disk.removeInBackground(before.environment.options.path);
  }

  async close(): Promise<void> {
    this.#parts.guard.stop();
    this.state.scrub.stop();
    await this.state.walked;
    await this.#parts.thread.close();
    await this.#parts.environment.close();
  }

  /** Closes and deletes the state in the background. */
  async remove(): Promise<void> {
    await this.close();
    await this.#parts.disk.removeInBackground(this.#parts.environment.options.path);
  }
}

/** The state's mark. Throws when it is lost, or belongs to another node. */
function readMark(environment: Environment, deps: GroupDeps): StateMark {
  const { crypto } = deps;
  // Verify every row, because an undo row with a corrupt key would otherwise be missed.
  for (const { key, value } of environment.range("meta", {}))
    if (!isIntact(crypto, key, value)) throw new Error("a record failed verification");
  const identity = storedIdentity(environment, crypto);
  if (identity === undefined || !equalBytes(identity, deps.identity))
    throw new Error("it does not belong to this node");
  return storedMark(environment, crypto);
}

/** The encoded identity of the state's node, unless it is lost. */
export function storedIdentity(environment: Environment, crypto: Crypto): Uint8Array | undefined {
  return openRecord(crypto, RECORD_TYPE.identity, IDENTITY_KEY, environment.get("meta", IDENTITY_KEY));
}

/** Throws when the mark is lost. */
export function storedMark(environment: Environment, crypto: Crypto): StateMark {
  const body = openRecord(crypto, RECORD_TYPE.stateMeta, MARK_KEY, environment.get("meta", MARK_KEY));
  if (body === undefined) throw new Error("its watermark is missing");
  return decodeStateMark(body);
}

/** Throws when the state cannot be trusted. */
function checkState(environment: Environment, meta: StateMark, log: RecoveredLog): void {
  if (meta.watermark < log.firstKept || meta.watermark > log.learned) {
    throw new Error(
      `its watermark ${meta.watermark} is outside the log range ${log.firstKept} to ${log.learned}`,
    );
  }
  if (meta.watermark === log.learned && meta.digest !== log.digest) {
    throw new Error(`its digest ${meta.digest} at ${meta.watermark} does not match the log's ${log.digest}`);
  }
  // The file check already verified LMDB's counts against its pages. A corrupt key may still fall outside the group.
  for (const [table, expected] of Object.entries(rowCounts(meta))) {
    const rows =
      environment.rows(table) -
      environment.count(table, { start: ALL_ROWS.end }) -
      environment.count(table, { end: ALL_ROWS.start });
    if (rows !== expected) throw new Error(`it holds ${rows} ${table} instead of ${expected}`);
  }
}

/**
 * Creates a `state-N` from the rows in `initialState`. It is on disk when this resolves. Removes anything in its place.
 * Rejects with SnapshotFileError when the number of rows differs from the mark.
 */
export async function createStateDirectory(
  dataDirectory: string,
  number: number,
  { crypto, disk, identity }: Pick<GroupDeps, "crypto" | "disk" | "identity">,
  initialState: InitialState,
): Promise<void> {
  const path = join(dataDirectory, stateDirectoryName(number));
  disk.remove(path);
  disk.makeDirectory(path);
  {
    await using environment = await disk.createEnvironment(path, STATE_TABLES);
    environment.useFormat?.(formatOf(initialState.mark.machine));
    await writeRows(environment, path, initialState);
    refuseMiscounted(environment, initialState.mark);
    await commitNew(environment, path, markOperations({ crypto, identity }, initialState.mark));
  }
  for (const made of [join(path, DATA_FILE), path, dataDirectory]) await disk.syncInBackground(made);
}

/** LMDB's thread commits some pages of rows while the next ones are read. */
async function writeRows(environment: Environment, path: string, initialState: InitialState): Promise<void> {
  const ends = new Map(ROW_TABLES.map((table) => [table, new TableEnd(environment, table)]));
  const waiting: RowOperation[] = [];
  let pages = 0;
  let committing: Promise<void> | undefined;
  const commit = async (): Promise<void> => {
    await committing;
    committing = commitNew(environment, path, waiting.splice(0));
    // The next `await` reports a failure.
    committing.catch(() => undefined);
    pages = 0;
  };
  try {
    for await (const rows of initialState.rows()) {
      for (const row of rows)
        waiting.push((row.value && ends.get(row.table)?.put(row.key, row.value)) ?? row);
      if (rows.length > 0 && (++pages === COMMIT_PAGES_MAX || waiting.length >= COMMIT_ROWS_MAX))
        await commit();
    }
    if (waiting.length > 0) await commit();
  } finally {
    await committing;
  }
}

/** The last rows of a new state. */
export function markOperations(
  { crypto, identity }: Pick<GroupDeps, "crypto" | "identity">,
  mark: StateMark,
): RowOperation[] {
  return [
    metaOperation(crypto, RECORD_TYPE.stateMeta, MARK_KEY, encodeStateMark(mark)),
    metaOperation(crypto, RECORD_TYPE.identity, IDENTITY_KEY, identity),
  ];
}

function refuseMiscounted(environment: Environment, mark: StateMark): void {
  for (const [table, expected] of Object.entries(rowCounts(mark))) {
    const rows = environment.rows(table);
    const message = `the snapshot holds ${rows} ${table} instead of ${expected}: it is damaged; use another copy`;
    if (rows !== expected) throw new SnapshotFileError("damaged", message);
  }
}

/** Removes the states that were being built or copied. A new state gets its mark and its owner last. Works on a full disk. */
export function removeUnfinishedStates(dataDirectory: string, disk: Disk): void {
  for (const name of disk.list(dataDirectory).filter((one) => STATE_DIRECTORY_PATTERN.test(one))) {
    const path = join(dataDirectory, name);
    removeCopy(path, disk);
    if ([MARK_KEY, IDENTITY_KEY].every((key) => disk.lacksKey(path, "meta", key))) disk.remove(path);
  }
}

/** Deletes all state directories except those with these numbers. */
export function removeOtherStates({ dataDirectory, disk }: GroupDeps, numbers: readonly number[]): void {
  const kept = numbers.map(stateDirectoryName);
  for (const name of disk.list(dataDirectory)) {
    if (!STATE_DIRECTORY_PATTERN.test(name) || kept.includes(name)) continue;
    disk.remove(join(dataDirectory, name));
  }
}
