import { readFileSync } from "node:fs";

const CHECKS_PER_LIMIT = 10;
/** More than an idle rclone reads and writes, apart from its log. */
const IDLE_BYTES_MAX = 64 * 1024;

/** Detects a stalled rclone process. rclone's timeouts cover neither its own deadlocks nor a hung file system. */
export class Watchdog {
  readonly #timer: NodeJS.Timeout;
  /** Counting checks instead of time keeps a pause of this process from looking like a stall. */
  #idleChecks = 0;
  #counters: string | undefined;
  #explainedBytes = 0;

  constructor(pid: number | undefined, limitMs: number, onStall: () => void) {
    this.#timer = setInterval(() => {
      // The statistics stand still while rclone hashes a file, sends buffered parts, or lists a large directory.
      const bytes = ioBytesOf(pid);
      if (bytes > this.#explainedBytes + IDLE_BYTES_MAX) {
        this.#explainedBytes = bytes;
        this.onProgress();
      } else if (++this.#idleChecks > CHECKS_PER_LIMIT) onStall();
    }, limitMs / CHECKS_PER_LIMIT);
  }

  onProgress(): void {
    this.#idleChecks = 0;
  }

  onLog(line: string): void {
    this.#explainedBytes += Buffer.byteLength(line) + 1;
    const counters = line.match(/"(?:bytes|checks|deletes|listed|transfers)":\d+/g)?.join();
    if (counters === undefined || counters === this.#counters) return;
    this.#counters = counters;
    this.onProgress();
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}

/** The bytes that a process has read and written, including on sockets. Only Linux reports them. */
function ioBytesOf(pid: number | undefined): number {
  try {
    const counts = readFileSync(`/proc/${pid}/io`, "utf8").match(/(?<=^[rw]char: )\d+/gm) ?? [];
    return [...counts].reduce((sum, count) => sum + Number(count), 0);
  } catch {
    return 0;
  }
}
