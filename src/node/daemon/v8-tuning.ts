import { setFlagsFromString } from "node:v8";
import { paceCollections } from "./memory.ts";

/**
 * By default, V8 delays a function's optimization by 500 calls whenever it meets a new kind of argument, so a lightly used
 * cluster would run unoptimized for days. V8 does not document these flags, so a test checks that it still has them.
 */
export const EARLY_OPTIMIZATION_FLAGS = {
  "--minimum-invocations-after-ic-update": 50,
  "--invocation-count-for-maglev": 100,
  "--invocation-count-for-feedback-allocation": 1,
};

/** For a server process. Call after all code is loaded, because cached bytecode is valid only under the flags it was compiled with. */
export function tuneV8(): void {
  paceCollections();
  for (const [flag, value] of Object.entries(EARLY_OPTIMIZATION_FLAGS))
    setFlagsFromString(`${flag}=${value}`);
}
