import type { Command, CommandTree } from "../program/command.ts";
import { commandOf } from "../program/command.ts";
import type { Token } from "./words.ts";
import { tokensOf } from "./words.ts";

/** The position of the cursor within the command being typed. */
export interface Cursor {
  /** The innermost command so far; undefined while it is incomplete or unknown. */
  readonly command: Command | undefined;
  /** The commands that are valid here: the program's, or a group's. */
  readonly siblings: readonly Command[];
  /** The number of positional arguments before the cursor. */
  readonly arguments: number;
  /** The option whose value is being typed. */
  readonly option: string | undefined;
  /** Whether `--key-encoding` came earlier. */
  readonly isEncoded: boolean;
  /** The word under the cursor; undefined between words. */
  readonly current: Token | undefined;
}

/** Undefined if the line cannot be parsed. */
export function cursorOf(program: CommandTree, line: string): Cursor | undefined {
  const tokens = tokensBefore(line);
  if (tokens === undefined) return undefined;
  const isBetween = tokens.at(-1)?.end !== line.length;
  const current = isBetween ? undefined : tokens.at(-1);
  const before = tokens.slice(0, isBetween ? tokens.length : -1).map(({ word }) => word);
  // A leading number is a repeat count.
  if (/^\d+$/.test(before[0] ?? "")) before.shift();
  let siblings = program.commands;
  let command: Command | undefined;
  let count = 0;
  let option: string | undefined;
  let isEncoded = false;
  for (const word of before) {
    if (option !== undefined) {
      option = undefined;
    } else if (/^-./.test(word)) {
      option = valueOption({ ...program.options, ...command?.options }, word);
      isEncoded ||= option === "key-encoding";
    } else {
      const found = count === 0 ? commandOf(siblings, word) : undefined;
      if (found === undefined) count++;
      command = found ?? command;
      siblings = found === undefined ? siblings : (found.commands ?? []);
    }
  }
  return { command, siblings, arguments: count, option, isEncoded, current };
}

function tokensBefore(line: string): readonly Token[] | undefined {
  try {
    return tokensOf(line);
  } catch {
    return undefined;
  }
}

/** The option's long name if its value is the next word. */
function valueOption(options: NonNullable<Command["options"]>, word: string): string | undefined {
  const text = word.replace(/^-+/, "");
  const found = Object.entries(options).find(([name, { alias }]) => name === text || alias === text);
  return found?.[1].type === "string" ? found[0] : undefined;
}

/** The arguments in a command's usage, such as `<key>` and `[keys..]`. */
export function argumentsOf(command: Command): readonly string[] {
  return command.usage.split(" ").slice(1);
}
