import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { STORAGE_HANG_MS } from "../../base/limits.ts";
import type { StateThread } from "../../storage/large-commits.ts";
import type { EnvironmentOptions } from "../../storage/lmdb-environment.ts";
import type { WalkStart, WalkStep } from "../../storage/snapshot-writer.ts";

const WORKER = new URL("./state-worker.js", import.meta.url);
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 6, codeRangeSizeMb: 16 };

/** One piece of work for the thread. It answers with a `StateAnswer`, or with the text of an error. */
export type StateJob = { readonly options: EnvironmentOptions } & (
  | { readonly kind: "open" | "close" }
  | { readonly kind: "commit"; readonly pieces: ArrayBuffer[] }
  | { readonly kind: "walk"; readonly start: WalkStart }
);

export interface StateAnswer {
  readonly step?: WalkStep;
  /** These move to the main thread. */
  readonly buffers: ArrayBuffer[];
}

/** One thread serves the states of all groups in turn, because each thread would cost a heap of its own. */
let worker: Worker | undefined;
let lastJob: Promise<unknown> = Promise.resolve();
/** One number, shared with the thread: 1 from when it is given a job until it has left LMDB again. */
const busy = new Int32Array(new SharedArrayBuffer(4));

/** Opens an environment in the thread that writes large slices and reads snapshots. Undefined, with a warning, when that fails. */
export async function openStateThread(options: EnvironmentOptions): Promise<StateThread | undefined> {
  try {
    await enqueue({ kind: "open", options });
  } catch (error) {
    process.emitWarning(
      `large writes of the state will delay requests, because their thread did not start: ${error}`,
    );
    return undefined;
  }
  return {
    commit: async (pieces) => void (await enqueue({ kind: "commit", options, pieces })),
    walk: async (start) => (await enqueue({ kind: "walk", options, start })).step,
    close: async () => void (await enqueue({ kind: "close", options })),
  };
}

function enqueue(job: StateJob): Promise<StateAnswer> {
  const done = lastJob.then(() => run(job));
  // The answer is dropped, or its buffers would stay in memory until the next job.
  lastJob = Promise.allSettled([done]).then(() => undefined);
  return done;
}

async function run(job: StateJob): Promise<StateAnswer> {
  worker ??= new Worker(WORKER, { workerData: busy, resourceLimits: WORKER_LIMITS, execArgv: [] }).once(
    "error",
    (error) => {
      process.emitWarning(`the thread that writes the state has ended: ${error}`);
      worker = undefined;
    },
  );
  // A process that exits stops its threads, and lmdb would then wait for ever for the lock of an open transaction.
  const finishWork = (): unknown => Atomics.wait(busy, 0, 1, STORAGE_HANG_MS);
  process.once("exit", finishWork);
  Atomics.store(busy, 0, 1);
  worker.ref();
  worker.postMessage(job, job.kind === "commit" ? job.pieces : []);
  try {
    const [answer] = await once(worker, "message");
    if (typeof answer === "string") throw new Error(answer);
    return answer;
  } finally {
    process.off("exit", finishWork);
    worker?.unref();
  }
}
