import { parentPort, workerData } from "node:worker_threads";
import { present } from "../../base/assert.ts";
import { SystemCrypto } from "../../io/system-crypto.ts";
import { LmdbEnvironment } from "../../storage/lmdb-environment.ts";
import { unpackOperations } from "../../storage/packed-operations.ts";
import { walkLatest } from "../../storage/snapshot-rows.ts";
import type { StateAnswer, StateJob } from "./state-thread.ts";

// The thread that `openStateThread` starts. It gets one job at a time, and answers when that is done and durable.

const port = present(parentPort ?? undefined, "this module runs in a worker thread");
const crypto = new SystemCrypto();
const busy = workerData as Int32Array;
/** By path. lmdb shares one environment between all threads that open the same file. */
const environments = new Map<string, LmdbEnvironment>();

port.on("message", async (job: StateJob) => {
  const answer = await perform(job).catch((error: unknown) =>
    error instanceof Error ? error.message : String(error),
  );
  Atomics.store(busy, 0, 0);
  Atomics.notify(busy, 0);
  port.postMessage(answer, typeof answer === "string" ? [] : answer.buffers);
});

async function perform(job: StateJob): Promise<StateAnswer> {
  const { path, tables } = job.options;
  if (job.kind === "open") environments.set(path, new LmdbEnvironment(job.options));
  const environment = present(environments.get(path), "an environment is opened before it is used");
  switch (job.kind) {
    case "open":
      return { buffers: [] };
    case "commit":
      environment.commitNow(unpackOperations(crypto, tables, job.pieces));
      // The buffers go back, because this thread collects garbage too rarely to free them.
      return { buffers: job.pieces };
    case "walk": {
      const step = walkLatest(crypto, environment, job.start);
      return { step, buffers: [step.stream.buffer] };
    }
    case "close":
      environments.delete(path);
      await environment.close();
      return { buffers: [] };
  }
}
