import { join } from "node:path";
import type { GroupDeps } from "../deps.ts";
import type { Environment } from "../disk.ts";
import { STATE_TABLES, stateDirectoryName } from "../format/schema.ts";
import type { StreamProgress } from "../format/snapshot-chunks.ts";
import { rowCounts } from "../format/state-mark.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { SideEnvironment } from "../snapshots/side-environment.ts";
import type { BuildStep, NewState } from "../snapshots/state-build.ts";
import { writeChunks } from "./built-rows.ts";
import { LazyThread } from "./lazy-thread.ts";
import { markOperations } from "./state-directory.ts";

/** The main thread reads this many chunks in about two milliseconds. The other thread commits them with one sync. */
const THREAD_STEP_CHUNKS = 8;
/** A state's pages take up to twice the size of its rows. */
const BUILT_FACTOR = 2;

/** A `state-N` that is being built from a snapshot. The log's pointer does not name it yet. */
export class NewStateDirectory implements NewState {
  readonly number: number;
  readonly files: SideEnvironment;
  readonly #deps: GroupDeps;
  #thread: LazyThread | undefined;

  /** Nothing of it is on disk before the first rows. Removes anything that is in its place. */
  constructor(number: number, deps: GroupDeps) {
    const path = join(deps.dataDirectory, stateDirectoryName(number));
    const create = async (): Promise<Environment> => {
      await deps.disk.removeInBackground(path);
      deps.disk.makeDirectory(path);
      return deps.disk.createEnvironment(path, STATE_TABLES);
    };
    this.number = number;
    this.#deps = deps;
    this.files = new SideEnvironment(deps, "state", path, create());
  }

  stepChunks(): number {
    return this.#thread?.opened === undefined ? 1 : THREAD_STEP_CHUNKS;
  }

  write(step: BuildStep, done: (progress: StreamProgress | undefined) => void): void {
    const { crypto, disk, openStateThread, onPath } = this.#deps;
    if (!this.files.fits(step.chunks.reduce((sum, { length }) => sum + BUILT_FACTOR * length, 0))) return;
    this.files.run(async (environment) => {
      this.#thread ??= new LazyThread(environment.options, openStateThread);
      const thread = await this.#thread.open(
        step.chunks.some(({ length }) => length >= disk.sizes.chunkBytes),
      );
      if (thread === undefined)
        return writeChunks({ crypto, environment }, step, (operations) => environment.commit(operations));
      onPath?.("build-in-thread");
      return thread.run("build", step, step.chunks);
    }, done);
  }

  finish(manifest: SnapshotManifest, done: (isSound: boolean) => void): void {
    const { files } = this;
    files.finish(
      async (environment) => {
        await this.#thread?.close();
        await environment.commit(markOperations(this.#deps, manifest));
      },
      () =>
        done(
          Object.entries(rowCounts(manifest)).every(([table, rows]) => files.opened?.rows(table) === rows),
        ),
    );
  }

  async remove(): Promise<void> {
    const environment = await this.files.take();
    await this.#thread?.close();
    await environment?.close();
    await this.files.remove();
  }
}
