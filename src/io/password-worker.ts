// The thread behind passwords.ts. It answers each job in turn.
import { parentPort } from "node:worker_threads";
import { compareSync, hashSync } from "bcryptjs";
import type { PasswordJob } from "./passwords.ts";

parentPort?.on("message", (job: PasswordJob) =>
  parentPort?.postMessage(
    "hash" in job ? compareSync(job.password, job.hash) : hashSync(job.password, job.cost),
  ),
);
