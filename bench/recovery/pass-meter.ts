// Loaded into a node before its own code. It prints `pass PID WALL_MS PROCESSOR_MS` for each long pass of the event loop.
import { openSync, readSync, writeSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

const SHORT_MS = 5;

if (isMainThread) {
  const schedstat = openSync("/proc/thread-self/schedstat", "r");
  const text = Buffer.alloc(64);
  const now = () => ({
    wallMs: performance.now(),
    processorMs:
      Number.parseInt(text.toString("latin1", 0, readSync(schedstat, text, 0, text.length, 0)), 10) / 1e6,
  });
  let last = now();
  setInterval(() => {
    const [before, after] = [last, now()];
    last = after;
    const wallMs = after.wallMs - before.wallMs;
    if (wallMs > SHORT_MS)
      writeSync(1, `pass ${process.pid} ${wallMs} ${after.processorMs - before.processorMs}\n`);
  }, 1).unref();
}
