import { nextTick } from "node:process";

/** Resolves once all pending promise callbacks have run, and with `needsPass` also an iteration of the event loop. */
export function settledPromises(needsPass = false): Promise<void> {
  return new Promise((resolve) => {
    if (needsPass) setImmediate(resolve);
    // A tick runs after all promise callbacks, including chained ones, but only if scheduled from one of them.
    else void Promise.resolve().then(() => nextTick(resolve));
  });
}
