import { rmSync, statSync } from "node:fs";
import type { Options } from "yargs";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Run } from "../program/command.ts";

/** The option that makes a create command idempotent. `condition` describes when it is a no-op. */
export function ifMissingOption(condition: string): Readonly<Record<"if-missing", Options>> {
  return { "if-missing": { type: "boolean", describe: `succeed without changes if ${condition}` } };
}

/** The `--if-missing` error for something that exists but does not match the command. */
export function differs(message: string): ProgramError {
  return new ProgramError(message, { reason: "unsafe", code: "differs" });
}

/** Whether `--if-missing` finds the file of an earlier run. Removes an empty file, which an interrupted run may leave. */
export function findsEarlierFile({ args }: Run, path: string): boolean {
  const found = args.flag("if-missing") ? statSync(path, { throwIfNoEntry: false }) : undefined;
  if (found?.isFile() !== true) return false;
  if (found.size === 0) rmSync(path);
  return found.size > 0;
}
