import { usageError } from "../../../core/base/program-error.ts";
import { refuseReplaced } from "../../../system/text/key-text.ts";
import type { Arguments, Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";
import { selectionVariables } from "../../shared/session/cluster-access.ts";
import type { Terminal } from "../../shared/terminal/terminal.ts";

/**
 * The environment of a command that kvcli runs: its own, with the selected cluster. Throws a usage error for a variable
 * that is not UTF-8, because Node has already replaced those bytes.
 */
export async function jobEnvironment(run: Run): Promise<Terminal["environment"]> {
  const { environment } = run.terminal;
  // The value is not quoted, because it may be a password.
  for (const [name, value] of Object.entries(environment))
    if (`${name}${value}`.includes("\ufffd"))
      throw usageError(
        `the variable ${name} is not UTF-8, or contains U+FFFD, so it cannot be passed on: unset it, or set it within the command`,
      );
  return { ...environment, ...(await selectionVariables(run)) };
}

/** The words after `--`, which must be valid UTF-8 to be passed on unchanged. */
export function jobWordsOf(args: Arguments): readonly string[] {
  const words = args.texts("command");
  if (words[0] === "") throw usageError("the command after -- is empty");
  for (const word of words) refuseReplaced(word, "such an argument cannot be passed on");
  return words;
}

export function warnOfReplacedGuard(run: Run, signal: string): void {
  warn(run, `the command's guard process was killed by ${signal}; started a new one`);
}
