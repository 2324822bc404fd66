import { setFlagsFromString } from "node:v8";
import type { Timers } from "../base/seams.ts";

/** A node that has scheduled this many turns has real work. An idle one schedules next to none. */
const BUSY_TURNS = 500;

/**
 * Lets the heap grow fourfold between full collections, which is V8's own upper bound. V8 counts new buffers against
 * the limit of a node's small heap, so under load it would otherwise mark the whole heap about once a second.
 *
 * Call after all code is loaded, because cached bytecode is valid only under the flags that it was made with.
 */
export function allowHeapGrowth(): void {
  setFlagsFromString("--heap-growing-percent=300");
}

/**
 * The same timers, which let V8 optimise a function after a seventh of the usual work once the node is busy. Most of a
 * node's code runs once for each batch, and would stay slow for the first 7,000 of them. An idle node would only pay
 * for the compiler. Later versions of V8 have a quick compiler for that phase, and lack this flag.
 */
export function optimisingWhenBusy(timers: Timers): Timers {
  if (!process.versions.v8.startsWith("11.3.")) return timers;
  let turns = 0;
  return {
    after: (delayMs, action) => timers.after(delayMs, action),
    every: (periodMs, action) => timers.every(periodMs, action),
    soon(action) {
      if (++turns === BUSY_TURNS) setFlagsFromString("--interrupt-budget=10000");
      timers.soon(action);
    },
  };
}
