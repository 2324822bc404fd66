import type { Options, PositionalOptions } from "yargs";
import type { SharedClients } from "../session/shared-clients.ts";
import { checkedPath } from "../syntax/path-text.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { ExitCode } from "./exit-codes.ts";
import { usageError } from "./program-error.ts";
import type { Result } from "./result.ts";

/** The arguments of one run, checked by yargs against the command's own description. */
export class Arguments {
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #reveal: (word: string) => string;

  /** `reveal` gives the word as it was typed for one as it was parsed. */
  constructor(values: Readonly<Record<string, unknown>>, reveal: (word: string) => string = (word) => word) {
    this.#values = values;
    this.#reveal = reveal;
  }

  /** The same arguments, but for one of them. */
  with(name: string, value: string): Arguments {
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

  /** The path of a file or directory that is to be made or read. */
  optionalPath(name: string): string | undefined {
    const path = this.optionalText(name);
    return path === undefined ? undefined : checkedPath(path, `--${name}`);
  }

  texts(name: string): readonly string[] {
    const value = this.#values[name];
    return Array.isArray(value) ? value.map((word) => this.#reveal(String(word))) : [];
  }

  /** Whether it was given; an option that is a yes or no: whether it is a yes. */
  has(name: string): boolean {
    return this.#values[name] !== undefined && this.#values[name] !== false;
  }

  flag(name: string): boolean {
    return this.#values[name] === true;
  }

  /** An integer in [min, max], or undefined when not given. */
  integer(name: string, min: number, max: number): number | undefined {
    const text = this.optionalText(name);
    if (text === undefined) return undefined;
    const value = Number(text);
    if (/^\d{1,15}$/.test(text) && value >= min && value <= max) return value;
    throw usageError(`--${name}: '${text}' is not an integer from ${min} to ${max}`);
  }
}

/** What the lines of a script, or of what is typed at the prompt, have in common. */
export interface Session {
  readonly clients: SharedClients;
  /** Of this line alone: Ctrl-C cancels it, and not the session. */
  readonly interrupt: AbortSignal;
}

/** One run of a command. `argv` is what was typed, to repeat it in advice. */
export interface Run {
  readonly args: Arguments;
  readonly terminal: Terminal;
  readonly argv: readonly string[];
  /** That this command is a line of; absent: it is all that its process does. */
  readonly session?: Session;
}

/** A verb of a program, a group of verbs when it has `commands`, or both. */
export interface Command {
  /** As yargs takes it: `get <key>`. */
  readonly usage: string;
  readonly aliases?: readonly string[];
  readonly describe: string;
  readonly positionals?: Readonly<Record<string, PositionalOptions>>;
  readonly options?: Readonly<Record<string, Options>>;
  readonly examples?: readonly (readonly [command: string, meaning: string])[];
  readonly commands?: readonly Command[];
  /** Returns the result to print, or only an exit status if the verb prints as it goes. */
  readonly run?: (run: Run) => Promise<Result | ExitCode>;
}

/** The verb itself, without what follows it. */
export function nameOf(command: Command): string {
  return command.usage.split(" ", 1)[0] ?? command.usage;
}

/** The command of this name, or of this other name for it. */
export function commandOf(commands: readonly Command[], word: string): Command | undefined {
  return commands.find((command) => nameOf(command) === word || command.aliases?.includes(word) === true);
}
