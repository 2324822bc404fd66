import type { Command } from "../program/command.ts";
import { nameOf } from "../program/command.ts";

/** Commands of scripts and the prompt, in addition to the program's verbs. */
export const SCRIPT_WORDS: readonly (readonly [usage: string, describe: string])[] = [
  ["expect VALUE", "that the command before printed exactly this"],
  ["wait 300ms", "do nothing for so long"],
  ["5 incr ctr", "a command several times"],
  [
    "multi [COMPARE && ...]",
    "gather operations of one txn, up to exec or discard; else begins the other list",
  ],
  ["exec", "do what was gathered since multi, whole or not at all"],
  ["discard", "forget it"],
];

/** Every word that can start a line. */
export function firstWords(commands: readonly Command[]): readonly string[] {
  const verbs = commands.flatMap((command) => [nameOf(command), ...(command.aliases ?? [])]);
  return [...verbs, "help", "multi", "expect"];
}
