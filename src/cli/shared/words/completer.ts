import { unescapedBytes } from "../../../core/base/text/escaped-text.ts";
import type { Command, CommandTree } from "../program/command.ts";
import { nameOf } from "../program/command.ts";
import { choicesOf, type Known, knownArgument, knownOption } from "../program/completion.ts";
import { firstWords, PROMPT_WORDS } from "./built-in-words.ts";
import type { Cursor } from "./line-cursor.ts";
import { argumentsOf, cursorOf } from "./line-cursor.ts";
import { escapeBare } from "./words.ts";

/** Candidates for the word under the cursor. All of them start with `typed`. */
export interface Completion {
  readonly candidates: readonly string[];
  readonly typed: string;
}

/** Completions that come from the cluster. Calls must be quick and never reject. */
export interface WordSource {
  /** Returns a subset of the keys with this prefix, in ascending order. */
  keys(prefix: Uint8Array): Promise<readonly Uint8Array[]>;
  /** The cluster's member names. */
  nodes(): Promise<readonly string[]>;
}

/** Completes the last word of a line: a command, an option, a choice, an existing key or a node. */
export async function complete(program: CommandTree, line: string, source: WordSource): Promise<Completion> {
  const cursor = cursorOf(program, line);
  const { current } = cursor ?? {};
  if (cursor === undefined || current?.open !== undefined) return { candidates: [], typed: "" };
  const typed = current === undefined ? "" : line.slice(current.start);
  const found = wordsAt(program, cursor);
  const words = typeof found === "string" ? await knownWords(found, current?.word ?? "", source) : found;
  const candidates = words.filter((word) => word.startsWith(typed));
  // A unique match gets a trailing space.
  return { candidates: candidates.length === 1 ? candidates.map((word) => `${word} `) : candidates, typed };
}

function wordsAt(program: CommandTree, cursor: Cursor): readonly string[] | Known {
  const { command, option, current } = cursor;
  const options = { ...program.options, ...command?.options };
  if (option !== undefined) return knownOption(option, cursor.isEncoded) ?? choicesOf(options[option] ?? {});
  if (current?.word.startsWith("-") === true)
    return Object.keys({ ...options, help: {} }).map((name) => `--${name}`);
  if (command === undefined) return cursor.arguments > 0 ? [] : allFirstWords(program);
  if (command.commands !== undefined) return cursor.siblings.map(nameOf);
  const name = argumentName(command, cursor.arguments);
  if (name === undefined) return [];
  return knownArgument(name, cursor.isEncoded) ?? choicesOf(command.positionals?.[name] ?? {});
}

function allFirstWords(program: CommandTree): readonly string[] {
  return [
    ...firstWords(program.commands),
    ...PROMPT_WORDS.map(([usage]) => usage.split(" ")[0] ?? usage),
    "exit",
  ]
    .filter((word, index, all) => all.indexOf(word) === index)
    .sort();
}

/** `keys` for `[keys..]`. A variadic last argument covers all later positions. */
function argumentName(command: Command, index: number): string | undefined {
  const names = argumentsOf(command);
  const last = names.at(-1);
  const usage = names[index] ?? (last?.includes("..") === true ? last : undefined);
  return usage?.replace(/[<>[\].]/g, "");
}

async function knownWords(known: Known, word: string, source: WordSource): Promise<readonly string[]> {
  if (known === "nodes") return source.nodes();
  return (await source.keys(unescapedBytes(word))).map(escapeBare);
}
