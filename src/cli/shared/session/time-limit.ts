import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import type { Command, Run } from "../program/command.ts";
import { EXIT_CODES } from "../program/exit-codes.ts";
import { timeLimitOf } from "./session.ts";

/** Lets a request that times out by itself report its cause first. */
export const GRACE_MS = 500;

type Handler = NonNullable<Command["run"]>;

/**
 * Ends a command at `--timeout`. One that makes only a few requests needs no such limit, because they time out then. For an
 * endless view, that is no failure.
 */
export function timeLimited(handler: Handler, isEndless = false): Handler {
  return async (run) => {
    const limitMs = timeLimitOf(run);
    if (limitMs === undefined) return handler(run);
    const limit = new AbortController();
    const timeUp = limit.signal;
    using _timer = new SystemTimers().after(limitMs + GRACE_MS, () => limit.abort());
    try {
      return await handler({ ...run, timeUp });
    } catch (cause) {
      if (timeUp.aborted && isEndless) return EXIT_CODES.done;
      throw timeUp.aborted ? notFinished(run, cause) : cause;
    }
  };
}

/** The error of a command that its `--timeout` has ended with `cause`. */
export function notFinished({ args, session }: Run, cause: unknown): ProgramError {
  const { outcome } =
    cause instanceof KvdError ? cause.failure : cause instanceof ProgramError ? cause.details : {};
  const partly = outcome === "unknown" ? ", and may have been applied in part" : "";
  return new ProgramError(
    `not finished after ${args.optionalText("timeout") ?? session?.timeout}${partly}; repeat it with a longer --timeout, or check the cluster with kvadm doctor`,
    { reason: partly ? "unknown" : "notApplied", code: "timeout", cause },
  );
}
