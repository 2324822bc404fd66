import { getHeapStatistics } from "node:v8";

/** Like `process.memoryUsage`, but never throws. That function opens a file, so when descriptors run out, `rss` is the peak value. */
export function memoryUsage(): NodeJS.MemoryUsage {
  try {
    return process.memoryUsage();
  } catch {
    const heap = getHeapStatistics();
    return {
      rss: 1024 * process.resourceUsage().maxRSS,
      heapTotal: heap.total_heap_size,
      heapUsed: heap.used_heap_size,
      external: heap.external_memory,
      arrayBuffers: 0,
    };
  }
}

/** The size at which V8 ends the process. It depends on the machine's memory and on `--max-old-space-size`. */
export function heapBytesMax(): number {
  return getHeapStatistics().heap_size_limit;
}
