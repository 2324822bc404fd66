import { nextTick } from "node:process";

/** Yields to the event loop after this many calls, so that signals and other input are handled. */
const CALLS_PER_PASS = 256;

let calls = 0;

/** Resolves once all pending promise callbacks have run. Most calls do not need an event loop iteration, but Node's streams do. */
export function settledPromises(hasStreams = false): Promise<void> {
  calls++;
  return new Promise((resolve) => {
    if (hasStreams || calls % CALLS_PER_PASS === 0) setImmediate(resolve);
    // A tick runs after all promise callbacks, including chained ones, but only if scheduled from one of them.
    else void Promise.resolve().then(() => nextTick(resolve));
  });
}
