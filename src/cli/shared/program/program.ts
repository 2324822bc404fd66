import { existsSync } from "node:fs";
import type { Argv, Options } from "yargs";
import { choiceOf } from "../../../base/choice.ts";
import { KvdError } from "../../../base/errors.ts";
import { nearestName } from "../../../base/nearest.ts";
import { VERSION } from "../../version.ts";
import { printable } from "../syntax/key-text.ts";
import { bytesOfWord } from "../syntax/word-bytes.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { completionCommand } from "../words/completion-verb.ts";
import { quoteBytes } from "../words/words.ts";
import type { Command, Run, Session } from "./command.ts";
import { Arguments, commandOf, nameOf } from "./command.ts";
import type { ExitCode } from "./exit-codes.ts";
import { EXIT_CODES, exitCodeOf } from "./exit-codes.ts";
import { placesBehindFlags, withPlainFlags } from "./flag-words.ts";
import { adviceFor, meantBy } from "./foreign-verbs.ts";
import { forErrorScreen, printResult } from "./output.ts";
import { type Call, plainCall } from "./plain-call.ts";
import { ProgramError, READ_AGAIN, usageError } from "./program-error.ts";
import { ShieldedWords } from "./shielded-words.ts";

/** A program as data, used for parsing, help and suggestions. */
export interface Program {
  readonly name: string;
  readonly describe: string;
  readonly commands: readonly Command[];
  /** The same commands in the same order, under the headings that the help gives them. */
  readonly tasks?: Readonly<Record<string, readonly Command[]>>;
  readonly options: NonNullable<Command["options"]>;
  readonly examples: NonNullable<Command["examples"]>;
  readonly exitTable: string;
  /** Runs when no verb is given. */
  readonly bare?: NonNullable<Command["run"]>;
  /** Options that apply only when no verb is given. */
  readonly bareOptions?: NonNullable<Command["options"]>;
}

/**
 * Runs one command line, optionally within a session, and returns its exit status. Never throws: errors are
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
    return await parseAndRun(program, [...topic, "--help"], { terminal });
  } catch (error) {
    return reportError(program, error, { argv, terminal });
  }
}

/** Without this check, yargs shows the general help for an unknown command. */
function refuseUnknownTopic(program: Program, topic: readonly string[]): void {
  let commands: readonly Command[] | undefined = program.commands;
  for (const word of topic) {
    if (commands === undefined || word.startsWith("-")) return;
    const found: Command | undefined = commandOf(commands, word);
    if (found === undefined) {
      throw usageError(explainUnknown(program, topic, { wanted: word, help: helpOn(program, topic[0]) }));
    }
    commands = found.commands;
  }
}

interface Surroundings extends Omit<Run, "args" | "argv"> {
  /** Indexes of words that are positional arguments, whatever they look like. */
  readonly literal?: ReadonlySet<number>;
}

/** Longer lines are hard to read. */
const HELP_COLUMNS_MAX = 110;
/** With the program's name in the place of `$0`, this fills half of 80 columns. */
const EXAMPLE_COLUMNS_MAX = 33;

const MISSING_ARGUMENT = /^Not enough non-option arguments: got (\d+), need at least (\d+)$/;

