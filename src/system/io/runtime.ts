/** Bun and Deno emulate Node's modules, but not their internals. kvd loads no native code there. */
export const IS_NODE = !("bun" in process.versions || "deno" in process.versions);
