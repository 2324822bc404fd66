import { parentPort, workerData } from "node:worker_threads";
import { present } from "../../base/assert.ts";
import { LmdbEnvironment } from "../../storage/lmdb-environment.ts";
import { unpackOperations } from "../../storage/packed-operations.ts";
import type { CommitWorkerData } from "./commit-thread.ts";

// The thread that `openCommitThread` starts. It sends one message when it is ready, and one when a commit is durable. Any failure
// ends it with an error.

const port = present(parentPort ?? undefined, "this module runs in a worker thread");
const { options, busy } = workerData as CommitWorkerData;
// lmdb shares one environment between all threads that open the same file.
const environment = inLmdb(() => new LmdbEnvironment(options));

port.on("message", async (pieces: ArrayBuffer[] | "close") => {
  if (pieces === "close") {
    await environment.close();
    return port.close();
  }
  inLmdb(() => environment.commitNow(unpackOperations(options.tables, pieces)));
  // The memory goes back, because this thread collects its garbage too seldom to free it.
  port.postMessage(pieces, pieces);
});
port.postMessage("ready");

function inLmdb<Result>(work: () => Result): Result {
  try {
    return work();
  } finally {
    Atomics.store(busy, 0, 0);
    Atomics.notify(busy, 0);
  }
}
