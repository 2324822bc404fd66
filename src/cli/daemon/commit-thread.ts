import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { STORAGE_HANG_MS } from "../../base/limits.ts";
import type { CommitThread } from "../../storage/large-commits.ts";
import type { EnvironmentOptions } from "../../storage/lmdb-environment.ts";

const WORKER = new URL("./commit-worker.js", import.meta.url);
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 6, codeRangeSizeMb: 16 };

/** The arguments of the thread. */
export interface CommitWorkerData {
  readonly options: EnvironmentOptions;
  /** One shared number: 1 from when the thread is given work until it has left LMDB again. */
  readonly busy: Int32Array;
}

/** Starts the thread that writes large slices of the state. Undefined, with a warning, when it does not start. */
export async function openCommitThread(options: EnvironmentOptions): Promise<CommitThread | undefined> {
  const busy = new Int32Array(new SharedArrayBuffer(4)).fill(1);
  const workerData: CommitWorkerData = { options, busy };
  let worker: Worker;
  try {
    worker = new Worker(WORKER, { workerData, resourceLimits: WORKER_LIMITS, execArgv: [] });
    await answerOf(worker, busy);
  } catch (error) {
    process.emitWarning(
      `large writes of the state will delay requests, because their thread did not start: ${error}`,
    );
    return undefined;
  }
  return {
    commit: (pieces) => {
      Atomics.store(busy, 0, 1);
      worker.postMessage(pieces, pieces);
      return answerOf(worker, busy);
    },
    close: async () => {
      worker.postMessage("close");
      await once(worker, "exit");
    },
  };
}

/** Rejects when the thread fails. */
async function answerOf(worker: Worker, busy: Int32Array): Promise<void> {
  // A process that exits stops its threads, and lmdb would then wait for ever for the lock of an open transaction.
  const finishWork = (): unknown => Atomics.wait(busy, 0, 1, STORAGE_HANG_MS);
  process.once("exit", finishWork);
  try {
    await once(worker, "message");
  } finally {
    process.off("exit", finishWork);
  }
}
