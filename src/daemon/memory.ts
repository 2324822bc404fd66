import {
  constants,
  type NodeGCPerformanceDetail,
  type PerformanceEntry,
  PerformanceObserver,
} from "node:perf_hooks";
import { setFlagsFromString } from "node:v8";
import { libc } from "../io/kernel/libc.ts";

/** How much the heap may grow between two full collections. The upper bound is V8's own. */
const GROWTH_PERCENT_MIN = 50;
const GROWTH_PERCENT_MAX = 300;
/** The growth is chosen so that full collections are about this far apart. */
const COLLECTION_GAP_MS = 20_000;
/** A trim takes a few milliseconds, and a busy node soon needs the pages again. */
const TRIM_GAP_MS_MIN = 10_000;
/** V8 frees dead buffers in another thread, after the collection. */
const SWEEP_MS = 1000;

/**
 * Keeps the process close to the memory that it needs. V8 counts new buffers against the limit of a node's small heap,
 * so under load it would mark the whole heap about once a second. With a limit that is always high, a node under light
 * load would keep its garbage for minutes. The C library, in turn, keeps freed pages until it is told to trim them.
 *
 * Call after all code is loaded, because cached bytecode is valid only under the flags that it was made with.
 */
export function paceCollections(): void {
  let [percent, lastMs] = [GROWTH_PERCENT_MAX, performance.now()];
  setFlagsFromString(`--heap-growing-percent=${percent}`);
  new PerformanceObserver((list) => {
    if (!list.getEntries().some(isFullCollection)) return;
    const gapMs = performance.now() - lastMs;
    lastMs += gapMs;
    percent = nextGrowthPercent(percent, gapMs);
    setFlagsFromString(`--heap-growing-percent=${percent}`);
    if (gapMs >= TRIM_GAP_MS_MIN) setTimeout(() => libc().malloc_trim?.(0), SWEEP_MS).unref();
  }).observe({ type: "gc" });
}

/** The next growth, when the last two full collections were `gapMs` apart. */
export function nextGrowthPercent(percent: number, gapMs: number): number {
  // V8 has set its next limit already, so a change shows one collection late. A whole correction would oscillate.
  const corrected = Math.round(percent * Math.sqrt(COLLECTION_GAP_MS / gapMs));
  return Math.min(GROWTH_PERCENT_MAX, Math.max(GROWTH_PERCENT_MIN, corrected));
}

function isFullCollection({ detail }: PerformanceEntry & { detail?: NodeGCPerformanceDetail }): boolean {
  return detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}
