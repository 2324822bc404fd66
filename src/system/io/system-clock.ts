// An application's tests may mock the global.
import { performance } from "node:perf_hooks";
import { runInNewContext, runInThisContext } from "node:vm";
import type { Clock } from "../../core/base/seams.ts";

/**
 * A jump in a mocked `Date` would look like a system suspend and invalidate all leases. So the function is captured at
 * import, and from outside Jest's sandbox, which may have faked it even earlier. Bun fakes the time inside the
 * function, but only for the context that runs the test.
 */
const realNow: () => number =
  "bun" in process.versions ? runInNewContext("Date.now") : runInThisContext("Date.now");

/** The system clocks. */
export class SystemClock implements Clock {
  nowMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return realNow();
  }
}

/** Milliseconds on a system-wide monotonic clock. */
export function bootMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}
