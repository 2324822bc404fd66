// The tests of an application may fake the global one.
import { performance } from "node:perf_hooks";
import type { Clock } from "../../core/base/seams.ts";

/** The machine's clocks. */
export class SystemClock implements Clock {
  nowMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }
}

/** Milliseconds on a monotonic clock that all processes of this machine share. */
export function bootMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}
