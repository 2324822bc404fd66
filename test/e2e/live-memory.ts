// Preloaded into a daemon that runs with --expose-gc. On SIGUSR2 it logs the bytes that are still reachable. Unlike the
// resident size, this metric does not depend on the timing of the garbage collector or the allocator.
import { writeSync } from "node:fs";

process.on("SIGUSR2", () => {
  // The second collection waits until the buffers that the first one found dead are freed.
  gc?.();
  gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  writeSync(2, `live bytes: ${heapUsed + arrayBuffers}\n`);
});
