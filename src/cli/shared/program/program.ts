import type { Argv, Options } from "yargs";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { choiceOf } from "../../../core/base/text/choice.ts";
import { VERSION } from "../../../core/base/version.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { completionCommand } from "../words/completion-command.ts";
import {
  Arguments,
  type Command,
  type CommandTree,
  calledBy,
  commandOf,
  nameOf,
  type Run,
  type Session,
} from "./command.ts";
import { checkDashedWords, DASHES } from "./dashed-words.ts";
import { reportError } from "./error-report.ts";
import { EXIT_CODES, type ExitCode } from "./exit-codes.ts";
import { type Call, fastCall } from "./fast-call.ts";
import { indexesBehindFlags, withNormalizedFlags } from "./flag-words.ts";
import { printResult, refuseUnknownFormat } from "./output.ts";
import { explainMistake, refuseUnknownTopic } from "./usage-errors.ts";
import { mistakeIn, withMistakeTemplates } from "./yargs-mistakes.ts";

const MARK = "\u0001";

/** A declarative program definition, used for parsing, help and suggestions. */
export interface Program extends CommandTree {
  readonly describe: string;
  /** The same commands in the same order, grouped by help heading. */
  readonly tasks?: Readonly<Record<string, readonly Command[]>>;
  readonly examples: NonNullable<Command["examples"]>;
  readonly exitTable: string;
  /** Runs when no command is given. */
  readonly bare?: NonNullable<Command["run"]>;
}

/**
 * Runs one command line, optionally within a session, and returns its exit code. Never throws: errors are
 * reported on stderr.
 */
export async function runProgram(
  described: Program,
  argv: readonly string[],
  terminal: Terminal,
  session?: Session,
): Promise<ExitCode> {
  const program = { ...described, commands: [...described.commands, completionCommand(described)] };
  try {
    if (argv[0] === "help" && argv[1] === "exit-codes") {
      terminal.out(program.exitTable);
      return EXIT_CODES.done;
    }
    if (argv[0] !== "help")
      return await parseAndRun(program, argv, { terminal, ...(session === undefined ? {} : { session }) });
    const topic = argv.slice(1);
    refuseUnknownTopic(program, topic);
    return await parseAndRun(program, [...topic, "--help"], { terminal, isHelp: true });
  } catch (error) {
    return reportError(program, error, { argv, terminal });
  }
}

/** Like `runProgram`, for a subset of a program's commands. Returns undefined if the line needs another command, or the full parser. */
export function runIfSimple(
  part: CommandTree,
  argv: readonly string[],
  terminal: Terminal,
): Promise<ExitCode> | undefined {
  const shielded = new ShieldedWords(argv, new Set());
  const call = fastCall(part.commands, part.options, withLowercaseCommands(part, shielded.words));
  if (call === undefined) return undefined;
  const args = new Arguments(call.values, (word) => shielded.reveal(word));
  const runCall = async (): Promise<ExitCode> => {
    const { jobMistake } = checkDashedWords(part, argv);
    if (jobMistake !== undefined) throw usageError(jobMistake);
    return await runHandler(call.run, { args, argv, terminal });
  };
  return runCall().catch((error) => reportError(part, error, { argv, terminal }));
}

interface Surroundings extends Omit<Run, "args" | "argv"> {
  /** Indexes of words that are positional arguments, whatever they look like. */
  readonly literal?: ReadonlySet<number>;
  /** Set for the `help` command, whose words are never data. */
  readonly isHelp?: boolean;
}

/** Longer lines are hard to read. */
const HELP_COLUMNS_MAX = 110;
/** Takes up half of an 80-column line once `$0` is expanded to the program name. */
const EXAMPLE_COLUMNS_MAX = 33;

