import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import type { Command } from "../program/command.ts";
import { timeoutOf } from "./session.ts";

/** Lets a request that times out by itself report its cause first. */
const GRACE_MS = 500;

type Handler = NonNullable<Command["run"]>;

/**
 * For a command whose work grows with the data: ends it at `--timeout`. The default, KVD_TIMEOUT and the timeout of a script
 * apply to each of its requests instead, and so does `--timeout` with `--follow`.
 */
export function timeLimited(handler: Handler): Handler {
  return async (run) => {
    if (!run.args.has("timeout") || run.args.flag("follow") || run.session !== undefined) return handler(run);
    const limit = new AbortController();
    const timeUp = limit.signal;
    const timer = new SystemTimers().after(timeoutOf(run) + GRACE_MS, () => limit.abort());
    try {
      return await handler({ ...run, timeUp });
    } catch (cause) {
      if (!timeUp.aborted) throw cause;
      const { outcome } =
        cause instanceof KvdError ? cause.failure : cause instanceof ProgramError ? cause.details : {};
      const partly = outcome === "unknown" ? ", and may have been applied in part" : "";
      throw new ProgramError(
        `not finished after ${run.args.text("timeout")}${partly}; repeat it with a longer --timeout, or none`,
        { reason: partly ? "unknown" : "notApplied", code: "timeout", cause },
      );
    } finally {
      timer.cancel();
    }
  };
}
