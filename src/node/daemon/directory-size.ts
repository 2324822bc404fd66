import { readdir, stat } from "node:fs/promises";
import type { Clock, Timers } from "../../core/base/seams.ts";
import { DATA_FILE, LOG_DIRECTORY } from "../storage/format/schema.ts";
import { BALLAST_FILE } from "./ballast.ts";

const STAT_BLOCK_BYTES = 512;
/** How long a status request waits for a new measurement before using the previous one, in case the disk has stalled. */
const WAIT_MS = 400;
/** A measurement is reused for this many times as long as it took, so that walks take at most a tenth of the time. */
const REUSE_FACTOR = 10;
const REUSE_MS_MAX = 5000;

/** The size of the data directory, for the status. It is measured only when somebody asks, and requests share a measurement. */
export class DirectorySize {
  readonly #walk: () => Promise<number>;
  readonly #system: { readonly clock: Pick<Clock, "nowMs">; readonly timers: Pick<Timers, "after"> };
  #bytes: number | undefined;
  #latest: { readonly stage: string; readonly ready: Promise<void>; expiresMs: number } | undefined;

  constructor(walk: () => Promise<number>, clock: Pick<Clock, "nowMs">, timers: Pick<Timers, "after">) {
    this.#walk = walk;
    this.#system = { clock, timers };
  }

  /**
   * Refreshes the measurement when the defragmenter's `stage` has changed, so that a status shows the new size as soon as a
   * defragmentation ends.
   */
  async bytes(stage: string): Promise<number | undefined> {
    if (this.#latest?.stage !== stage || this.#system.clock.nowMs() >= this.#latest.expiresMs)
      this.#measure(stage);
    await this.#latest?.ready;
    return this.#bytes;
  }

  #measure(stage: string): void {
    const { clock, timers } = this.#system;
    const startMs = clock.nowMs();
    const ready = new Promise<void>((resolve) => {
      const timer = timers.after(WAIT_MS, resolve);
      void this.#walk().then((bytes) => {
        timer.cancel();
        resolve();
        if (this.#latest?.ready !== ready) return;
        this.#bytes = bytes;
        this.#latest.expiresMs =
          clock.nowMs() + Math.min(REUSE_MS_MAX, REUSE_FACTOR * (clock.nowMs() - startMs));
      });
    });
    this.#latest = { stage, ready, expiresMs: Number.POSITIVE_INFINITY };
  }
}

/**
 * The disk usage of a directory, as `du` reports it, without the space that `ballast.ts` sets aside. Runs on Node's thread pool.
 * Files deleted meanwhile count as empty.
 */
export async function directoryBytes(path: string): Promise<number> {
  try {
    const stats = await stat(path);
    if (path.endsWith(`/${LOG_DIRECTORY}/${DATA_FILE}`))
      return Math.min(stats.size, STAT_BLOCK_BYTES * stats.blocks);
    const names = stats.isDirectory() ? (await readdir(path)).filter((name) => name !== BALLAST_FILE) : [];
    const sizes = await Promise.all(names.map((name) => directoryBytes(`${path}/${name}`)));
    return sizes.reduce((sum, bytes) => sum + bytes, STAT_BLOCK_BYTES * stats.blocks);
  } catch {
    return 0;
  }
}