async function parseAndRun(
  program: Program,
  argv: readonly string[],
  { literal, isHelp, ...around }: Surroundings,
): Promise<ExitCode> {
  const shielded = new ShieldedWords(argv, new Set([...(literal ?? []), ...helpAsData(program, argv)]));
  const doubts = isHelp ? undefined : checkDashedWords(program, argv);
  const words = withNormalizedFlags(program, withLowercaseCommands(program, shielded.words));
  const runCall = ({ run, values }: Call): Promise<ExitCode> => {
    if (doubts?.jobMistake) throw usageError(doubts.jobMistake);
    return runHandler(run, { ...around, args: new Arguments(values, (word) => shielded.reveal(word)), argv });
  };
  const fast = fastCall(program.commands, program.options, words);
  if (fast !== undefined) return runCall(fast);
  const { default: yargs } = await import("yargs");
  // Registering a command with the parser is slow, so only the invoked one is registered.
  const named = commandOf(program.commands, words[0] ?? "");
  const called = named === undefined ? program : { ...program, commands: [named] };
  const parser = describe(yargs(), called).wrap(Math.min(HELP_COLUMNS_MAX, around.terminal.outputColumns()));
  let ambiguous: ReadonlySet<number> = new Set();
  parser.fail((message, error) => {
    if (error instanceof ProgramError) throw error;
    const mistake = mistakeIn(message ?? error?.message ?? "cannot be understood");
    // In `put k --if-absent true`, the word after the option is the missing argument.
    if (literal === undefined && mistake.kind === "missingArgument")
      ambiguous = indexesBehindFlags(program, argv);
    const explained = explainMistake(program, argv, mistake);
    // Any other ending is already a specific correction.
    const advice = /(?:--help|\?)$/.test(explained) ? doubts?.advice : undefined;
    throw usageError(advice === undefined ? explained : `${explained} (${advice})`);
  });
  let output = "";
  try {
    await parser.parseAsync([...words], {}, (_error: unknown, _values: unknown, text: string) => {
      output = text;
    });
  } catch (error) {
    if (error instanceof Parsed) return runCall(error);
    if (ambiguous.size === 0) throw error;
    return parseAndRun(program, argv, { ...around, literal: ambiguous });
  }
  if (output !== "") around.terminal.out(`${withHeadings(program, output)}\n`);
  return EXIT_CODES.done;
}

/** Divides the overview's list of commands by task. yargs has groups only for options. */
function withHeadings({ name, tasks, commands }: Program, help: string): string {
  if (tasks === undefined || !help.startsWith(`${name}: `)) return help;
  let text = help.replace(/\n\n.*:\n/, "\n");
  for (const [task, [first]] of Object.entries({ ...tasks, "Set up your shell": commands.slice(-1) }))
    if (first !== undefined)
      text = text.replace(new RegExp(`\n(?=  ${name} ${nameOf(first)} )`), `\n\n${task}:\n`);
  return text;
}

/** Lowercases the names of commands, so that GET works too. */
function withLowercaseCommands(program: CommandTree, words: readonly string[]): readonly string[] {
  const called = calledBy(program, words);
  return words.map((word, index) => (called.some(({ at }) => at === index) ? word.toLowerCase() : word));
}

/** yargs treats a trailing `help` as a command. After a command that has arguments, it is the user's data. */
function helpAsData(program: Program, argv: readonly string[]): readonly number[] {
  const { command, at = 0 } = calledBy(program, argv).at(-1) ?? {};
  if (Object.values(command?.positionals ?? {}).every(({ choices }) => choices !== undefined)) return [];
  return argv.flatMap((word, index) => (index > at && word === "help" ? [index] : []));
}

type CommandHandler = NonNullable<Command["run"]>;

/**
 * Thrown to exit yargs after validation. If a handler returns normally, yargs always renders the command's help, which
 * takes twenty times as long as parsing.
 */
class Parsed implements Call {
  readonly run: CommandHandler;
  readonly values: Record<string, unknown>;

  constructor(run: CommandHandler, values: Record<string, unknown>) {
    this.run = run;
    this.values = values;
  }
}

async function runHandler(verb: CommandHandler, run: Run): Promise<ExitCode> {
  refuseUnknownFormat(run);
  // The output of these runs only accompanies their work. After `| head`, exit code 0 must still mean that it was done.
  if (["yes", "dry-run", "write"].some((name) => run.args.has(name)))
    run.terminal.whenOutputLost((status) => status === EXIT_CODES.done || process.exit(status));
  const result = await verb(run);
  if (typeof result === "number") return result;
  printResult(run, result);
  return result.status ?? EXIT_CODES.done;
}

function handlerOf(run: CommandHandler | undefined): (values: Record<string, unknown>) => void {
  return (values) => {
    if (run !== undefined) throw new Parsed(run, values);
  };
}

