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
/** An option with one of these has an effect only if it is given. */
const LIST_PROPERTIES = ["array", "nargs"];
/** Words that yargs treats specially. */
const SPECIAL_WORD = /^(?:-.|["']|(?:help|)$)/s;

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
  if (command === undefined) return undefined;
  const options = { ...global, ...command.options };
  if (command.commands !== undefined)
    return command.positionals === undefined ? fastCall(command.commands, options, rest) : undefined;
  const declarations = [...Object.values(options), ...Object.values(command.positionals ?? {})];
  if (!declarations.every((declared) => hasOnly(declared, [...SIMPLE_PROPERTIES, ...LIST_PROPERTIES])))
    return undefined;
  const values = valuesOf(command, options, rest);
  return command.run && values && { run: command.run, values };
}

function valuesOf(command: Command, options: Declared, words: readonly string[]): Values | undefined {
  const values: Values = {};
  const given: string[] = [];
  const split = words.flatMap((word) => splitOption(options, word));
  for (let word = split.shift(); word !== undefined; word = split.shift()) {
    if (!word.startsWith("-")) {
      given.push(word);
      continue;
    }
    const name = optionName(options, word) ?? "";
    const declared = options[name];
    if (declared === undefined || name in values || !hasOnly(declared, SIMPLE_PROPERTIES)) return undefined;
    if (declared.type === "boolean" && /^(?:true|false)$/.test(split[0] ?? "")) return undefined;
    values[name] = declared.type === "boolean" || literalText(declared, split.shift());
    if (values[name] === undefined) return undefined;
  }
  for (const positional of command.usage.split(" ").slice(1)) {
    const [isList, name] = [positional.includes(".."), positional.replaceAll(/[<>[\].]/g, "")];
    const texts = given
      .splice(0, isList ? given.length : 1)
      .map((word) => literalText(command.positionals?.[name] ?? {}, word));
    if (texts.includes(undefined) || (texts.length === 0 && positional.startsWith("<"))) return undefined;
    if (isList || texts.length > 0) values[name] = isList ? texts : texts[0];
  }
  return given.length === 0 ? values : undefined;
}

/** Moves the command before the global options with values that precede it. */
export function withCommandFirst(global: Declared, words: readonly string[]): readonly string[] {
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

function hasOnly(declared: Options | PositionalOptions, properties: readonly string[]): boolean {
  return Object.keys(declared).every((property) => properties.includes(property));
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
