import { libc } from "./kernel/libc.ts";
import { pause } from "./system-timers.ts";

/** Minimum memory growth before a garbage collection, which takes tens of milliseconds. */
const GROWTH_BYTES = 4 * 1024 * 1024;

/** Returns memory to the system for a process that works in bursts. V8 and the C library would retain the peak allocation. */
export class IdleMemory {
  #keptBytes = 0;

  /** Call when a burst has ended. May pause the process for a full garbage collection. */
  async release(): Promise<void> {
    if (!process.features.inspector || process.memoryUsage.rss() < this.#keptBytes + GROWTH_BYTES) return;
    // Unlike `gc()`, this collection needs no flag, and also shrinks the heap. A session within the process opens no port.
    const { Session } = await import("node:inspector");
    const session = new Session();
    session.connect();
    await new Promise((resolve) => session.post("HeapProfiler.collectGarbage", resolve));
    // V8 calls back from inside the collection, and the session must outlive that call.
    await pause(0);
    session.disconnect();
    libc().malloc_trim?.(0);
    this.#keptBytes = process.memoryUsage.rss();
  }
}
