import { setImmediate } from "node:timers/promises";
import type { Job } from "../../../core/base/job.ts";

const MIB = 2 ** 20;

/** One pass over about `totalBytes`. After each MiB, it reports progress and yields so that signals are handled. */
export class Stage {
  readonly #job: Job;
  readonly #verb: string;
  readonly #totalBytes: number;
  #bytes = 0;
  #reportedBytes = 0;

  constructor(job: Job, verb: string, totalBytes: number) {
    this.#job = job;
    this.#verb = verb;
    this.#totalBytes = totalBytes;
  }

  async advance(bytes: number): Promise<void> {
    this.#bytes += bytes;
    if (this.#bytes < this.#reportedBytes + MIB) return;
    this.#reportedBytes = this.#bytes;
    this.#job.onProgress(
      Math.min(1, this.#bytes / this.#totalBytes),
      `${this.#verb} ${Math.round(this.#bytes / MIB)} MiB`,
    );
    await setImmediate(undefined, { signal: this.#job.signal });
  }
}
