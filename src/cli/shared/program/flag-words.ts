import { usageError } from "../../../core/base/program-error.ts";
import { YES_NO_FORMS, yesOrNo } from "../../../core/base/text/yes-no.ts";
import type { CommandTree } from "./command.ts";
import { calledBy } from "./command.ts";

const LONG = /^--([^=]+)=(.*)$/s;
/** In a group of short options the last one takes the value. A number needs no `=`. */
const SHORT = /^-[A-Za-z]*([A-Za-z])(?:=|(?=\d))(.*)$/s;
const STANDARD_FLAGS = ["help", "h", "version"];

/**
 * Normalizes the values of boolean options (`--dry-run=yes`, `-y=0`) to `true` or `false`. yargs reads any other
 * word as false, so a dry run would delete data. Throws a usage error for a value that is neither yes nor no.
 */
export function withNormalizedFlags(program: CommandTree, words: readonly string[]): readonly string[] {
  const flags = flagsOf(program, words);
  return words.map((word) => {
    const [, name = "", value = ""] = LONG.exec(word) ?? SHORT.exec(word) ?? [];
    if (!flags.has(name)) return word;
    const option = word.slice(0, word.length - value.length).replace(/=$/, "");
    const meant = yesOrNo(value);
    if (meant === undefined) throw usageError(`${option}: '${value}' is not a boolean; use ${YES_NO_FORMS}`);
    return `${option}=${meant}`;
  });
}

/**
 * The indexes of `true` and `false` after a boolean option. Each may be the option's value or a positional
 * argument.
 */
export function indexesBehindFlags(program: CommandTree, words: readonly string[]): ReadonlySet<number> {
  const flags = flagsOf(program, words);
  const isFlag = (word = ""): boolean =>
    /^-[^=]*$/.test(word) && flags.has(word.replace(/^(?:--|-[A-Za-z]*(?=[A-Za-z]$))/, ""));
  return new Set(
    words.flatMap((word, at) => (/^(?:true|false)$/.test(word) && isFlag(words[at - 1]) ? [at] : [])),
  );
}

/** The long and short names of the called command's boolean options. */
function flagsOf(program: CommandTree, words: readonly string[]): ReadonlySet<string> {
  const called = calledBy(program, words).map(({ command }) => command.options ?? {});
  const options = [program.options, program.bareOptions ?? {}, ...called];
  const named = options.flatMap((some) => Object.entries(some));
  const flags = named.filter(([, { type }]) => type === "boolean");
  return new Set([
    ...STANDARD_FLAGS,
    ...flags.flatMap(([name, { alias }]) => [name, ...[alias ?? []].flat()]),
  ]);
}
