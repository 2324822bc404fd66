import { once } from "node:events";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { present } from "../../src/core/base/assert.ts";
import { childrenOf, memoryOf } from "../../test/framework/processes/process-usage.ts";
import { startChild } from "../../test/framework/processes/processes.ts";
import type { Work } from "./work-meter.ts";

const METER = join(import.meta.dirname, "work-meter.js");
const SAMPLE_MS = 50;

export interface KvadmRun extends Readonly<Work> {
  readonly seconds: number;
  /** Peak anonymous memory, without and with child processes. */
  readonly ownMiB: number;
  readonly totalMiB: number;
}

/** Measures one command of a built checkout. Rejects if it fails. */
export async function measureKvadm(
  checkout: string,
  words: readonly string[],
  options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv },
): Promise<KvadmRun> {
  const startMs = performance.now();
  const child = startChild([process.execPath, "--require", METER, join(checkout, "bin/kvadm"), ...words], {
    ...options,
    stdio: ["ignore", "ignore", "inherit", "pipe"],
  });
  const pid = present(child.pid, "it has started");
  const peak = { ownMiB: 0, totalMiB: 0 };
  const sampling = setInterval(() => {
    try {
      const ownMiB = memoryOf(pid).anonymousMiB;
      peak.ownMiB = Math.max(peak.ownMiB, ownMiB);
      peak.totalMiB = Math.max(
        peak.totalMiB,
        childrenOf(pid).reduce((sum, one) => sum + memoryOf(one).anonymousMiB, ownMiB),
      );
    } catch {
      // A process has ended meanwhile.
    }
  }, SAMPLE_MS);
  const [[code], work] = await Promise.all([once(child, "exit"), text(child.stdio[3] as Readable)]);
  clearInterval(sampling);
  if (code !== 0) throw new Error(`kvadm ${words.join(" ")} failed`);
  return { seconds: (performance.now() - startMs) / 1000, ...peak, ...(JSON.parse(work) as Work) };
}
