import type { CurrentWatch } from "../../../client/watches/current-watch.ts";
import type { Watch } from "../../../client/watches/watch.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Timer } from "../../../core/base/seams.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import type { ChangeJob } from "./watch-command.ts";

/** A running `kvcli watch`. */
export interface Follower {
  readonly watch: Watch | CurrentWatch;
  readonly signal: AbortSignal;
  readonly job: ChangeJob | undefined;
  readonly quietMs: number | undefined;
  /** Called once the current keys are listed. */
  readonly onReady: () => void;
}

/** Closes the watch after the timeout. A watch that has not started by then fails with its own timeout error. */
export function closeInTime(watch: Watch | CurrentWatch, timeoutMs: number | undefined): Timer | undefined {
  if (timeoutMs === undefined) return undefined;
  const close = (): void => watch.close();
  return new SystemTimers().after(timeoutMs, () => void watch.started.then(close, () => undefined));
}

export function unchanged(): ProgramError {
  return new ProgramError("timed out waiting for a change", { reason: "negative", code: "unchanged" });
}
