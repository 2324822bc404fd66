import type { EnvironmentOptions } from "../disk.ts";
import type { JobKind, StateJobs } from "./state-jobs.ts";

/** Another thread that has the same environment open, and runs `STATE_JOBS` one at a time. */
export interface StateThread {
  /** The arrays in `moved` are transferred to the thread, and must not be used again. */
  run<Kind extends JobKind>(
    kind: Kind,
    input: StateJobs[Kind]["input"],
    moved?: readonly Uint8Array[],
  ): Promise<StateJobs[Kind]["output"]>;
  close(): Promise<void>;
}

/** Resolves to undefined if no thread can be created. Commits are equally safe without one. */
export type OpenStateThread = (options: EnvironmentOptions) => Promise<StateThread | undefined>;

/** Starts an environment's thread lazily on the first large job, so that a small, idle node never needs one. */
export class LazyThread {
  readonly #options: EnvironmentOptions;
  readonly #openThread: OpenStateThread | undefined;
  #opening: Promise<StateThread | undefined> | undefined;
  #opened: StateThread | undefined;

  constructor(options: EnvironmentOptions, openThread: OpenStateThread | undefined) {
    this.#options = options;
    this.#openThread = openThread;
  }

  get opened(): StateThread | undefined {
    return this.#opened;
  }

  /** Starts the thread for a large job. Returns it if it was ever started. */
  open(isLarge: boolean): Promise<StateThread | undefined> | undefined {
    if (isLarge)
      this.#opening ??= this.#openThread?.(this.#options).then((thread) => {
        this.#opened = thread;
        return thread;
      });
    return this.#opening;
  }

  /** Call before the environment is closed. */
  async close(): Promise<void> {
    await this.#opening;
    const thread = this.#opened;
    this.#opened = undefined;
    await thread?.close();
  }
}
