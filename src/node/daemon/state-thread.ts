import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { VERSION } from "../../core/base/version.ts";
import { WORKER_LIMITS } from "../../system/io/worker-limits.ts";
import type { EnvironmentOptions } from "../storage/disk.ts";
import type { StateThread } from "../storage/state/lazy-thread.ts";
import { type JobKind, StateDamage, type StateJobs } from "../storage/state/state-jobs.ts";
import { ownBuffers, type StateAnswer, type StateOrder } from "./state-messages.ts";

const WORKER = new URL("./state-worker.js", import.meta.url);
/** How long an exiting process waits for the thread's current job. */
const EXIT_WAIT_MS_MAX = 10_000;

/** All groups share one state thread, because each thread needs its own heap. */
let worker: Worker | undefined;
let lastJob: Promise<unknown> = Promise.resolve();
/** A flag shared with the thread. It is 1 from the time a job is submitted until the thread returns from LMDB. */
const busy = new Int32Array(new SharedArrayBuffer(4));

/** Opens an environment in the flush and snapshot thread. On failure, logs a warning and returns undefined. */
export async function openStateThread(options: EnvironmentOptions): Promise<StateThread | undefined> {
  try {
    await enqueue({ job: "open", options, buffers: [] });
  } catch (error) {
    process.emitWarning(
      `large state writes will delay requests, because their thread failed to start: ${error}`,
    );
    return undefined;
  }
  return {
    run: <Kind extends JobKind>(
      kind: Kind,
      input: StateJobs[Kind]["input"],
      moved: readonly Uint8Array[] = [],
    ) =>
      enqueue({ job: { kind, input }, options, buffers: ownBuffers(moved) }) as Promise<
        StateJobs[Kind]["output"]
      >,
    close: async () => void (await enqueue({ job: "close", options, buffers: [] })),
  };
}

function enqueue(order: StateOrder): Promise<unknown> {
  const done = lastJob.then(() => run(order));
  // Release the result, or its buffers would stay in memory until the next job.
  lastJob = Promise.allSettled([done]).then(() => undefined);
  return done;
}

async function run(order: StateOrder): Promise<unknown> {
  worker ??= new Worker(WORKER, {
    workerData: { version: VERSION, busy },
    resourceLimits: WORKER_LIMITS,
    execArgv: [],
  }).once("error", (error) => {
    process.emitWarning(`the state writer thread exited: ${error}`);
    worker = undefined;
  });
  // Exiting stops all threads, after which lmdb would deadlock on an open transaction's lock.
  const finishWork = (): unknown => Atomics.wait(busy, 0, 1, EXIT_WAIT_MS_MAX);
  process.once("exit", finishWork);
  Atomics.store(busy, 0, 1);
  worker.ref();
  worker.postMessage(order, order.buffers);
  try {
    const [answer] = (await once(worker, "message")) as [StateAnswer];
    if ("error" in answer) throw new (answer.isDamage ? StateDamage : Error)(answer.error);
    return answer.output;
  } finally {
    process.off("exit", finishWork);
    worker?.unref();
  }
}
