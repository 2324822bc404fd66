import type { Disk } from "../../node/storage/disk.ts";
import type { OpenStateThread, StateThread } from "../../node/storage/state/lazy-thread.ts";
import { type JobFiles, STATE_JOBS } from "../../node/storage/state/state-jobs.ts";

/** Simulates a process's state thread. Each job runs as one step between two disk waits, and reports how long it was queued. */
export function simulatedThread(
  disk: Disk,
  wait: () => Promise<void>,
  parts: Pick<JobFiles, "crypto" | "clock">,
  onQueued: (queuedMs: number) => void,
): OpenStateThread {
  let lastJob: Promise<unknown> = Promise.resolve();
  const enqueue = <Output>(job: () => Promise<Output>): Promise<Output> => {
    const sinceMs = parts.clock.nowMs();
    const answered = lastJob
      .then(() => {
        onQueued(parts.clock.nowMs() - sinceMs);
        return wait();
      })
      .then(job)
      .finally(wait);
    lastJob = answered.catch(() => undefined);
    return answered;
  };
  return (options) =>
    enqueue(async (): Promise<StateThread> => {
      const environment = disk.openEnvironment({ ...options, mode: "write" });
      const files = { ...parts, environment, sizes: disk.sizes, hasReadDisk: () => false };
      return {
        run: (kind, input) => enqueue(async () => (await STATE_JOBS[kind](files, input)).output),
        close: () => enqueue(() => environment.close()),
      };
    });
}