function describe(parser: Argv, program: Program): Argv {
  withMistakeTemplates(parser)
    .scriptName(program.name)
    .usage(`$0: ${program.describe}`)
    .parserConfiguration({
      "camel-case-expansion": false,
      "dot-notation": false,
      "parse-numbers": false,
      "parse-positional-numbers": false,
      "duplicate-arguments-array": true,
      "greedy-arrays": false,
    })
    .options(needingValues(program.options))
    .group(Object.keys(program.options), "Global options:")
    .help("help")
    .alias("help", "h")
    .version(VERSION)
    .strict()
    .exitProcess(false)
    .epilog(`Exit codes: ${program.name} help exit-codes`);
  addExamples(parser, program.examples);
  for (const command of program.commands) addCommand(parser, command, program);
  const { bare, bareOptions } = program;
  if (bare === undefined) {
    parser.demandCommand(1, "a command is missing");
  } else {
    parser.command("$0", false, needingValues(bareOptions ?? {}), handlerOf(bare));
  }
  return parser;
}

/** Makes string options require a value. yargs would otherwise treat a missing value as empty. */
function needingValues(options: Program["options"]): Program["options"] {
  return Object.fromEntries(
    Object.entries(options).map(([name, option]) => [
      name,
      option.type === "string" ? { ...inAnyCase(option), requiresArg: true } : option,
    ]),
  );
}

/** Makes the choices of an option or argument case-insensitive. */
function inAnyCase<Described extends Pick<Options, "choices" | "coerce">>(described: Described): Described {
  const { choices } = described;
  if (choices === undefined) return described;
  const names = choices.map(String);
  const coerce = (typed: unknown) => (typeof typed === "string" ? (choiceOf(typed, names) ?? typed) : typed);
  return { ...described, coerce };
}

function addExamples(parser: Argv, examples: Command["examples"]): void {
  // yargs would wrap a command that is wider than its column, so such commands are printed above their descriptions.
  const isWide = examples?.some(([line]) => line.length > EXAMPLE_COLUMNS_MAX);
  for (const [line, meaning] of examples ?? []) {
    if (isWide) parser.example(line, "").example(`    ${meaning}`, "");
    else parser.example(line, meaning);
  }
}

function addCommand(parser: Argv, command: Command, program: Program): void {
  const build = (inner: Argv): Argv => {
    for (const [name, options] of Object.entries(command.positionals ?? {}))
      inner.positional(name, inAnyCase(options));
    // The help would show an alias twice if the program and the command both declared it.
    for (const [name, option] of Object.entries(needingValues(command.options ?? {})))
      inner.option(name, option.alias === program.options[name]?.alias ? { ...option, alias: [] } : option);
    for (const nested of command.commands ?? []) addCommand(inner, nested, program);
    if (command.commands !== undefined && command.run === undefined)
      inner.demandCommand(1, `${nameOf(command)}: a subcommand is missing`);
    addExamples(inner, command.examples);
    if (command.details !== undefined) inner.epilog(command.details);
    return inner;
  };
  parser.command(
    [command.usage, ...(command.aliases ?? [])],
    command.describe,
    build,
    handlerOf(command.run),
  );
}

/**
 * Hides literal words from the option parser: everything after `--`, `-` and `---` (which it would read as a nameless
 * option), and the words at the indexes in `literal`.
 */
class ShieldedWords {
  /** The words to give to the parser. */
  readonly words: readonly string[];
  readonly #argv: readonly string[];

  constructor(argv: readonly string[], literal: ReadonlySet<number>) {
    this.#argv = argv;
    const end = argv.indexOf("--");
    this.words = argv.flatMap((word, index) => {
      if (index === end) return [];
      const isBehindEnd = end !== -1 && index > end;
      const isLiteral =
        word === "-" || DASHES.test(word) || word.startsWith(MARK) || isBehindEnd || literal.has(index);
      return [isLiteral ? `${MARK}${index}` : word];
    });
  }

  /** Maps a word from the parser back to the original. */
  reveal(word: string): string {
    if (!word.startsWith(MARK)) return word;
    return this.#argv[Number(word.slice(MARK.length))] ?? word;
  }
}
