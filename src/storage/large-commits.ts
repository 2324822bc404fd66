import type { Crypto } from "../base/seams.ts";
import type { EnvironmentOptions, LmdbEnvironment, RowOperation } from "./lmdb-environment.ts";
import { packOperations, unpackOperations } from "./packed-operations.ts";
import type { WalkStart, WalkStep } from "./snapshot-writer.ts";
import { withChecksum } from "./state-operation.ts";

/** lmdb takes this many rows in about two milliseconds. */
export const SMALL_COMMIT_ROWS_MAX = 2048;

/** Another thread that has the same environment open. */
export interface StateThread {
  /** Takes over these results of `packOperations`, and resolves when all are durable in one commit. */
  commit(pieces: ArrayBuffer[]): Promise<void>;
  /** Reads a step of a snapshot from the latest commit. */
  walk(start: WalkStart): Promise<WalkStep | undefined>;
  close(): Promise<void>;
}

/** Resolves to undefined when the system grants no thread. Commits are as safe without one. */
export type OpenStateThread = (options: EnvironmentOptions) => Promise<StateThread | undefined>;

/** One atomic commit whose rows are added over several turns. */
export interface GrowingCommit {
  /** The values are records, and the commit adds their checksums. */
  add(operations: readonly RowOperation[]): void;
  /** Resolves when all rows are durable. After a rejection the environment must not be used. */
  commit(): Promise<unknown>;
}

/**
 * Makes the large commits of an environment in a thread. lmdb takes all rows of a commit in one call, which would
 * hold up heartbeats and the log for tens of milliseconds. The thread starts with its first use, so a small, quiet
 * node never has one.
 */
export class LargeCommits {
  readonly #environment: LmdbEnvironment;
  readonly #crypto: Crypto;
  readonly #openThread: OpenStateThread | undefined;
  #thread: Promise<StateThread | undefined> | undefined;

  constructor(environment: LmdbEnvironment, crypto: Crypto, openThread: OpenStateThread | undefined) {
    this.#crypto = crypto;
    this.#environment = environment;
    this.#openThread = openThread;
  }

  /** Starts the thread, if this process may have one. */
  get thread(): Promise<StateThread | undefined> | undefined {
    this.#thread ??= this.#openThread?.(this.#environment.options);
    return this.#thread;
  }

  /** Begins a commit of about this many rows. The one before it must have ended. */
  begin(rows: number): GrowingCommit {
    const environment = this.#environment;
    if (rows <= SMALL_COMMIT_ROWS_MAX || this.#openThread === undefined) {
      const all: RowOperation[] = [];
      return {
        add: (operations) => all.push(...operations.map((one) => withChecksum(this.#crypto, one))),
        commit: () => environment.commit(all),
      };
    }
    const { thread } = this;
    const { tables } = environment.options;
    const pieces: ArrayBuffer[] = [];
    return {
      add: (operations) => pieces.push(packOperations(tables, operations)),
      commit: async () =>
        (await thread)?.commit(pieces) ?? environment.commit(unpackOperations(this.#crypto, tables, pieces)),
    };
  }

  /** Call before the environment is closed. */
  async close(): Promise<void> {
    await (await this.#thread)?.close();
  }
}
