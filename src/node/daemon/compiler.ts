import { setFlagsFromString } from "node:v8";

/** The Node versions on which the flags were measured. V8 prints an error for a flag that it does not know. */
const NODE_VERSIONS = [22, 24];

/**
 * Makes V8 optimize the request path after about 1,000 requests. By default that takes about 15,000, which a store of settings
 * may never see between restarts. A still lower threshold would compile startup code. Maglev is turned off, because
 * TurboFan would replace its output almost at once.
 *
 * Call after startup. Cached bytecode is valid only under the flags it was compiled with.
 */
export function optimizeEarly(): void {
  if (!NODE_VERSIONS.includes(Number.parseInt(process.versions.node, 10))) return;
  setFlagsFromString("--invocation-count-for-turbofan=400");
  setFlagsFromString("--no-maglev");
  // Leaves more CPU time for the requests that arrive meanwhile.
  setFlagsFromString("--concurrent-turbofan-max-threads=1");
}
