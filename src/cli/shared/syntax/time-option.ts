import type { Options } from "yargs";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { pointInTimeOf, TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import { clusterTimeOf } from "../../../tools/history/cluster-time.ts";
import type { Run } from "../program/command.ts";
import { withClient } from "../session/session.ts";

export const AT_OPTION: Readonly<Record<string, Options>> = {
  at: { type: "string", describe: `as of this time: ${TIME_FORMS}` },
};

const YEAR_MS = 366 * 24 * 3_600_000;

/** So that all times of one command count from the same instant. */
const CLUSTER_TIMES = new WeakMap<Run["args"], Promise<Date>>();

export function clusterTime(run: Run): Promise<Date> {
  return CLUSTER_TIMES.getOrInsertComputed(run.args, () => withClient(run, clusterTimeOf));
}

/** Parses an optional time. An age such as `10m` counts back from `clock`, which is read only for a relative time. */
export async function timeOption(
  run: Run,
  name = "at",
  clock: () => Promise<Date> | Date = () => clusterTime(run),
): Promise<Date | undefined> {
  const text = run.args.optionalText(name);
  if (text === undefined) return undefined;
  const timeAt = (nowMs: number): Date => {
    const time = pointInTimeOf(text, new Date(nowMs));
    if (time === undefined) throw usageError(`--${name}: '${text}' is not a time; use ${TIME_FORMS}`);
    return time;
  };
  const ownMs = Date.now();
  const own = timeAt(ownMs);
  if (+own === +timeAt(ownMs + YEAR_MS)) return own;
  const nowMs = +(await clock());
  const time = timeAt(nowMs);
  if ([0, nowMs - ownMs].includes(+time - +own)) return time;
  // `14:05` is yesterday for a clock that has not reached it yet.
  throw new ProgramError(
    `--${name} ${text} is ${own.toISOString()} by this machine's clock, but ${time.toISOString()} by the cluster's: ` +
      "specify one of these times, and correct the clock that is wrong",
    { reason: "usage", code: "ambiguous_time" },
  );
}
