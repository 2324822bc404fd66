// Preloaded into the tests and the programs that they start. These live for seconds, and each would optimize the same
// functions again, which takes about a sixth of their CPU time. Long checks and benchmarks keep V8's defaults.
const { setFlagsFromString } = process.getBuiltinModule("node:v8");

setFlagsFromString("--max-inlined-bytecode-size-cumulative=200");
