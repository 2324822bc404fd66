import { nextTick } from "node:process";

/** After this many calls the event loop gets a pass, so that signals and other input are noticed. */
const CALLS_PER_PASS = 256;

let calls = 0;

/** Resolves once all pending callbacks of promises have run. Most calls need no pass of the event loop. */
export function settledPromises(): Promise<void> {
  calls++;
  return new Promise((resolve) => {
    if (calls % CALLS_PER_PASS === 0) setImmediate(resolve);
    // A tick runs after all callbacks of promises, including those that they lead to, but only if one of them asked for it.
    else void Promise.resolve().then(() => nextTick(resolve));
  });
}
