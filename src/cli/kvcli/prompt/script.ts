import type { ByteLine } from "../../shared/files/byte-lines.ts";
import { lineText } from "../../shared/files/byte-lines.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { usageError } from "../../shared/program/program-error.ts";
import type { Interpreter } from "./interpreter.ts";

/** How much of a failed line is quoted. */
const SHOWN_CHARACTERS = 80;

export interface ScriptOptions {
  /** Prints a diagnostic. */
  readonly say: (text: string) => void;
  /** Continues after a failed line, unless it is a malformed part of a transaction. */
  readonly keepGoing: boolean;
  /** Prints each line before running it. */
  readonly echo: boolean;
}

/** Runs a script. Returns the status of the first line that failed, or 0. */
export async function runScript(
  interpreter: Interpreter,
  lines: AsyncIterable<ByteLine>,
  { say, keepGoing, echo }: ScriptOptions,
): Promise<ExitCode> {
  let status: ExitCode = EXIT_CODES.done;
  for await (const { bytes, number } of lines) {
    const line = lineText({ bytes, number });
    if (echo && line.trim() !== "") say(`+ ${line}`);
    if (/^\s*(?:quit|exit)\s*$/i.test(line)) break;
    const ended = await interpreter.run(line);
    if (ended === EXIT_CODES.done) continue;
    say(`line ${number} ended with status ${ended}: ${shortened(line.trim())}`);
    if (!keepGoing || interpreter.hasRefusedTxnLine) return status === EXIT_CODES.done ? ended : status;
    if (status === EXIT_CODES.done) status = ended;
  }
  if (interpreter.isInTxn)
    throw usageError("the script ends between multi and exec: the transaction was not run");
  return status;
}

function shortened(line: string): string {
  return line.length > SHOWN_CHARACTERS ? `${line.slice(0, SHOWN_CHARACTERS)}...` : line;
}
