import { join } from "node:path";
import { detached, type GroupDeps } from "../deps.ts";
import type { Environment } from "../disk.ts";
import { makeRecord, RECORD_TYPE } from "../format/record.ts";
import { IDENTITY_KEY, STATE_TABLES, stateDirectoryName } from "../format/schema.ts";
import type { StreamProgress } from "../format/snapshot-chunks.ts";
import { encodeStateMark, rowCounts } from "../format/state-mark.ts";
import { failedForRoom, failStop } from "../lmdb/failed-commits.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import type { BuildStep, NewState } from "../snapshots/state-build.ts";
import { BUILD_PASSES, writeChunks } from "./built-rows.ts";
import { LazyThread } from "./lazy-thread.ts";
import { MARK_KEY } from "./pinned-state.ts";

/** The main thread reads this many chunks in about two milliseconds. The other thread commits them with one sync. */
const THREAD_STEP_CHUNKS = 8;

/** A `state-N` that is being built from a snapshot. The log's pointer does not name it yet. */
export class NewStateDirectory implements NewState {
  readonly passes = BUILD_PASSES;
  readonly number: number;
  readonly path: string;
  readonly #deps: GroupDeps;
  readonly #opening: Promise<Environment>;
  #thread: LazyThread | undefined;
  #committed: Promise<unknown>;
  #isRemoved = false;
  /** Called when a commit finds the disk full; the state can then only be removed. Without it, the process ends. */
  onFull: (() => void) | undefined;

  /** Nothing of it is on disk before the first rows. Removes anything that is in its place. */
  constructor(number: number, deps: GroupDeps) {
    this.number = number;
    this.path = join(deps.dataDirectory, stateDirectoryName(number));
    this.#deps = deps;
    this.#opening = this.#create();
    this.#committed = detached(
      deps,
      this.#opening.catch((error: unknown) => this.#onFailed(error)),
    );
  }

  stepChunks(): number {
    return this.#thread?.opened === undefined ? 1 : THREAD_STEP_CHUNKS;
  }

  write(step: BuildStep, done: (progress: StreamProgress | undefined) => void): void {
    const { crypto, disk, openStateThread, onPath } = this.#deps;
    this.#commit(async (environment) => {
      this.#thread ??= new LazyThread(environment.options, openStateThread);
      const thread = await this.#thread.open(
        step.chunks.some(({ length }) => length >= disk.sizes.chunkBytes),
      );
      if (thread !== undefined) onPath?.("build-in-thread");
      return (
        thread?.run("build", step, step.chunks) ??
        writeChunks({ crypto, environment }, step, (operations) => environment.commit(operations))
      );
    }, done);
  }

  finish(manifest: SnapshotManifest, done: (isSound: boolean) => void): void {
    const { crypto, identity } = this.#deps;
    const mark = makeRecord(crypto, RECORD_TYPE.stateMeta, MARK_KEY, encodeStateMark(manifest));
    const owner = makeRecord(crypto, RECORD_TYPE.identity, IDENTITY_KEY, identity);
    const operations = [
      { table: "meta", key: MARK_KEY, value: mark },
      { table: "meta", key: IDENTITY_KEY, value: owner },
    ];
    this.#commit(
      async (environment) => {
        await this.#thread?.close();
        await environment.commit(operations);
      },
      () => {
        const checked = this.#syncNames().then(
          () => this.#check(manifest, done),
          (error: unknown) => this.#onFailed(error),
        );
        void detached(this.#deps, checked);
      },
    );
  }

  async remove(): Promise<void> {
    this.#isRemoved = true;
    await this.#committed;
    const environment = await this.#opening.catch(() => undefined);
    await this.#thread?.close();
    await environment?.close();
    await this.#deps.disk.removeInBackground(this.path);
  }

  /** Gives the environment to the caller, who owns it from now on. */
  async take(): Promise<Environment> {
    await this.#committed;
    return this.#opening;
  }

  async #create(): Promise<Environment> {
    await this.#deps.disk.removeInBackground(this.path);
    this.#deps.disk.makeDirectory(this.path);
    return this.#deps.disk.createEnvironment(this.path, STATE_TABLES);
  }

  #commit<Result>(
    commit: (environment: Environment) => Promise<Result>,
    done: (result: Result) => void,
  ): void {
    const { guard } = this.#deps;
    guard.begin();
    const committed = this.#opening.then(commit);
    this.#committed = committed.then(
      (result) => {
        guard.end();
        if (!this.#isRemoved) done(result);
      },
      (error: unknown) => {
        guard.end();
        this.#onFailed(error);
      },
    );
    void detached(this.#deps, this.#committed);
  }

  #onFailed(error: unknown): void {
    const { dataDirectory, disk, fatal } = this.#deps;
    if (this.onFull === undefined || !failedForRoom(disk.isFull(dataDirectory), error))
      failStop("state", fatal, error);
    if (!this.#isRemoved) this.onFull();
  }

  /** Syncs the names of the files, and of the directory. */
  async #syncNames(): Promise<void> {
    await this.#deps.disk.syncInBackground(this.path);
    await this.#deps.disk.syncInBackground(this.#deps.dataDirectory);
  }

  async #check(manifest: SnapshotManifest, done: (isSound: boolean) => void): Promise<void> {
    const environment = await this.#opening;
    const isSound = Object.entries(rowCounts(manifest)).every(
      ([table, rows]) => environment.rows(table) === rows,
    );
    if (!this.#isRemoved) done(isSound);
  }
}
