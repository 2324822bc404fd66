import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { STORAGE_HANG_MS } from "../../base/limits.ts";
import type { CommitThread } from "../../storage/large-commits.ts";
import type { EnvironmentOptions } from "../../storage/lmdb-environment.ts";

const WORKER = new URL("./commit-worker.js", import.meta.url);
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 6, codeRangeSizeMb: 16 };

/** One piece of work for the thread. It answers with the pieces, or with the text of an error. */
export interface CommitJob {
  readonly kind: "open" | "commit" | "close";
  readonly options: EnvironmentOptions;
  readonly pieces: ArrayBuffer[];
}

/** One thread serves the states of all groups in turn, because each thread would cost a heap of its own. */
let worker: Worker | undefined;
let lastJob: Promise<unknown> = Promise.resolve();
/** One number, shared with the thread: 1 from when it is given a job until it has left LMDB again. */
const busy = new Int32Array(new SharedArrayBuffer(4));

/** Opens an environment in the thread that writes large slices. Undefined, with a warning, when that fails. */
export async function openCommitThread(options: EnvironmentOptions): Promise<CommitThread | undefined> {
  const enqueue = (kind: CommitJob["kind"], pieces: ArrayBuffer[] = []): Promise<void> => {
    const done = lastJob.then(() => run({ kind, options, pieces }));
    lastJob = done.catch(() => undefined);
    return done;
  };
  try {
    await enqueue("open");
  } catch (error) {
    process.emitWarning(
      `large writes of the state will delay requests, because their thread did not start: ${error}`,
    );
    return undefined;
  }
  return { commit: (pieces) => enqueue("commit", pieces), close: () => enqueue("close") };
}

async function run(job: CommitJob): Promise<void> {
  worker ??= new Worker(WORKER, { workerData: busy, resourceLimits: WORKER_LIMITS, execArgv: [] }).once(
    "error",
    () => {
      worker = undefined;
    },
  );
  // A process that exits stops its threads, and lmdb would then wait for ever for the lock of an open transaction.
  const finishWork = (): unknown => Atomics.wait(busy, 0, 1, STORAGE_HANG_MS);
  process.once("exit", finishWork);
  Atomics.store(busy, 0, 1);
  worker.ref();
  worker.postMessage(job, job.pieces);
  try {
    const [answer] = await once(worker, "message");
    if (typeof answer === "string") throw new Error(answer);
  } finally {
    process.off("exit", finishWork);
    worker?.unref();
  }
}
