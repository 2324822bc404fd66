import { dirname } from "node:path";
import { detached, type GroupDeps } from "../deps.ts";
import type { Environment } from "../disk.ts";
import { directoryFaultOf, failedForSpace, failStop, obstacleOf } from "../lmdb/failed-commits.ts";
import type { SnapshotSpace } from "../snapshot.ts";

/** The environment of a snapshot or a state being built. It can be dropped if the disk is full or a resource limit is hit. */
export class SideEnvironment {
  readonly path: string;
  readonly #deps: GroupDeps;
  readonly #what: "snapshot" | "state";
  readonly #opening: Promise<Environment>;
  /** Resolves when the most recent operation completes. */
  #ended: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  #hasDirectory = true;
  /** Undefined before creation and after closing. */
  opened: Environment | undefined;
  /** Once it is dropped, the environment can only be removed. Without it, a full disk terminates the process. */
  space: SnapshotSpace | undefined;

  constructor(deps: GroupDeps, what: "snapshot" | "state", path: string, opening: Promise<Environment>) {
    this.path = path;
    this.#deps = deps;
    this.#what = what;
    this.#opening = opening;
    this.#follow(
      opening.then((environment) => {
        this.opened = environment;
      }),
      () => undefined,
    );
  }

  /** One at a time. `done` runs in a later callback, unless the environment is closed by then. */
  run<Result>(work: (environment: Environment) => Promise<Result>, done: (result: Result) => void): void {
    const { guard } = this.#deps;
    guard.begin();
    this.#follow(
      this.#opening.then(work).finally(() => guard.end()),
      done,
    );
  }

  /** Whether this many more bytes fit. If not, the environment is dropped. */
  fits(bytes: number): boolean {
    if (this.space === undefined || this.space.fits(bytes)) return true;
    this.space.onDropped();
    return false;
  }

  /** Like `run`, for the final commit. The file and directory entries are also durable when `done` runs. */
  finish(work: (environment: Environment) => Promise<unknown>, done: () => void): void {
    const syncNames = async (): Promise<void> => {
      for (const path of [this.path, dirname(this.path)]) await this.#deps.disk.syncInBackground(path);
    };
    this.run(work, () => this.#follow(syncNames(), done));
  }

  /** Transfers ownership of the environment to the caller. */
  async take(): Promise<Environment | undefined> {
    this.#isClosed = true;
    await this.#ended;
    const { opened } = this;
    this.opened = undefined;
    return opened;
  }

  async close(): Promise<void> {
    await (await this.take())?.close();
  }

  /** Closes and deletes it in the background. */
  async remove(): Promise<void> {
    await this.close();
    if (this.#hasDirectory) await this.#deps.disk.removeInBackground(this.path);
  }

  #follow<Result>(work: Promise<Result>, done: (result: Result) => void): void {
    const { dataDirectory, disk, fatal } = this.#deps;
    const ended = work.then(
      (result) => {
        if (!this.#isClosed) done(result);
      },
      (error: unknown) => {
        if (this.space === undefined || !failedForSpace(disk.isFull(dataDirectory), error))
          failStop(this.#what, fatal, error);
        if (directoryFaultOf(error) !== undefined) this.#hasDirectory = false;
        if (!this.#isClosed) this.space.onDropped(obstacleOf(error));
      },
    );
    this.#ended = detached(this.#deps, ended);
  }
}
