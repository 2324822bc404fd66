import type { Hint } from "./program-error.ts";

/** A long-running task that reports progress and can be interrupted. */
export interface Job {
  readonly signal: AbortSignal;
  /** `fraction` is the progress of the current stage, 0 to 1, if it is known. */
  readonly onProgress: (fraction: number | undefined, what: string) => void;
  /** Reports a warning. The result must be right without it; progress and advice do not belong here. */
  readonly onNote: (message: string, hint?: Hint) => void;
}
