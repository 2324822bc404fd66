import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import type { Timers } from "../../../core/base/seams.ts";
import type { Disk } from "../disk.ts";

const RETRY_MS = 1_000;

/** The disk of a running node. Background work waits and retries at a resource limit, because a failure would be fatal. */
export function retryingDisk(disk: Disk, timers: Timers): Disk {
  const patiently = (work: (path: string) => Promise<void>) => async (path: string) => {
    for (;;) {
      try {
        return await work(path);
      } catch (error) {
        if (machineLimitOf(error) === undefined) throw error;
        await new Promise<void>((resolve) => timers.after(RETRY_MS, resolve));
      }
    }
  };
  return {
    ...disk,
    removeInBackground: patiently(disk.removeInBackground),
    syncInBackground: patiently(disk.syncInBackground),
  };
}
