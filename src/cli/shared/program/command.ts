import type { Options, PositionalOptions } from "yargs";
import { usageError } from "../../../core/base/program-error.ts";
import { wholeNumberOf } from "../../../core/base/text/whole-number.ts";
import { checkedPath } from "../../../system/text/path-text.ts";
import type { SharedClients } from "../session/shared-clients.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { ExitCode } from "./exit-codes.ts";
import type { Result } from "./result.ts";

/** The arguments of an invocation, validated by yargs against the command definition. */
export class Arguments {
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #reveal: (word: string) => string;

  /** `reveal` maps a parsed word back to the word that was typed. */
  constructor(values: Readonly<Record<string, unknown>>, reveal: (word: string) => string = (word) => word) {
    this.#values = values;
    this.#reveal = reveal;
  }

  /** Returns a copy with one argument replaced. */
  with(name: string, value: string | undefined): Arguments {
    return new Arguments({ ...this.#values, [name]: value }, this.#reveal);
  }

  text(name: string): string {
    const value = this.optionalText(name);
    if (value === undefined) throw usageError(`${name} is missing`);
    return value;
  }

  optionalText(name: string): string | undefined {
    const value = this.#values[name];
    if (value === undefined) return undefined;
    if (typeof value === "string") return this.#reveal(value);
    throw usageError(`--${name} is given more than once, or without a value`);
  }

  /** A file or directory path, checked for common typing mistakes. */
  optionalPath(name: string): string | undefined {
    const path = this.optionalText(name);
    return path === undefined ? undefined : checkedPath(path, `--${name}`);
  }

  texts(name: string): readonly string[] {
    const value = this.#values[name];
    return Array.isArray(value) ? value.map((word) => this.#reveal(String(word))) : [];
  }

  /** Whether the option was given. A boolean option must also be true. */
  has(name: string): boolean {
    return this.#values[name] !== undefined && this.#values[name] !== false;
  }

  flag(name: string): boolean {
    return this.#values[name] === true;
  }

  /** Whether `--no-NAME` or `--NAME=false` was given. */
  isNegated(name: string): boolean {
    return this.#values[name] === false;
  }

  /** An integer in [min, max], or undefined when not given. */
  integer(name: string, min: number, max: number): number | undefined {
    const text = this.optionalText(name);
    if (text === undefined) return undefined;
    const value = wholeNumberOf(text);
    if (value !== undefined && value >= min && value <= max) return value;
    throw usageError(`--${name}: '${text}' is not an integer from ${min} to ${max}`);
  }
}

/** State shared by the commands of one script or prompt session. */
export interface Session {
  readonly clients: SharedClients;
  /** Aborted when Ctrl-C cancels this command. The session continues. */
  readonly interrupt: AbortSignal;
  /** The `--timeout` of each command that has none of its own. */
  readonly timeout?: string | undefined;
}

/** A command invocation. `argv` is kept so that hints can quote the command line. */
export interface Run {
  readonly args: Arguments;
  readonly terminal: Terminal;
  readonly argv: readonly string[];
  /** The script or prompt session this command belongs to, if any. */
  readonly session?: Session;
  /** Fires when the whole command has used up its `--timeout`. See `timeLimited`. */
  readonly timeUp?: AbortSignal;
}

/** A command, a group of subcommands when it has `commands`, or both. */
export interface Command {
  /** In yargs syntax: `get <key>`. */
  readonly usage: string;
  readonly aliases?: readonly string[];
  /** One short phrase, shown in command lists. */
  readonly describe: string;
  /** Full sentences for the command's own help, such as its exit codes. */
  readonly details?: string;
  /** In the order of `usage`. */
  readonly positionals?: Readonly<Record<string, PositionalOptions>>;
  /** The positionals that take arbitrary text, such as a key. It may look like an option, so `-h` is ambiguous there. */
  readonly data?: readonly string[];
  /** The positional that is a command line to run, and the options with which there is none. */
  readonly job?: { readonly argument: string; readonly omittedWith: readonly string[] };
  readonly options?: Readonly<Record<string, Options>>;
  readonly examples?: readonly (readonly [command: string, meaning: string])[];
  readonly commands?: readonly Command[];
  /** Set if a shell evaluates the output. It ignores the exit code, so errors print a failing command. */
  readonly isSourced?: boolean;
  /** Returns the result to print, or just an exit code if the command streams its output. */
  readonly run?: (run: Run) => Promise<Result | ExitCode>;
}

/** A program's command-line grammar, shared by parsing, suggestions and completion. */
export interface CommandTree {
  readonly name: string;
  readonly commands: readonly Command[];
  /** Global options. */
  readonly options: Readonly<Record<string, Options>>;
  /** Options that apply only when no command is given. */
  readonly bareOptions?: Readonly<Record<string, Options>>;
}

/** The command without its arguments. */
export function nameOf(command: Command): string {
  return command.usage.split(" ", 1)[0] ?? command.usage;
}

export function namesOf(command: Command): readonly string[] {
  return [nameOf(command), ...(command.aliases ?? [])];
}

/** Finds a command by name or alias. */
export function commandOf(commands: readonly Command[], word: string): Command | undefined {
  return commands.find((command) => nameOf(command) === word || command.aliases?.includes(word) === true);
}

/** The command path of a command line, outermost first, with each command's argument index. */
export function calledBy(
  program: CommandTree,
  words: readonly string[],
): readonly { readonly command: Command; readonly at: number }[] {
  const called: { command: Command; at: number }[] = [];
  const options = Object.entries({ ...program.options, ...program.bareOptions });
  const takesValue = (word: string): boolean =>
    options.some(([name, { type, alias }]) => type === "string" && [`--${name}`, `-${alias}`].includes(word));
  for (let at = 0, { commands } = program; at < words.length && words[at] !== "--"; at++) {
    const word = words[at] ?? "";
    if (takesValue(word)) at++;
    if (word.startsWith("-")) continue;
    const command = commandOf(commands, word) ?? commandOf(commands, word.toLowerCase());
    // This may be an option value for a subcommand.
    if (command === undefined && words[at - 1]?.startsWith("-")) continue;
    if (command === undefined) break;
    called.push({ command, at });
    options.push(...Object.entries(command.options ?? {}));
    commands = command.commands ?? [];
  }
  return called;
}
