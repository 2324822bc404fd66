import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { libc } from "../../system/io/kernel/libc.ts";

const CHECK_MS = 10_000;
/** A collection is due when the memory in use has grown by this factor. */
const GROWTH_MAX = 1.2;
/** V8 begins a full collection when buffers have grown by more than 64 MiB since the last one. */
const PRESSURE_BYTES = 80 * 1024 * 1024;

/**
 * Makes full collections rare under heavy load, and timely under light load.
 *
 * V8 counts new buffers against the limit of a node's small heap, so under load it would mark the whole heap about once a
 * second. The heap may therefore grow fourfold, which is V8's own upper bound. Light load takes minutes to reach that
 * limit, so a timer has the garbage collected earlier, and returns the freed pages that the C library would keep.
 *
 * Call after all code is loaded, because cached bytecode is valid only under the flags that it was made with.
 */
export function paceCollections(): void {
  setFlagsFromString("--heap-growing-percent=300");
  /** The least that was in use since the timer last began a collection. Undefined until the check after that. */
  let leastBytes: number | undefined = usedBytes();
  setInterval(() => {
    if (leastBytes === undefined) libc().malloc_trim?.(0);
    const bytes = usedBytes();
    leastBytes = Math.min(bytes, leastBytes ?? bytes);
    if (bytes <= GROWTH_MAX * leastBytes) return;
    leastBytes = undefined;
    beginCollection();
  }, CHECK_MS).unref();
}

/** Leaves out young objects, which go without a full collection. */
function usedBytes(): number {
  const old = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith("new_"));
  return old.reduce((sum, space) => sum + space.space_used_size, getHeapStatistics().external_memory);
}

/**
 * Node has no stable call that begins an incremental collection, and `gc()` would stop the process until all is marked.
 * A large buffer has the wanted effect. Nothing touches its pages, so it takes no memory.
 */
function beginCollection(): void {
  try {
    Buffer.allocUnsafeSlow(PRESSURE_BYTES);
  } catch {
    // The address space is limited. V8 has collected all that it could before it gave up.
  }
}
