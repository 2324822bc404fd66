/** With this option V8 prints a line for each garbage collection. */
export const TRACE_COLLECTIONS = "--trace-gc";

const COLLECTION = /^\[(\d+):(\w+)\] .* MB, ([\d.]+) \/ /gm;

/** The longest pause of the process's main thread in such output. The first heap that collects is that thread's. */
export function longestCollectionMs(output: string, pid: number): number {
  let mainHeap: string | undefined;
  let longestMs = 0;
  for (const [, owner, heap, pauseMs] of output.matchAll(COLLECTION)) {
    if (Number(owner) !== pid) continue;
    mainHeap ??= heap;
    if (heap === mainHeap) longestMs = Math.max(longestMs, Number(pauseMs));
  }
  return longestMs;
}
