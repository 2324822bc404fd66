import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";

/** Makes a closed pipe an error, for output that is the only copy of a secret. */
export function failIfSecretLost({ terminal }: Run, fix: string): void {
  // Scripts may discard a key on purpose, so this is no error.
  if (terminal.isOutputNull?.())
    terminal.err(`warning: standard output is discarded, so the new key is lost: ${fix}\n`);
  terminal.whenOutputLost(() => {
    terminal.err(`kvadm: the new key could not be printed, and is lost: ${fix}\n`);
    process.exit(EXIT_CODES.local);
  });
}
