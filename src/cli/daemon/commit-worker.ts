import { parentPort, workerData } from "node:worker_threads";
import { present } from "../../base/assert.ts";
import { SystemCrypto } from "../../io/system-crypto.ts";
import { LmdbEnvironment } from "../../storage/lmdb-environment.ts";
import { unpackOperations } from "../../storage/packed-operations.ts";
import type { CommitJob } from "./commit-thread.ts";

// The thread that `openCommitThread` starts. It gets one job at a time, and answers when that is done and durable.

const port = present(parentPort ?? undefined, "this module runs in a worker thread");
const busy = workerData as Int32Array;
/** By path. lmdb shares one environment between all threads that open the same file. */
const environments = new Map<string, LmdbEnvironment>();

port.on("message", async (job: CommitJob) => {
  const failure = await perform(job).catch((error: unknown) =>
    error instanceof Error ? error.message : String(error),
  );
  Atomics.store(busy, 0, 0);
  Atomics.notify(busy, 0);
  // Transfer the buffers back, because this thread collects garbage too rarely to free them.
  port.postMessage(failure ?? job.pieces, job.pieces);
});

async function perform({ kind, options, pieces }: CommitJob): Promise<undefined> {
  if (kind === "open") return void environments.set(options.path, new LmdbEnvironment(options));
  const environment = present(environments.get(options.path), "an environment is opened before it is used");
  if (kind === "commit")
    return void environment.commitNow(unpackOperations(new SystemCrypto(), options.tables, pieces));
  environments.delete(options.path);
  await environment.close();
}
