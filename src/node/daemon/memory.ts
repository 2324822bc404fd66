import { existsSync, readFileSync } from "node:fs";
import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { libc } from "../../system/io/kernel/libc.ts";
import type { Log } from "../runtime/base/log.ts";

/**
 * The size of each young-generation semi-space. Under load Node would let them grow to 32 MiB or
 * more. Halving it saves no memory, because more buffers are then promoted.
 */
const SEMI_SPACE_BYTES = 8 * 1024 * 1024;
const CHECK_MS = 10_000;
const TRIM_MS = 1_000;
/** A collection is triggered when memory usage grows by this factor. */
const GROWTH_MAX = 1.2;
/** V8 begins a full collection when buffers have grown by more than 64 MiB since the last one. */
const PRESSURE_BYTES = 80 * 1024 * 1024;

/** Buffers beyond this size do not raise the garbage that may pile up between two full collections. */
const PACING_BUFFER_BYTES_MAX = 96 * 1024 * 1024;

/** Only large tables, such as a million leases, take the heap beyond this size. Their node has less room for garbage. */
const SMALL_HEAP_BYTES = 96 * 1024 * 1024;

/** Thread stacks count against the data limit too. A single node with large values crashes at about half of this or less. */
const DATA_HEADROOM_BYTES_MIN = 448 * 1024 * 1024;

/** V8 aborts without running any handler when an allocation fails, so the warning has to be logged in advance. */
export function warnOfMemoryLimit(log: Log): void {
  const numberIn = (file: string, pattern: RegExp): number =>
    Number(existsSync(file) ? pattern.exec(readFileSync(file, "utf8"))?.[1] : Number.NaN);
  const bytes = numberIn("/proc/self/limits", /^Max data size\s+(\d+)/m);
  // Node starts with more than 500 MB that count against the limit.
  const usedBytes = 1024 * numberIn("/proc/self/status", /^VmData:\s+(\d+)/m);
  const advice =
    "under load the node may run out of memory and crash; raise ulimit -d, or LimitDATA= in its unit";
  if (bytes - usedBytes < DATA_HEADROOM_BYTES_MIN)
    log("warning", "memory_limited", { limit_bytes: bytes, advice });
}

/**
 * Freezes the young generation's size until `paceCollections` is called. Verifying a large store blocks the event loop,
 * so growth could not be stopped in time, and V8 does not shrink the generation on a busy node.
 */
export function holdYoungGeneration(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
}

/**
 * Limits uncollected garbage in this process and its threads, regardless of how it was started.
 *
 * Most of that garbage is buffers, and the C allocator retains their peak memory. V8 counts buffers against the limit
 * of a small heap, and by itself would mark all of it about once a second under load. So a small heap may double between
 * full collections. Fourfold growth would halve their number again, but cost the gateway 40 MiB. Under light load the
 * limit takes minutes to reach, so a timer collects earlier and releases the freed pages.
 */
export function paceCollections(): void {
  followCollections(() => `--heap-growing-percent=${heapGrowthPercent()}`);
  followCollections(() => `--semi-space-growth-factor=${youngGrowthFactor()}`);
  // Garbage leaves holes between a growing table's entries. Only this mode compacts them, or they would outgrow the table.
  setFlagsFromString("--compaction-max-evacuated-bytes-mb-for-optimize-memory=24");
  followCollections(() =>
    getHeapStatistics().used_heap_size > SMALL_HEAP_BYTES ? "--memory-saver-mode" : "--no-memory-saver-mode",
  );
  /** The lowest memory usage since the timer last started a collection. Undefined until the next check. */
  let leastBytes: number | undefined = usedBytes();
  setInterval(() => {
    if (leastBytes === undefined) libc().malloc_trim?.(0);
    const bytes = usedBytes();
    leastBytes = Math.min(bytes, leastBytes ?? bytes);
    if (bytes <= GROWTH_MAX * leastBytes) return;
    leastBytes = undefined;
    beginCollection();
  }, CHECK_MS).unref();
  // Large buffers fragment the allocator's memory, so that a burst of them would take twice their size.
  setInterval(() => {
    if (getHeapStatistics().external_memory > PACING_BUFFER_BYTES_MAX) libc().malloc_trim?.(0);
  }, TRIM_MS).unref();
}

/** Sets a flag that V8 reads at each collection, now and after each one. */
function followCollections(wanted: () => string): void {
  let current: string | undefined;
  const adjust = (): void => {
    const next = wanted();
    if (next !== current) setFlagsFromString(next);
    current = next;
  };
  adjust();
  new PerformanceObserver(adjust).observe({ type: "gc" });
}

/** The growth applies to buffers too. Doubling those of a burst of large values would take hundreds of MB. */
function heapGrowthPercent(): number {
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  const share = (heapBytes + Math.min(bufferBytes, PACING_BUFFER_BYTES_MAX)) / (heapBytes + bufferBytes);
  return 10 * Math.max(2, Math.ceil(10 * share * Math.min(1, SMALL_HEAP_BYTES / heapBytes) ** 2));
}

/** V8 reads `--max-semi-space-size` only at startup. It also shrinks an idle generation, which must be able to grow back. */
function youngGrowthFactor(): number {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  const bytes = (young?.space_used_size ?? 0) + (young?.space_available_size ?? 0);
  return 2 * bytes <= SEMI_SPACE_BYTES ? 2 : 1;
}

/** Excludes young objects, which are freed without a full collection. */
function usedBytes(): number {
  const old = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith("new_"));
  return old.reduce((sum, space) => sum + space.space_used_size, getHeapStatistics().external_memory);
}

/**
 * Node has no stable API to start an incremental collection, and `gc()` would block until marking completes. Allocating
 * a large buffer triggers one. Its pages are never touched, so it uses no memory.
 */
function beginCollection(): void {
  try {
    Buffer.allocUnsafeSlow(PRESSURE_BYTES);
  } catch {
    // Out of address space. V8 has already collected all it could before failing.
  }
}
