import type { Command } from "../program/command.ts";
import { nameOf } from "../program/command.ts";

/** Commands of scripts and the prompt, in addition to the program's verbs. */
export const SCRIPT_WORDS: readonly (readonly [usage: string, describe: string])[] = [
  ["expect VALUE", "check the output of the previous command"],
  ["wait 300ms", "pause"],
  ["5 incr ctr", "repeat a command"],
  ["multi [COMPARE && ...]", "start a transaction; else starts its other branch"],
  ["exec", "run the transaction"],
  ["discard", "abandon the transaction"],
];

/** Every word that can start a line. */
export function firstWords(commands: readonly Command[]): readonly string[] {
  const verbs = commands.flatMap((command) => [nameOf(command), ...(command.aliases ?? [])]);
  return [...verbs, "help", "multi", "expect"];
}
