import { usageError } from "../../../core/base/program-error.ts";
import type { Run } from "../../shared/program/command.ts";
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
