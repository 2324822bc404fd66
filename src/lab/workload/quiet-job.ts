import type { Job } from "../../core/base/job.ts";

/** A job of the backup tools that is never interrupted, and reports nothing. */
export const QUIET_JOB: Job = {
  // Node warns of a signal with more than ten listeners, and each open request adds one.
  get signal() {
    return new AbortController().signal;
  },
  onProgress: () => undefined,
  onNote: () => undefined,
};
