import { EMPTY_BYTES } from "../base/bytes.ts";
import { writeChunks } from "./built-rows.ts";
import { readAhead } from "./lmdb-read-ahead.ts";
import type { PackedSlice } from "./packed-slice.ts";
import { PinnedState, type StateFiles } from "./pinned-state.ts";
import { SliceCommit } from "./slice-commit.ts";
import type { StateMark } from "./snapshot.ts";
import { type CutChunks, cutChunks, type StreamParts, type StreamProgress } from "./snapshot-chunks.ts";
import { redoStream, type Walking, type WalkStart, type WalkStep, walkStep } from "./snapshot-writer.ts";
import type { BuildStep } from "./state-build.ts";

/** A step in a thread holds up only the commits of states, so it may be longer than a turn. */
const THREAD_TURNS = 16;

/** A job has found its state damaged. */
export class StateDamage extends Error {
  override readonly name = "StateDamage";
}

/** The long work on a state, with what each job takes and gives. Both are plain data. */
export interface StateJobs {
  /** Writes a slice in one durable commit. `redo` has its rows that a snapshot's walk has passed. The slice's blocks come back. */
  readonly flush: {
    readonly input: {
      readonly before: StateMark;
      readonly slice: PackedSlice;
      readonly passed: Walking | undefined;
    };
    readonly output: {
      readonly mark: StateMark;
      readonly redo: Uint8Array;
      readonly blocks: readonly Uint8Array[];
    };
  };
  /** Reads a step of a snapshot from the latest commit. */
  readonly walk: {
    readonly input: { readonly mark: StateMark; readonly start: WalkStart };
    readonly output: WalkStep;
  };
  readonly cut: { readonly input: StreamParts; readonly output: CutChunks };
  readonly build: { readonly input: BuildStep; readonly output: StreamProgress | undefined };
}

export type JobKind = keyof StateJobs;

interface JobFiles extends StateFiles {
  /** Whether the process has had to read from the disk since the last call. */
  hasReadDisk(): boolean;
}

/** Returns the output, and those of its arrays that may move to the main thread. */
type Job<Kind extends JobKind> = (
  files: JobFiles,
  input: StateJobs[Kind]["input"],
) => Promise<{ readonly output: StateJobs[Kind]["output"]; readonly moved: readonly Uint8Array[] }>;

/** These block their thread, also while they wait for the disk. */
export const STATE_JOBS: { readonly [Kind in JobKind]: Job<Kind> } = {
  flush: async (files, { before, slice, passed }) =>
    withLatest(files, before, (state) => {
      const commit = new SliceCommit(state, slice, files.crypto);
      // While all pages are in the cache, reading ahead would only copy them.
      if (slice.mark.machine.compacted > 0 && files.hasReadDisk())
        readAhead(files.environment.options.path, commit.trimmed);
      while (commit.trim());
      files.environment.commitNow(commit.operations());
      const redo = passed === undefined ? EMPTY_BYTES : redoStream([...commit.wholeOperations()], passed);
      return { output: { mark: commit.mark, redo, blocks: slice.changes.blocks }, moved: [redo] };
    }),
  async walk(files, { mark, start }) {
    const output = withLatest(files, mark, (state) => walkStep(state.snapshotRows(start), THREAD_TURNS));
    return { output, moved: [output.stream] };
  },
  async cut({ crypto }, parts) {
    const output = cutChunks(crypto, parts);
    return { output, moved: [output.progress.rest, ...output.sealed.map(({ chunk }) => chunk)] };
  },
  async build(files, step) {
    const output = await writeChunks(files, step, (operations) => files.environment.commitNow(operations));
    return { output, moved: [] };
  },
};

function withLatest<Result>(files: StateFiles, mark: StateMark, use: (state: PinnedState) => Result): Result {
  const state = new PinnedState(files, mark, (reason) => {
    throw new StateDamage(reason);
  });
  try {
    return use(state);
  } finally {
    state.release();
  }
}
