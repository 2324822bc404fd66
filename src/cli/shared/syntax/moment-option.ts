import type { Options } from "yargs";
import { MOMENT_FORMS, momentOf } from "../../../core/base/moment.ts";
import { usageError } from "../../../core/base/program-error.ts";
import type { Arguments } from "../program/command.ts";

export const AT_OPTION: Readonly<Record<string, Options>> = {
  at: { type: "string", describe: `as of this time: ${MOMENT_FORMS}` },
};

/** The time that an option names, if it is given. An age counts from this call, so call it once. */
export function momentOption(args: Arguments, name = "at"): Date | undefined {
  const text = args.optionalText(name);
  if (text === undefined) return undefined;
  const moment = momentOf(text, new Date());
  if (moment !== undefined) return moment;
  throw usageError(`--${name}: '${text}' is not a time; write it as ${MOMENT_FORMS}`);
}
