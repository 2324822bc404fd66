import { present } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { PAGE_BYTES } from "../disk.ts";
import { formatOf } from "../format/schema.ts";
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
import { BYTES_PER_ROW } from "../step-rows.ts";
import { type BuildCommits, buildCommits } from "./built-rows.ts";
import { FlushCommit, type FlushSpace } from "./flush-commit.ts";
import type { PackedBatch } from "./packed-batch.ts";
import { PieceWriter, type WrittenPiece } from "./piece-writer.ts";
import { PinnedState, rowsAfter, type StateFiles } from "./pinned-state.ts";

/** A worker step blocks only state commits, so it can be longer than a step on the main thread. */
const THREAD_STEPS = 16;

/** Thrown when a job finds that its state is damaged. */
export class StateDamage extends Error {
  override readonly name = "StateDamage";
}

/** The result of a flush's last piece. */
export interface FlushEnd extends Pick<FlushCommit, "mark" | "paths" | "trimProgress"> {
  /** The flushed rows that the snapshot scan has already passed. */
  readonly redo: Uint8Array;
  /** The flush's blocks, returned for reuse. */
  readonly blocks: readonly Uint8Array[];
}

/** The long-running jobs on a state, with their inputs and outputs. Both can be sent between threads. */
export interface StateJobs {
  /** Prepares a flush for `piece`. Until its last piece, no other job may read this state. */
  readonly flush: {
    readonly input: {
      readonly before: StateMark;
      readonly batch: PackedBatch;
      readonly passed: Walking | undefined;
      readonly space: FlushSpace;
    };
    readonly output: undefined;
  };
  /** Writes the next piece of that flush, in one durable commit. */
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
  /** Runs the next commit of a build step, and returns "more" if there was one. Only the first job gets the step. */
  readonly build: {
    readonly input: BuildStep | undefined;
    readonly output: StreamProgress | "more" | undefined;
  };
}

export type JobKind = keyof StateJobs;

/** A thread's context for one state. */
export interface JobFiles extends StateFiles {
  readonly sizes: Sizes;
  readonly clock: Pick<Clock, "nowMs">;
  /** Whether the process has had to read from the disk since the last call. */
  hasReadDisk(): boolean;
  /** The build step in progress. */
  building?: BuildCommits | undefined;
  /** The flush in progress. */
  flushing?:
    | (StateJobs["flush"]["input"] & {
        readonly state: PinnedState;
        readonly commit: FlushCommit;
        readonly writer: PieceWriter;
      })
    | undefined;
}

interface JobResult<Output> {
  readonly output: Output;
  /** The output arrays to transfer to the main thread. */
  readonly moved: readonly Uint8Array[];
  /** The arrays that are no longer needed. The thread collects garbage too rarely, so it frees them itself. */
  readonly spent?: readonly Uint8Array[];
}

type Job<Kind extends JobKind> = (
  files: JobFiles,
  input: StateJobs[Kind]["input"],
) => Promise<JobResult<StateJobs[Kind]["output"]>>;

/** These jobs block their thread, including during disk I/O. */
export const STATE_JOBS: { readonly [Kind in JobKind]: Job<Kind> } = {
  async flush(files, input) {
    const state = new PinnedState(files, input.before, throwDamage);
    const commit = new FlushCommit(state, input.batch, input.space, files);
    // If all pages are cached, read-ahead would only copy them.
    if (input.batch.mark.machine.compacted > 0 && files.hasReadDisk())
      files.environment.readAhead?.(commit.trimmed);
    while (commit.trim());
    files.environment.useFormat?.(formatOf(input.batch.mark.machine));
    const writer = new PieceWriter(files, files.clock, commit.operations());
    files.flushing = { ...input, state, commit, writer };
    return { output: undefined, moved: [] };
  },
  async piece(files, { pagesMax }) {
    const { batch, passed, state, commit, writer } = present(
      files.flushing,
      "a flush is prepared before its pieces",
    );
    const piece = writer.write(pagesMax);
    if (!piece.isLast) return { output: { ...piece, end: undefined }, moved: [] };
    files.flushing = undefined;
    commit.verify(files, throwDamage);
    const redo = passed === undefined ? EMPTY_BYTES : redoStream([...commit.snapshotRows(passed)], passed);
    state.release();
    if (writer.hasDeferred) commit.paths.add("large-row-deferred");
    const { blocks } = batch.changes;
    const { mark, paths, trimProgress } = commit;
    return {
      output: { ...piece, end: { mark, paths, trimProgress, redo, blocks } },
      moved: [redo, ...blocks],
      spent: batch.rows,
    };
  },
  async walk(files, { mark, start }) {
    const rowsMax = THREAD_STEPS * files.sizes.stepRows;
    const pagesMax = Math.ceil((rowsMax * BYTES_PER_ROW) / PAGE_BYTES);
    if (files.hasReadDisk())
      files.environment.readAhead?.({ table: start.table, ...rowsAfter(start.after), pagesMax });
    const state = new PinnedState(files, mark, throwDamage);
    try {
      const output = walkStep(state.snapshotRows(start), rowsMax);
      return { output, moved: [output.stream] };
    } finally {
      state.release();
    }
  },
  async cut({ crypto }, parts) {
    const output = cutChunks(crypto, parts);
    return {
      output,
      moved: [output.progress.rest, ...output.sealed.map(({ chunk }) => chunk)],
      spent: parts.streams,
    };
  },
  async build(files, step) {
    if (step !== undefined) files.building = buildCommits(files, step);
    const next = present(files.building, "a step is begun before it goes on").next();
    if (next.done === true) files.building = undefined;
    else files.environment.commitNow(next.value);
    return { output: next.done === true ? next.value : "more", moved: [], spent: step?.chunks ?? [] };
  },
};

function throwDamage(reason: string): never {
  throw new StateDamage(reason);
}
