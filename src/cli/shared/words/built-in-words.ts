import { type Command, namesOf } from "../program/command.ts";

/** Commands that exist only at the prompt. */
export const PROMPT_WORDS: readonly (readonly [usage: string, describe: string])[] = [
  ["help [COMMAND]", "list the commands, or describe one; also ?"],
  ["connect HOST:PORT[,...]", "switch to another cluster"],
  ["clear", "clear the screen"],
  ["quit", "quit; also exit and Ctrl-D"],
  [":set hints|nohints", "show or hide argument hints"],
  [".timer on|off", "show how long each command took"],
  [".consistency LEVEL", "reads: linearizable, sequential or stale"],
  [".output FORMAT", "output: table, json, jsonl, value or raw"],
];

/** Additional built-in commands for scripts and the prompt. */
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
  return [...commands.flatMap(namesOf), "help", "multi", "expect"];
}