async function parseAndRun(
  program: Program,
  argv: readonly string[],
  { literal, ...around }: Surroundings,
): Promise<ExitCode> {
  const shielded = new ShieldedWords(argv, literal);
  const words = withPlainFlags(program, withPlainVerbs(program.commands, shielded.words));
  const runCall = ({ run, values }: Call): Promise<ExitCode> =>
    runVerb(run, { ...around, args: new Arguments(values, (word) => shielded.reveal(word)), argv });
  const plain = plainCall(program.commands, program.options, words);
  if (plain !== undefined) return runCall(plain);
  const { default: yargs } = await import("yargs");
  // Describing a command to the parser takes time, so it learns only of the one that is called.
  const named = commandOf(program.commands, words[0] ?? "");
  const called = named === undefined ? program : { ...program, commands: [named] };
  const parser = describe(yargs(), called).wrap(Math.min(HELP_COLUMNS_MAX, around.terminal.outputColumns()));
  let arguable: ReadonlySet<number> = new Set();
  parser.fail((message, error) => {
    if (error instanceof ProgramError) throw error;
    // In `put k --if-absent true`, the word after the option is the missing argument.
    if (literal === undefined && MISSING_ARGUMENT.test(message)) arguable = placesBehindFlags(program, argv);
    throw usageError(explain(program, argv, message ?? error?.message ?? "cannot be understood"));
  });
  let output = "";
  try {
    await parser.parseAsync([...words], {}, (_error: unknown, _values: unknown, text: string) => {
      output = text;
    });
  } catch (error) {
    if (error instanceof Parsed) return runCall(error);
    if (arguable.size === 0) throw error;
    return parseAndRun(program, argv, { ...around, literal: arguable });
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

/** Lowercases command names, so that GET works too. */
function withPlainVerbs(all: readonly Command[], words: readonly string[]): readonly string[] {
  let commands = all;
  return words.map((word) => {
    if (word.startsWith("-")) return word;
    const exact = commandOf(commands, word);
    const found = exact ?? commandOf(commands, word.toLowerCase());
    if (found === undefined) return word;
    commands = found.commands ?? [];
    return exact === undefined ? word.toLowerCase() : word;
  });
}

type Verb = NonNullable<Command["run"]>;

/**
 * Thrown to leave yargs once the command line is valid. After a handler that returns, yargs always lays out the
 * command's help, which takes twenty times as long as parsing.
 */
class Parsed implements Call {
  readonly run: Verb;
  readonly values: Record<string, unknown>;

  constructor(run: Verb, values: Record<string, unknown>) {
    this.run = run;
    this.values = values;
  }
}

async function runVerb(verb: Verb, run: Run): Promise<ExitCode> {
  const result = await verb(run);
  if (typeof result === "number") return result;
  printResult(run, result);
  return result.status ?? EXIT_CODES.done;
}

function handlerOf(run: Verb | undefined): (values: Record<string, unknown>) => void {
  return (values) => {
    if (run !== undefined) throw new Parsed(run, values);
  };
}

function describe(parser: Argv, program: Program): Argv {
  parser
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
  for (const command of program.commands) addCommand(parser, command);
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
  // yargs would break a command that is wider than its column, so such commands stand above their meanings.
  const isWide = examples?.some(([line]) => line.length > EXAMPLE_COLUMNS_MAX);
  for (const [line, meaning] of examples ?? []) {
    if (isWide) parser.example(line, "").example(`    ${meaning}`, "");
    else parser.example(line, meaning);
  }
}

function addCommand(parser: Argv, command: Command): void {
  const build = (inner: Argv): Argv => {
    for (const [name, options] of Object.entries(command.positionals ?? {}))
      inner.positional(name, inAnyCase(options));
    if (command.options !== undefined) inner.options(needingValues(command.options));
    for (const nested of command.commands ?? []) addCommand(inner, nested);
    if (command.commands !== undefined && command.run === undefined)
      inner.demandCommand(1, `${nameOf(command)}: a verb is missing`);
    addExamples(inner, command.examples);
    return inner;
  };
  parser.command(
    [command.usage, ...(command.aliases ?? [])],
    command.describe,
    build,
    handlerOf(command.run),
  );
}

/** Rewrites a yargs error to say what is wrong and what was probably meant. */
function explain(program: Program, argv: readonly string[], message: string): string {
  const advice = adviceFor([program.name, ...argv].join(" "));
  if (advice !== undefined) return advice;
  const help = helpOn(program, argv[0]);
  const missing = MISSING_ARGUMENT.exec(message);
  if (missing !== null) return explainMissing(program, argv, Number(missing[1]));
  const valueless = /^Not enough arguments following: (.*)$/s.exec(message)?.[1];
  if (valueless !== undefined) return `${dashed(valueless)} needs a value; ${help}`;
  const choice = /Argument: (\S+), Given: "(.*)", Choices: (.*)$/s.exec(message);
  if (choice !== null)
    return `--${choice[1]}: '${choice[2]}' is not one of ${(choice[3] ?? "").replaceAll('"', "")}`;
  const unknown = /^Unknown (?:argument|command)s?: (.*)$/s.exec(message);
  if (unknown === null) return `${message.replace(/\s*\n\s*/g, " ")}; ${help}`;
  return explainUnknown(program, argv, { wanted: (unknown[1] ?? "").split(", ")[0] ?? "", help });
}

/** Points to the help of the command `word`, or of the program if there is no such command. */
function helpOn(program: Program, word = ""): string {
  const command = commandOf(program.commands, word) === undefined ? "" : `${word} `;
  return `see ${program.name} ${command}--help`;
}

interface Unknown {
  readonly wanted: string;
  readonly help: string;
}

/** The shell expands an unquoted `*` to file names. */
const GLOB_HINT = "it names a local file: put a * in quotes, or the shell expands it";

function explainUnknown(program: Program, argv: readonly string[], { wanted, help }: Unknown): string {
  const path = pathOf(program.commands, argv);
  const command = path.at(-1);
  if (command?.usage.includes("[command..]") === true && !argv.includes("--")) {
    const [name = "NAME", ...others] = argv.slice(path.length);
    return `put -- before the command: ${[program.name, ...path.map(nameOf), name, "--", ...others].join(" ")}`;
  }
  // After a mistyped verb, yargs complains about that verb's options first.
  const mistyped = mistypedVerb(program, argv);
  if (mistyped !== undefined)
    return explainUnknownVerb(program, mistyped.path, { wanted: mistyped.word, help });
  const isFlag = argv.some(
    (word) => word.startsWith("-") && word.replace(/^-+/, "").split("=")[0] === wanted,
  );
  if (isFlag) {
    const flags = flagNames(program);
    if (flags.includes(wanted)) return `the option ${dashed(wanted)} does not apply to this verb; ${help}`;
    const nearest = nearestName(wanted, flags);
    return `unknown option ${dashed(wanted)}; ${nearest === undefined ? help : `did you mean --${nearest}?`}`;
  }
  if (command !== undefined && command.commands === undefined)
    return `'${wanted}' is one argument too many: ${usageOf(program, path)}; ${existsSync(wanted) ? GLOB_HINT : help}`;
  return explainUnknownVerb(program, path, { wanted, help });
}

/** The unknown word in the place of a verb, if any, and the groups before it. Global options may come first. */
function mistypedVerb(
  { commands }: Program,
  argv: readonly string[],
): { readonly word: string; readonly path: readonly Command[] } | undefined {
  const start = argv[0]?.startsWith("-")
    ? argv.findIndex((word) => commandOf(commands, word) !== undefined)
    : 0;
  if (start === -1) return undefined;
  const path = pathOf(commands, argv.slice(start));
  const word = argv[start + path.length];
  const needsVerb = path.every((group) => group.commands !== undefined);
  return needsVerb && word !== undefined && !word.startsWith("-") ? { word, path } : undefined;
}

/** Suggests a verb of the group that `path` names, or else the nearest one of the whole program. */
function explainUnknownVerb(program: Program, path: readonly Command[], { wanted, help }: Unknown): string {
  const meant = path.length === 0 ? meantBy(wanted, program.name) : undefined;
  if (meant !== undefined) return `unknown command '${wanted}'; use: ${meant}`;
  for (const paths of [allPaths(path.at(-1)?.commands ?? [], path), allPaths(program.commands)]) {
    const nearest = nearestName(wanted.toLowerCase(), [...paths.keys()]);
    if (nearest !== undefined)
      return `unknown command '${wanted}'; did you mean ${nearest}? ${usageOf(program, paths.get(nearest) ?? [])}`;
  }
  return `unknown command '${wanted}'; ${help}`;
}

/** Names the missing argument. */
function explainMissing(program: Program, argv: readonly string[], given: number): string {
  const path = pathOf(program.commands, argv);
  const name = path.at(-1)?.usage.match(/(?<=<)\w+/g)?.[given] ?? "an";
  return `${usageOf(program, path)}: the ${name} argument is missing; ${helpOn(program, argv[0])}`;
}

/** The groups and the verb that the words name, outermost first. */
function pathOf(commands: readonly Command[], words: readonly string[]): readonly Command[] {
  const [word = "", ...others] = words;
  const found = commandOf(commands, word) ?? commandOf(commands, word.toLowerCase());
  return found === undefined ? [] : [found, ...pathOf(found.commands ?? [], others)];
}

/** `kvadm dev pause <node>` */
function usageOf({ name }: Program, path: readonly Command[]): string {
  const last = path.at(-1);
  return [name, ...path.slice(0, -1).map(nameOf), ...(last === undefined ? [] : [last.usage])].join(" ");
}

function dashed(option: string): string {
  return `${option.length === 1 ? "-" : "--"}${option}`;
}

function flagNames(program: Program): readonly string[] {
  const names = new Set(["help", "version", ...Object.keys({ ...program.options, ...program.bareOptions })]);
  const visit = (commands: readonly Command[]): void => {
    for (const command of commands) {
      for (const name of Object.keys(command.options ?? {})) names.add(name);
      visit(command.commands ?? []);
    }
  };
  visit(program.commands);
  return [...names];
}

/** Maps every command name and alias to its path in the command tree. */
function allPaths(
  commands: readonly Command[],
  above: readonly Command[] = [],
): Map<string, readonly Command[]> {
  return new Map(
    commands.flatMap((command) => {
      const path = [...above, command];
      const names = [nameOf(command), ...(command.aliases ?? [])];
      return [...names.map((name) => [name, path] as const), ...allPaths(command.commands ?? [], path)];
    }),
  );
}

interface Reported {
  readonly argv: readonly string[];
  readonly terminal: Terminal;
}

interface Explained {
  readonly exitCode: ExitCode;
  readonly message: string;
  readonly json: Readonly<Record<string, unknown>>;
}

/** Reports the error on stderr and returns its exit status. */
export function reportError(program: Program, error: unknown, { argv, terminal }: Reported): ExitCode {
  const explained = explainError(program, error, argv);
  const isJson = /(?:^|\s)(?:-o|--output)[= ]?jsonl?(?:\s|$)/i.test(argv.join(" "));
  if (isJson || /^\s*jsonl?\s*$/i.test(terminal.environment["KVD_OUTPUT"] ?? "")) {
    terminal.err(`${JSON.stringify({ error: explained.json })}\n`);
  } else {
    for (const line of printable(explained.message).split("\n"))
      terminal.err(forErrorScreen(terminal, `${program.name}: ${line}\n`));
  }
  return explained.exitCode;
}

function explainError(program: Program, error: unknown, argv: readonly string[]): Explained {
  if (error instanceof ProgramError) {
    const { exitCode, code, message, details } = error;
    return { exitCode, message, json: { code, message, ...details } };
  }
  if (error instanceof KvdError) return explainFailure(program, error, argv);
  const message = error instanceof Error ? error.message : String(error);
  return { exitCode: EXIT_CODES.local, message, json: { code: "local", message } };
}

function explainFailure(program: Program, error: KvdError, argv: readonly string[]): Explained {
  const { code, outcome, retryable, message, conflict, oldest } = error.failure;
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
  const exitCode = exitCodeOf(error.failure);
  if (outcome === "not_applied" || requestId === undefined) return { exitCode, message, json };
  const doubt = `outcome unknown: ${message}`;
  if (!retryable) return { exitCode, message: `${doubt}; ${READ_AGAIN}`, json };
  const again = [program.name, ...withRequestId(argv, requestId).map(quote)].join(" ");
  return { exitCode, message: `${doubt}; retry safely with: ${again}`, json };
}

/** Sets `--request-id` in a command line. It must come before any `--`, which ends the options. */
function withRequestId(argv: readonly string[], requestId: string): readonly string[] {
  const kept: string[] = [];
  for (let index = 0; index < argv.length; index++) {
    const word = argv[index] as string;
    if (word === "--request-id") index++;
    else if (!word.startsWith("--request-id=")) kept.push(word);
  }
  const end = kept.indexOf("--");
  kept.splice(end === -1 ? kept.length : end, 0, "--request-id", requestId);
  return kept;
}

function quote(word: string): string {
  if (/\p{C}/u.test(word)) return quoteBytes(bytesOfWord(word));
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
