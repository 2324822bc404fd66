import { setFlagsFromString } from "node:v8";

/**
 * Lets the heap grow fourfold between full collections, which is V8's own upper bound. V8 counts new buffers against
 * the limit of a node's small heap, so under load it would otherwise mark the whole heap about once a second.
 */
const HEAP_GROWTH = "--heap-growing-percent=300";

/**
 * Optimises a function after a seventh of the usual work. Most of a node's code runs once for each batch, and would stay
 * slow for the first 7,000 of them. Later versions of V8 have a quick compiler for that phase, and lack this flag.
 */
const EARLY_OPTIMISING = process.versions.v8.startsWith("11.3.") ? " --interrupt-budget=10000" : "";

/** Call after all code is loaded, because cached bytecode is valid only under the flags that it was made with. */
export function tuneEngine(): void {
  setFlagsFromString(HEAP_GROWTH + EARLY_OPTIMISING);
}
