import { present } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { Clock } from "../../../core/base/seams.ts";
import {
  type CutChunks,
  cutChunks,
  type StreamParts,
  type StreamProgress,
} from "../format/snapshot-chunks.ts";
import type { Sizes } from "../sizes.ts";
import type { StateMark } from "../snapshot.ts";
import {
  redoStream,
  type Walking,
  type WalkStart,
  type WalkStep,
  walkStep,
} from "../snapshots/snapshot-writer.ts";
import type { BuildStep } from "../snapshots/state-build.ts";
import { writeChunks } from "./built-rows.ts";
import type { PackedSlice } from "./packed-slice.ts";
import { PieceWriter, type WrittenPiece } from "./piece-writer.ts";
import { PinnedState, type StateFiles } from "./pinned-state.ts";
import { SliceCommit } from "./slice-commit.ts";

/** A step in a thread holds up only the commits of states, so it may be longer than a turn. */
const THREAD_TURNS = 16;

/** A job has found its state damaged. */
export class StateDamage extends Error {
  override readonly name = "StateDamage";
}

/** The result of a slice's last piece. */
export interface FlushEnd extends Pick<SliceCommit, "mark" | "paths"> {
  /** The slice's rows that a snapshot's walk has passed. */
  readonly redo: Uint8Array;
  /** The slice's blocks, to be used again. */
  readonly blocks: readonly Uint8Array[];
}

/** The long-running jobs on a state, with their inputs and outputs. Both can be sent between threads. */
export interface StateJobs {
  /** Prepares a slice for `piece`. Until its last piece, no other job may read this state. */
  readonly flush: {
    readonly input: {
      readonly before: StateMark;
      readonly slice: PackedSlice;
      readonly passed: Walking | undefined;
      /** See `SliceCommit.operations`. */
      readonly roomBytes?: number;
    };
    readonly output: undefined;
  };
  /** Writes the next piece of that slice, in one durable commit. */
  readonly piece: {
    readonly input: { readonly pagesMax: number };
    readonly output: WrittenPiece & { readonly end: FlushEnd | undefined };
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

/** What a thread keeps for one state. */
export interface JobFiles extends StateFiles {
  readonly sizes: Sizes;
  readonly clock: Pick<Clock, "nowMs">;
  /** Whether the process has had to read from the disk since the last call. */
  hasReadDisk(): boolean;
  /** The slice that is being written. */
  flushing?:
    | (StateJobs["flush"]["input"] & {
        readonly state: PinnedState;
        readonly commit: SliceCommit;
        readonly writer: PieceWriter;
      })
    | undefined;
}

/**
 * Returns the output, and the arrays that move to the main thread. Those of the input go back too, because the thread
 * collects garbage too rarely to free them.
 */
type Job<Kind extends JobKind> = (
  files: JobFiles,
  input: StateJobs[Kind]["input"],
) => Promise<{ readonly output: StateJobs[Kind]["output"]; readonly moved: readonly Uint8Array[] }>;

/** These block their thread, also while they wait for the disk. */
export const STATE_JOBS: { readonly [Kind in JobKind]: Job<Kind> } = {
  async flush(files, input) {
    const state = new PinnedState(files, input.before, throwDamage);
    const commit = new SliceCommit(state, input.slice, files.crypto, files.sizes);
    // While all pages are in the cache, reading ahead would only copy them.
    if (input.slice.mark.machine.compacted > 0 && files.hasReadDisk())
      files.environment.readAhead?.(commit.trimmed);
    while (commit.trim());
    const writer = new PieceWriter(files, files.clock, commit.operations(input.roomBytes));
    files.flushing = { ...input, state, commit, writer };
    return { output: undefined, moved: [] };
  },
  async piece(files, { pagesMax }) {
    const { slice, passed, state, commit, writer } = present(
      files.flushing,
      "a slice is prepared before its pieces",
    );
    const piece = writer.write(pagesMax);
    if (!piece.isLast) return { output: { ...piece, end: undefined }, moved: [] };
    files.flushing = undefined;
    commit.verify(files, throwDamage);
    const redo = passed === undefined ? EMPTY_BYTES : redoStream([...commit.snapshotRows(passed)], passed);
    state.release();
    if (writer.hasDeferred) commit.paths.add("large-row-deferred");
    const { blocks } = slice.changes;
    return {
      output: { ...piece, end: { mark: commit.mark, paths: commit.paths, redo, blocks } },
      moved: [redo, ...blocks, ...slice.rows],
    };
  },
  async walk(files, { mark, start }) {
    const state = new PinnedState(files, mark, throwDamage);
    try {
      const output = walkStep(state.snapshotRows(start), THREAD_TURNS * files.sizes.turnRows);
      return { output, moved: [output.stream] };
    } finally {
      state.release();
    }
  },
  async cut({ crypto }, parts) {
    const output = cutChunks(crypto, parts);
    return {
      output,
      moved: [output.progress.rest, ...output.sealed.map(({ chunk }) => chunk), ...parts.streams],
    };
  },
  async build(files, step) {
    const output = await writeChunks(files, step, (operations) => files.environment.commitNow(operations));
    return { output, moved: step.chunks };
  },
};

function throwDamage(reason: string): never {
  throw new StateDamage(reason);
}
