import type { Options, PositionalOptions } from "yargs";
import { type Command, commandOf } from "./command.ts";

type Declared = NonNullable<Command["options"]>;
type Values = Record<string, unknown>;

/** A command with the values of its arguments and options. */
export interface Call {
  readonly run: NonNullable<Command["run"]>;
  readonly values: Values;
}

const SIMPLE_PROPERTIES = ["type", "describe", "alias", "choices"];
/** Words that yargs treats specially. */
const SPECIAL_WORD = /^(?:[-"']|(?:help|)$)/;

/**
 * Parses the most common command lines: a command, its arguments, and options as `--name value`, `--name=value` or `--flag`.
 * These bypass yargs, which takes longer to parse a put than the cluster takes to commit it. Otherwise returns undefined.
 */
export function fastCall(
  commands: readonly Command[],
  global: Declared,
  words: readonly string[],
): Call | undefined {
  const [verb = "", ...rest] = withCommandFirst(global, words);
  const command = commandOf(commands, verb);
  if (command?.run === undefined || command.commands !== undefined) return undefined;
  const options = { ...global, ...command.options };
  if (![...Object.values(options), ...Object.values(command.positionals ?? {})].every(isSimple))
    return undefined;
  const positionals = command.usage.split(" ").slice(1);
  if (positionals.some((positional) => positional.includes(".."))) return undefined;
  const values: Values = {};
  const split = rest.flatMap((word) => splitOption(options, word));
  for (let word = split.shift(); word !== undefined; word = split.shift()) {
    const isOption = word.startsWith("-");
    const name = (isOption ? optionName(options, word) : positionals.shift()?.slice(1, -1)) ?? "";
    const declared = (isOption ? options : command.positionals)?.[name];
    if (declared === undefined || name in values) return undefined;
    if (declared.type === "boolean" && /^(?:true|false)$/.test(split[0] ?? "")) return undefined;
    values[name] = declared.type === "boolean" || literalText(declared, isOption ? split.shift() : word);
    if (values[name] === undefined) return undefined;
  }
  return positionals.some((positional) => positional.startsWith("<"))
    ? undefined
    : { run: command.run, values };
}

/** Moves the command before the global options with values that precede it. */
function withCommandFirst(global: Declared, words: readonly string[]): readonly string[] {
  for (let at = 0; ;) {
    const [word = "", value] = splitOption(global, words[at] ?? "");
    if (!takesText(global, word)) return [word, ...words.slice(0, at), ...words.slice(at + 1)];
    at += value === undefined ? 2 : 1;
  }
}

function splitOption(options: Declared, word: string): readonly string[] {
  const [, name = "", value = ""] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [];
  return takesText(options, name) ? [name, value] : [word];
}

function takesText(options: Declared, word: string): boolean {
  return word.startsWith("-") && options[optionName(options, word) ?? ""]?.type === "string";
}

function isSimple(declared: Options | PositionalOptions): boolean {
  return Object.keys(declared).every((property) => SIMPLE_PROPERTIES.includes(property));
}

function optionName(options: Declared, word: string): string | undefined {
  const isShort = word.length === 2;
  return Object.keys(options).find((name) =>
    isShort ? options[name]?.alias === word[1] : word === `--${name}`,
  );
}

function literalText({ type, choices }: Options | PositionalOptions, word = ""): string | undefined {
  return type === "string" && !SPECIAL_WORD.test(word) && choices?.includes(word) !== false
    ? word
    : undefined;
}
