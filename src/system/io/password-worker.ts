// The worker thread for passwords.ts. It runs one job at a time.
import { randomBytes } from "node:crypto";
import { parentPort } from "node:worker_threads";
import { bcrypt, bcryptVerify } from "hash-wasm";
import type { PasswordJob } from "./passwords.ts";

const SALT_BYTES = 16;

parentPort?.on("message", async (job: PasswordJob) =>
  parentPort?.postMessage(
    await ("hash" in job
      ? bcryptVerify(job)
      : bcrypt({ password: job.password, costFactor: job.cost, salt: randomBytes(SALT_BYTES) })),
  ),
);
