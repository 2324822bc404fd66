import { usageError } from "../../../core/base/program-error.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";

/** Call it before a change whose output is the only copy of a secret. Throws a ProgramError if nobody would get that output. */
export function refuseDiscardedSecret({ args, terminal }: Run, secret: string, fix: string): void {
  const cause = args.flag("quiet") ? "--quiet" : terminal.isOutputNull?.() && "output to /dev/null";
  if (cause) throw usageError(`${cause} would discard the only copy of ${secret}: ${fix}`);
}

/** Makes a closed pipe an error, for output that is the only copy of a secret. */
export function failIfSecretLost({ terminal }: Run, fix: string): void {
  terminal.whenOutputLost(() => {
    terminal.err(`kvadm: the new key could not be printed, and is lost: ${fix}\n`);
    process.exit(EXIT_CODES.local);
  });
}
