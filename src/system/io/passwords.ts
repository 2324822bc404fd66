import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { unescapedBytes } from "../../core/base/text/escaped-text.ts";
import { UNMATCHED_HASH } from "../../core/base/verifier.ts";
import { WORKER_LIMITS } from "./worker-limits.ts";

// bcrypt takes about 100 ms, so it runs in a lazily started worker thread.

export type PasswordJob = { readonly password: Uint8Array } & (
  | { readonly hash: string }
  | { readonly cost: number }
);

/** etcd's default. */
const COST = 10;
/** Enough rounds for V8 to optimize the WebAssembly, which takes effect only from the next call. */
const WARM_UP_COST = 6;
/** bcrypt ignores any further bytes. */
export const PASSWORD_BYTES_MAX = 72;

let worker: Worker | undefined;
let lastJob: Promise<unknown> = Promise.resolve();

/** Validates a password. */
export function passwordProblem(password: string): string | undefined {
  if (unescapedBytes(password).length <= PASSWORD_BYTES_MAX) return undefined;
  return `a password must be at most ${PASSWORD_BYTES_MAX} bytes, because bcrypt ignores the rest`;
}

/** The password must not be empty, here and in `matchesPassword`. */
export async function hashPassword(password: string): Promise<string> {
  return String(await enqueue({ password: passwordBytes(password), cost: COST }));
}

/** Returns false if there is no hash, without revealing that through timing. */
export async function matchesPassword(password: string, hash = UNMATCHED_HASH): Promise<boolean> {
  return (await enqueue({ password: passwordBytes(password), hash })) === true;
}

/** Starts the thread unless it is running, so that the first check costs no more than later ones. */
export function warmUpPasswords(): void {
  // If the thread cannot start, the next check tries again and reports the error.
  if (worker === undefined)
    enqueue({ password: Uint8Array.of(1), cost: WARM_UP_COST }).catch(() => undefined);
}

/** The part of a password that bcrypt reads. */
export function passwordBytes(password: string): Uint8Array {
  return unescapedBytes(password).slice(0, PASSWORD_BYTES_MAX);
}

function enqueue(job: PasswordJob): Promise<unknown> {
  const done = lastJob.then(() => run(job));
  lastJob = Promise.allSettled([done]);
  return done;
}

async function run(job: PasswordJob): Promise<unknown> {
  worker ??= new Worker(new URL("./password-worker.js", import.meta.url), {
    execArgv: [],
    resourceLimits: WORKER_LIMITS,
  }).once("error", () => {
    worker = undefined;
  });
  worker.ref();
  worker.postMessage(job);
  try {
    return (await once(worker, "message"))[0];
  } finally {
    worker?.unref();
  }
}
