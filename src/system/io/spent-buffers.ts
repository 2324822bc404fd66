import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { IS_NODE } from "./runtime.ts";

/** With less, the buffers in flight would survive two collections and be promoted. */
const GROWTH_BYTES = 12 * 2 ** 20;

let collect: ((options: { type: "minor" }) => void) | undefined;
/** V8 frees buffers in the background, so their total reaches its minimum some time after a collection. */
let leastBytes = Number.POSITIVE_INFINITY;

/**
 * Call for each piece of a bulk transfer, to free its garbage with cheap young collections. Node's sockets and ciphers
 * allocate a buffer per call, and V8 counts those against the limit of a tool's small heap. Node reaches that
 * limit before their own young collection is due, and would mark the whole heap every few megabytes.
 */
export function collectSpentBuffers(): void {
  if (!IS_NODE) return;
  const bytes = getHeapStatistics().external_memory;
  leastBytes = Math.min(leastBytes, bytes);
  if (bytes < leastBytes + GROWTH_BYTES) return;
  leastBytes = Number.POSITIVE_INFINITY;
  collect ??= exposeCollector();
  collect?.({ type: "minor" });
}

/** Only a large transfer gets here, because cached bytecode is valid only under the flags it was compiled with. */
function exposeCollector(): typeof collect {
  // A tool's heap is larger than GROWTH_BYTES, so this leaves room for that much garbage below its limit.
  setFlagsFromString("--heap-growing-percent=100");
  setFlagsFromString("--expose-gc");
  return runInNewContext("globalThis.gc");
}
