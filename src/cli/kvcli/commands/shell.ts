import type { Options } from "yargs";
import { usageError } from "../../../core/base/program-error.ts";
import { filePieces } from "../../../system/files/text-file.ts";
import { decodedPieces, type TextLine, textLines } from "../../../system/files/text-lines.ts";
import { printable } from "../../../system/text/key-text.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import type { Program } from "../../shared/program/program.ts";
import { selectionVariables } from "../../shared/session/cluster-access.ts";
import { SharedClients } from "../../shared/session/shared-clients.ts";
import { CapturedTerminal } from "../../shared/words/captured-terminal.ts";
import { Interpreter } from "../prompt/interpreter.ts";
import { runPrompt } from "../prompt/prompt.ts";

/** Large enough for a command with a fully escaped maximum-size value. */
const LINE_LENGTH_MAX = 8 * 1024 * 1024;

/** Options that apply when no command is given. */
export const SHELL_OPTIONS: Readonly<Record<string, Options>> = {
  file: { alias: "f", type: "string", describe: "run the commands in this file, one per line; - is stdin" },
  "keep-going": { type: "boolean", describe: "continue a script after a command fails" },
  echo: { type: "boolean", describe: "show each command of a script before it is run" },
};

/** Runs commands from a file, from stdin or at an interactive prompt. The global options apply to all of them. */
export async function runShell(program: Program, run: Run): Promise<ExitCode> {
  const { args, terminal } = run;
  const file = args.optionalText("file");
  const timeout = args.optionalText("timeout");
  using clients = new SharedClients();
  const environment = await environmentOf(run);
  if (file === undefined && terminal.isInputTty && terminal.isOutputTty)
    return await runPrompt({ program, terminal, clients, timeout, environment });
  const isInputTaken = file === undefined || file === "-";
  const options = { environment, isInputTaken, isQuiet: args.flag("quiet") };
  const interpreter = new Interpreter({
    program,
    clients,
    timeout,
    terminal: new CapturedTerminal(terminal, options),
  });
  const pieces = isInputTaken ? terminal.input() : filePieces(file);
  return await runScript(interpreter, textLines(decodedPieces(pieces), LINE_LENGTH_MAX), {
    say: (text) =>
      terminal.err(printable(text.startsWith("+ ") ? `${text}\n` : `${program.name}: ${text}\n`)),
    keepGoing: args.flag("keep-going"),
    echo: args.flag("echo"),
  });
}

/** Converts the global options to their environment variables. */
async function environmentOf(run: Run): Promise<Readonly<Record<string, string>>> {
  const output = run.args.optionalText("output");
  return { ...(await selectionVariables(run)), ...(output !== undefined && { KVD_OUTPUT: output }) };
}

/** Maximum length of the excerpt from a failed line. */
const SHOWN_CHARACTERS = 80;

interface ScriptOptions {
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
  lines: AsyncIterable<TextLine>,
  { say, keepGoing, echo }: ScriptOptions,
): Promise<ExitCode> {
  let status: ExitCode = EXIT_CODES.done;
  for await (const { text: line, number } of lines) {
    if (echo && line.trim() !== "") say(`+ ${line}`);
    if (/^\s*(?:quit|exit)\s*$/i.test(line)) break;
    const ended = await interpreter.run(line);
    if (ended === EXIT_CODES.done) continue;
    say(`line ${number} exited with code ${ended}: ${shortened(line.trim())}`);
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
