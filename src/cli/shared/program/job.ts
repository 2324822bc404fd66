import type { Job } from "../../../core/base/job.ts";
import { EndSignals } from "../../../system/processes/signals.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { Run } from "./command.ts";
import { Interrupted } from "./error-report.ts";
import { withHint } from "./hints.ts";
import { warn } from "./output.ts";

/** Runs a job. After a signal it rejects with `interrupted` and the `consequence`. */
export async function runJob<T>(
  run: Run,
  consequence: string,
  work: (job: Job, clearProgress: () => void) => Promise<T>,
): Promise<T> {
  using interruption = new EndSignals();
  using progress = new ProgressLine(run.terminal, () => performance.now());
  const onProgress: Job["onProgress"] = (fraction, what) => {
    if (!run.args.flag("quiet")) progress.show(fraction, what);
  };
  const onNote: Job["onNote"] = (message, hint) => {
    progress.clear();
    warn(run, withHint(message, hint));
  };
  try {
    const signal = run.timeUp ? AbortSignal.any([interruption.signal, run.timeUp]) : interruption.signal;
    return await work({ signal, onProgress, onNote }, () => progress.clear());
  } catch (error) {
    const { status } = interruption;
    throw status === undefined ? error : new Interrupted(`interrupted; ${consequence}`, status, error);
  }
}
