import { parentPort, workerData } from "node:worker_threads";
import { present } from "../base/assert.ts";
import { expectOwnVersion } from "../cli/version.ts";
import { SystemCrypto } from "../io/system-crypto.ts";
import { type SealingBatch, sealBatch } from "./sealing-batch.ts";

// The thread that `SealingThread` starts. It answers each batch with that batch, and says when it is ready.

expectOwnVersion(workerData);
const port = present(parentPort ?? undefined, "this module runs in a worker thread");
const crypto = new SystemCrypto();

port.on("message", (batch: SealingBatch) => {
  sealBatch(crypto, batch);
  port.postMessage({ ...batch, keys: [] }, [batch.bytes.buffer]);
});
port.postMessage("ready");
