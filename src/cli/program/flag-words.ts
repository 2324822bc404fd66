import type { Options } from "yargs";
import { YES_NO_FORMS, yesOrNo } from "../../base/yes-no.ts";
import type { Command } from "./command.ts";
import { commandOf } from "./command.ts";
import { usageError } from "./program-error.ts";

/** What a command line can name, as far as it matters here. */
interface Described {
  readonly commands: readonly Command[];
  readonly options: Readonly<Record<string, Options>>;
  readonly bareOptions?: Readonly<Record<string, Options>>;
}

const LONG = /^--([^=]+)=(.*)$/s;
/** Of several letters the last one has the value; a number needs no sign before it. */
const SHORT = /^-[A-Za-z]*([A-Za-z])(?:=|(?=\d))(.*)$/s;
const STANDARD_FLAGS = ["help", "h", "version"];

/**
 * The command line with what stands behind an option that is a yes or no (`--dry-run=yes`, `-y=0`) as `true` or
 * `false`: the option parser takes every other word for a no, and would delete what was only to be counted.
 * Throws a usage error for a word that means neither.
 */
export function withPlainFlags(program: Described, words: readonly string[]): readonly string[] {
  const flags = flagsOf(program, words);
  return words.map((word) => {
    const [, name = "", value = ""] = LONG.exec(word) ?? SHORT.exec(word) ?? [];
    if (!flags.has(name)) return word;
    const option = word.slice(0, word.length - value.length).replace(/=$/, "");
    const meant = yesOrNo(value);
    if (meant === undefined) throw usageError(`${option}: '${value}' is neither; write ${YES_NO_FORMS}`);
    return `${option}=${meant}`;
  });
}

/** The places of the words `true` and `false` that follow such an option: each is its value, or an argument of the command. */
export function placesBehindFlags(program: Described, words: readonly string[]): ReadonlySet<number> {
  const flags = flagsOf(program, words);
  const isFlag = (word = ""): boolean =>
    /^-[^=]*$/.test(word) && flags.has(word.replace(/^(?:--|-[A-Za-z]*(?=[A-Za-z]$))/, ""));
  return new Set(
    words.flatMap((word, at) => (/^(?:true|false)$/.test(word) && isFlag(words[at - 1]) ? [at] : [])),
  );
}

/** The names, long and short, of the options of the called command that take no value. */
function flagsOf(program: Described, words: readonly string[]): ReadonlySet<string> {
  const options = [program.options, program.bareOptions ?? {}];
  let commands = program.commands;
  for (const word of words) {
    const called = word.startsWith("-") ? undefined : commandOf(commands, word);
    if (called === undefined) continue;
    options.push(called.options ?? {});
    commands = called.commands ?? [];
  }
  const named = options.flatMap((some) => Object.entries(some));
  const flags = named.filter(([, { type }]) => type === "boolean");
  return new Set([
    ...STANDARD_FLAGS,
    ...flags.flatMap(([name, { alias }]) => [name, ...[alias ?? []].flat()]),
  ]);
}
