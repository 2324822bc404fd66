// The program of a TestProcess: it runs each file that it is sent as one test of tap.
import { writeSync } from "node:fs";
import { registerHooks } from "node:module";
import t from "tap";
import "./exact-arrays.mjs";
import { resolve } from "./tap-per-file.mjs";

registerHooks({ resolve });
// The programs that tests start are minified bundles, so their coverage would say nothing.
delete process.env.NODE_V8_COVERAGE;
t.setTimeout(0);
// tap unrefs the channel, so this keeps the process alive between files.
setInterval(() => {}, 60_000);
process.on("disconnect", () => process.exit(1));
// An error that belongs to no test ends the process. tap then says only "test unfinished", and the runner stops listening.
process.on("uncaughtExceptionMonitor", (error) => writeSync(1, `# uncaught: ${error}\n`));
process.on("message", ({ file, url }) => {
  void t.test(file, async (test) => {
    globalThis.testOfFile = test;
    await import(url);
  });
});
