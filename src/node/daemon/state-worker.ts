import { MessageChannel, parentPort, workerData } from "node:worker_threads";
import { present } from "../../core/base/assert.ts";
import { expectOwnVersion } from "../../core/base/version.ts";
import { watchDiskReads } from "../../system/io/disk-reads.ts";
import { SystemClock } from "../../system/io/system-clock.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { LmdbEnvironment } from "../storage/lmdb/lmdb-environment.ts";
import { SIZES } from "../storage/sizes.ts";
import { type JobFiles, type JobKind, STATE_JOBS, StateDamage } from "../storage/state/state-jobs.ts";
import { ownBuffers, type StateAnswer, type StateOrder } from "./state-messages.ts";

// The worker started by `openStateThread`. It runs one job at a time, and responds once the result is durable.

const port = present(parentPort ?? undefined, "this module runs in a worker thread");
const crypto = new SystemCrypto();
expectOwnVersion(workerData);
const { busy } = workerData as { readonly busy: Int32Array };
/** By path. lmdb shares one environment between all threads that open the same file. */
const states = new Map<string, JobFiles>();
const hasReadDisk = watchDiskReads();
const clock = new SystemClock();
/** A buffer that is transferred to a closed port is freed immediately. */
const drain = new MessageChannel().port1;
drain.close();

port.on("message", async (order: StateOrder) => {
  const answer = await perform(order).catch((error: unknown): StateAnswer => {
    return {
      error: error instanceof Error ? error.message : String(error),
      isDamage: error instanceof StateDamage,
    };
  });
  Atomics.store(busy, 0, 0);
  Atomics.notify(busy, 0);
  port.postMessage(answer, "error" in answer ? [] : answer.buffers);
});

async function perform<Kind extends JobKind>({ job, options }: StateOrder<Kind>): Promise<StateAnswer> {
  if (job === "open")
    states.set(options.path, {
      environment: new LmdbEnvironment(options),
      crypto,
      clock,
      hasReadDisk,
      sizes: SIZES,
    });
  const files = present(states.get(options.path), "an environment is opened before it is used");
  if (job === "close") {
    states.delete(options.path);
    await files.environment.close();
  }
  if (typeof job === "string") return { output: undefined, buffers: [] };
  const { output, moved, spent = [] } = await STATE_JOBS[job.kind](files, job.input);
  drain.postMessage(undefined, ownBuffers(spent));
  return { output, buffers: ownBuffers(moved) };
}
