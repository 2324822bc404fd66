import { spawnSync } from "node:child_process";
import t from "tap";

/** Calls a function 1,500 times in a new process, and returns the optimizer's trace. */
function traceAfter(setup: string) {
  const script = `
    import { optimizeEarly } from "${new URL("../../../src/node/daemon/compiler.js", import.meta.url)}";
    ${setup};
    function handleRequest(id) { return id + 1; }
    new Array(1500).fill(1).forEach(handleRequest);`;
  const flags = ["--trace-opt", "--input-type=module", "--eval", script];
  return spawnSync(process.execPath, flags, { encoding: "utf8" });
}

t.test("V8 accepts the flags", async (t) => {
  const { status, stderr } = traceAfter("optimizeEarly()");
  t.same([status, stderr], [0, ""]);
});

if (/^2[24]\./.test(process.versions.node))
  t.test("a function reaches TurboFan sooner", async (t) => {
    t.match(traceAfter("optimizeEarly()").stdout, /handleRequest.*TURBOFAN/);
    t.notMatch(traceAfter("").stdout, /handleRequest.*TURBOFAN/);
  });
