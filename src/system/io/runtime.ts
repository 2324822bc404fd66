/** Bun and Deno emulate Node's modules, but not their internals. kvd loads no native code there. */
export const IS_NODE = !("bun" in process.versions || "deno" in process.versions);

// An older Node would load the library, and fail later with a TypeError. So its entry imports this file first.
if (IS_NODE && Number.parseInt(process.versions.node, 10) < 26)
  throw new Error(`kvd needs Node 26 or later, but ${process.execPath} is ${process.version}`);
