import { diskFaultOf } from "../../../core/base/disk-fault.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { machineLimitOf } from "../../../core/base/machine-limit.ts";
import { ProgramError, READ_AGAIN, reasonOf } from "../../../core/base/program-error.ts";
import { unescapedBytes } from "../../../core/base/text/escaped-text.ts";
import { isJournalStream } from "../../../system/processes/journal.ts";
import { withoutSecrets } from "../../../system/text/connection-string.ts";
import { printable } from "../../../system/text/key-text.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { quoteBytes } from "../words/words.ts";
import { type Command, type CommandTree, calledBy } from "./command.ts";
import { EXIT_CODES, type ExitCode } from "./exit-codes.ts";
import { hintedMessage } from "./hints.ts";
import { forErrorScreen } from "./output.ts";

interface Reported {
  readonly argv: readonly string[];
  readonly terminal: Terminal;
}

interface Explained {
  readonly exitCode: ExitCode;
  readonly message: string;
  readonly json: Readonly<Record<string, unknown>>;
}

/** A signal interrupted the work and determines the exit code. */
export class Interrupted extends ProgramError {
  readonly status: ExitCode;

  constructor(message: string, status: ExitCode, cause: unknown) {
    super(message, { reason: "interrupted", code: "interrupted", cause });
    this.status = status;
  }
}

/** Reports the error on stderr and returns its exit code. */
export function reportError(program: CommandTree, error: unknown, { argv, terminal }: Reported): ExitCode {
  const explained = explainError(program, error, argv);
  // Without a priority, the journal logs the line at info level, and `journalctl -p err` hides it.
  const priority = isJournalStream(terminal.environment["JOURNAL_STREAM"], 2) ? "<3>" : "";
  const isJson = /(?:^|\s)(?:-o|--output)[= ]?jsonl?(?:\s|$)/i.test(argv.join(" "));
  if (isJson || /^\s*jsonl?\s*$/i.test(terminal.environment["KVD_OUTPUT"] ?? "")) {
    terminal.err(`${priority}${JSON.stringify({ error: explained.json })}\n`);
  } else {
    for (const line of printable(explained.message).split("\n"))
      terminal.err(forErrorScreen(terminal, `${priority}${program.name}: ${line}\n`));
    if (!terminal.isOutputTty && calledBy(program, argv).at(-1)?.command.isSourced) terminal.out("false\n");
  }
  return explained.exitCode;
}

function explainError(program: CommandTree, error: unknown, argv: readonly string[]): Explained {
  if (error instanceof ProgramError) {
    const { reason, code, details } = error;
    const said = hintedMessage(error);
    // Errors quote arguments, and a service's errors go to the journal. Key names and retry advice must stay exact.
    const message = reason === "negative" || reason === "unknown" ? said : withoutSecrets(said);
    const exitCode = error instanceof Interrupted ? error.status : EXIT_CODES[reason];
    return { exitCode, message, json: { code, message, ...details } };
  }
  if (error instanceof KvdError) return explainFailure(program, error, argv);
  const said = withoutSecrets(error instanceof Error ? error.message : String(error));
  const why = machineLimitOf(error) ?? diskFaultOf(error)?.text;
  const message = why === undefined ? said : `${said}: ${why}`;
  return { exitCode: EXIT_CODES.local, message, json: { code: "local", message } };
}

function explainFailure(program: CommandTree, error: KvdError, argv: readonly string[]): Explained {
  const { code, outcome, retryable, conflict, oldest } = error.failure;
  const message = hintedMessage(error);
  const { requestId } = error;
  const json = {
    code,
    message,
    outcome,
    retryable,
    ...(requestId === undefined ? {} : { request_id: requestId }),
    ...(conflict === undefined ? {} : { conflict }),
    ...(oldest === undefined ? {} : { oldest }),
  };
  const exitCode = EXIT_CODES[reasonOf(error.failure)];
  if (outcome === "not_applied" || requestId === undefined) return { exitCode, message, json };
  const caveat = `outcome unknown: ${message}`;
  if (!retryable) return { exitCode, message: `${caveat}; ${READ_AGAIN}`, json };
  if (!takesRequestIds(program.commands))
    return { exitCode, message: `${caveat}; check whether it took effect before retrying`, json };
  const again = [program.name, ...withOptions(argv, { "request-id": requestId }).map(quoteWord)].join(" ");
  return { exitCode, message: `${caveat}; retry safely with: ${again}`, json };
}

function takesRequestIds(commands: readonly Command[] = []): boolean {
  return commands.some((one) => one.options?.["request-id"] !== undefined || takesRequestIds(one.commands));
}

/** Sets options in a command line. They must come before any `--`, which ends the options. */
export function withOptions(
  argv: readonly string[],
  options: Readonly<Record<string, string>>,
): readonly string[] {
  const added = Object.entries(options).map(([name, value]) => [`--${name}`, value]);
  const kept: string[] = [];
  for (let index = 0; index < argv.length; index++) {
    const word = argv[index] as string;
    if (added.some(([flag]) => word === flag)) index++;
    else if (!added.some(([flag]) => word.startsWith(`${flag}=`))) kept.push(word);
  }
  const end = kept.indexOf("--");
  kept.splice(end === -1 ? kept.length : end, 0, ...added.flat());
  return kept;
}

/** One word of a suggested command line. */
export function quoteWord(word: string): string {
  return /\p{C}/u.test(word) ? quoteBytes(unescapedBytes(word)) : quoteForShell(word);
}

/** One word that a POSIX shell evaluates to exactly this text. */
export function quoteForShell(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
