import { setFlagsFromString } from "node:v8";

/**
 * Lets the heap grow fourfold between full collections, which is V8's own upper bound. V8 counts new buffers against
 * the limit of a node's small heap, so under load it would otherwise mark the whole heap about once a second.
 *
 * Call after all code is loaded, because cached bytecode is valid only under the flags that it was made with.
 */
export function allowHeapGrowth(): void {
  setFlagsFromString("--heap-growing-percent=300");
}
