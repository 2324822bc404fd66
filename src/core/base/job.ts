import type { Hint } from "./program-error.ts";

/** Long work, which shows its progress and can be interrupted. */
export interface Job {
  readonly signal: AbortSignal;
  /** `fraction` is the progress of the current stage, 0 to 1, if it is known. */
  readonly onProgress: (fraction: number | undefined, what: string) => void;
  /** Tells of something that the user should know, and that does not end the work. */
  readonly onNote: (message: string, hint?: Hint) => void;
}
