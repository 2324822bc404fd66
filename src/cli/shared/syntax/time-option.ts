import type { Options } from "yargs";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { pointInTimeOf, TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import { showDuration } from "../../../system/text/duration.ts";
import type { Arguments, Run } from "../program/command.ts";
import { warn } from "../program/output.ts";

export const AT_OPTION: Readonly<Record<string, Options>> = {
  at: { type: "string", describe: `as of this time: ${TIME_FORMS}` },
};

/** Clock skew thresholds for a relative time: warn above the first, and fail above the second. */
const APART_MS = { warned: 2_000, refused: 60_000 };
const YEAR_MS = 366 * 24 * 3_600_000;

/** Options whose values are relative to the local clock, such as `--at 10m`. */
const AGES = new WeakMap<Arguments, Map<string, string>>();

/** Reads a time option. Except for `--at`, call this before `withClient`, which checks for clock skew. */
export function timeText(args: Arguments, name: string): string | undefined {
  const text = args.optionalText(name);
  if (text !== undefined && apartMs(text, Date.now() + YEAR_MS) > 0)
    AGES.getOrInsert(args, new Map()).set(name, text);
  return text;
}

/** Parses an optional time. A relative time is resolved against the current time, so call this only once. */
export function timeOption(args: Arguments, name = "at"): Date | undefined {
  const text = timeText(args, name);
  if (text === undefined) return undefined;
  const pointInTime = pointInTimeOf(text, new Date());
  if (pointInTime !== undefined) return pointInTime;
  throw usageError(`--${name}: '${text}' is not a time; use ${TIME_FORMS}`);
}

export function hasAges(args: Arguments): boolean {
  timeText(args, "at");
  return AGES.has(args);
}

/** Throws if a relative time resolves very differently against `clockMs`. `whose` names that clock. */
export function checkAges(run: Run, clockMs: number, whose: string): void {
  for (const [name, text] of AGES.get(run.args) ?? []) {
    const ms = apartMs(text, clockMs);
    if (ms <= APART_MS.warned) continue;
    const [own, other] = [Date.now(), clockMs].map((nowMs) =>
      pointInTimeOf(text, new Date(nowMs))?.toISOString(),
    );
    const problem = `--${name} ${text} is ${own} by this machine's clock, but ${other} by ${whose}, ${showDuration(ms)} apart`;
    if (ms > APART_MS.refused)
      throw new ProgramError(`${problem}: specify one of these times, and correct the clock that is wrong`, {
        reason: "usage",
        code: "ambiguous_time",
      });
    warn(run, `${problem}; using the first`);
  }
}

function apartMs(text: string, otherMs: number): number {
  const [own, other] = [Date.now(), otherMs].map(
    (nowMs) => pointInTimeOf(text, new Date(nowMs))?.getTime() ?? 0,
  );
  return Math.abs((own ?? 0) - (other ?? 0));
}
