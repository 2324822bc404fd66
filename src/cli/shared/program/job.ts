import { rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ProgramError } from "../../../base/program-error.ts";
import { local } from "../../../files/whole-file.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { Run } from "./command.ts";
import { EndSignals } from "./signals.ts";

/** Long work, which shows its progress and can be interrupted. */
export interface Job {
  readonly signal: AbortSignal;
  /** `fraction` is the progress of the current stage, 0 to 1, if it is known. */
  readonly onProgress: (fraction: number | undefined, what: string) => void;
}

/** Runs a job. After a signal it rejects with `interrupted` and the `consequence`. */
export async function runJob<T>(run: Run, consequence: string, work: (job: Job) => Promise<T>): Promise<T> {
  const interruption = new EndSignals();
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const onProgress: Job["onProgress"] = (fraction, what) => {
    if (!run.args.flag("quiet")) progress.show(fraction, what);
  };
  try {
    return await work({ signal: interruption.signal, onProgress });
  } catch (error) {
    const exitCode = interruption.status;
    if (exitCode === undefined) throw error;
    throw new ProgramError(`interrupted; ${consequence}`, {
      exitCode,
      code: "interrupted",
      cause: error,
    });
  } finally {
    progress.clear();
    interruption.release();
  }
}

/** Gives `use` a private directory beside `file`, or else among the temporary files, and always removes it. */
export async function withScratch<T>(
  file: string | undefined,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const start = `${file ?? join(tmpdir(), "kvd")}.scratch`;
  const path = await local(start, () => mkdtemp(`${start}-`));
  const remove = (): void => rmSync(path, { recursive: true, force: true });
  // A failed commit ends the process at once.
  process.once("exit", remove);
  try {
    return await use(path);
  } finally {
    process.off("exit", remove);
    remove();
  }
}
