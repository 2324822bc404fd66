import { assert, present } from "../../../core/base/assert.ts";
import { detached, type GroupDeps } from "../deps.ts";
import { formatOf, ROW_TABLES } from "../format/schema.ts";
import { type SealedChunk, STREAM_START } from "../format/snapshot-chunks.ts";
import { failStop } from "../lmdb/failed-commits.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { SnapshotWriter } from "../snapshots/snapshot-writer.ts";
import { isWholeStream } from "../snapshots/state-build.ts";
import type { DefragmentHooks, DefragmentOutcome } from "../storage.ts";
import type { NewStateDirectory } from "./new-state-directory.ts";
import type { StateDirectory } from "./state-directory.ts";

export interface StateCopyParts {
  readonly from: StateDirectory;
  readonly to: NewStateDirectory;
  /** Points the log at this state. Resolves once the change is durable. */
  readonly point: (number: number) => Promise<void>;
  readonly hooks: DefragmentHooks;
}

/**
 * Defragments a state into a new file while reads and flushes continue. A snapshot stream is piped directly into a new
 * state, without storing chunks. Once all rows are scanned, flushes are blocked, so both files have the same watermark.
 * A single log commit then switches the pointer atomically. Writes continue, and their effects stay in memory as during
 * any slow flush.
 */
export class StateCopy {
  readonly #deps: GroupDeps;
  readonly #parts: StateCopyParts;
  readonly #writer: SnapshotWriter;
  #progress = STREAM_START;
  /** Set once the copy is being installed or deleted. Resolves when only one of the two files is left. */
  #ending: Promise<void> | undefined;
  #isStopped = false;

  constructor(deps: GroupDeps, parts: StateCopyParts) {
    const { from, to, hooks } = parts;
    const { state } = from;
    assert(state.writer === undefined, "one copy of a state at a time");
    this.#deps = deps;
    this.#parts = parts;
    to.files.space = {
      fits: (bytes) => hooks.fits(bytes),
      onDropped: (limit) => this.#drop(limit === undefined ? "no-space" : "limited"),
    };
    this.#writer = new SnapshotWriter({
      crypto: deps.crypto,
      timers: deps.timers,
      clusterId: deps.log.identity.clusterId,
      chunkBytes: deps.disk.sizes.chunkBytes,
      state,
      holdFlushes: (onStill) => state.holdFlushes(onStill),
      write: (chunks, done) => this.#write(chunks, done),
      onEnd: (manifest) => this.#finish(manifest),
    });
    state.writer = this.#writer;
  }

  /** Aborts the copy, unless it is being installed. `done` is then not called. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#drop("no-space");
    await this.#ending;
  }

  #write(sealed: readonly SealedChunk[], done: () => void): void {
    const { from, to, hooks } = this.#parts;
    const [chunks, format] = [sealed.map(({ chunk }) => chunk), formatOf(from.state.mark.machine)];
    to.write({ progress: this.#progress, chunks, format }, (progress) => {
      if (progress === undefined) return this.#drop("damaged");
      hooks.onCopied(progress.bytes - this.#progress.bytes);
      this.#progress = progress;
      done();
    });
  }

  #finish(manifest: SnapshotManifest): void {
    const { from, to } = this.#parts;
    if (!isWholeStream(this.#progress, manifest)) return this.#drop("damaged");
    to.finish(manifest, (isSound) => {
      // The mark has row counts for only some tables.
      if (isSound && ROW_TABLES.every((table) => to.files.opened?.rows(table) === from.rows(table)))
        this.#end(this.#switch(manifest), "defragmented");
      else this.#drop("damaged");
    });
  }

  async #switch({ watermark }: SnapshotManifest): Promise<void> {
    const { from, to, point } = this.#parts;
    const environment = present(await to.files.take(), "a built state is open");
    assert(from.state.mark.watermark === watermark, "I19: nothing is flushed while a state changes its file");
    await point(to.number);
    const removed = detached(this.#deps, from.moveTo(to.number, environment));
    this.#release();
    await removed;
  }

  #drop(outcome: DefragmentOutcome): void {
    if (this.#ending !== undefined) return;
    this.#end(this.#parts.to.remove(), outcome);
    this.#release();
  }

  #release(): void {
    const { state } = this.#parts.from;
    state.writer = undefined;
    this.#writer.drop();
    state.releaseFlushes();
  }

  #end(work: Promise<void>, outcome: DefragmentOutcome): void {
    const ending = work.then(
      () => (this.#isStopped ? undefined : this.#parts.hooks.done(outcome)),
      (error: unknown) => failStop("state", this.#deps.fatal, error),
    );
    this.#ending = detached(this.#deps, ending);
  }
}
