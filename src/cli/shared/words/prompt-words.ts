/** Commands that exist only at the prompt. */
export const PROMPT_WORDS: readonly (readonly [usage: string, describe: string])[] = [
  ["help [COMMAND]", "list the commands, or describe one; also ?"],
  ["connect HOST:PORT[,...]", "switch to another cluster"],
  ["clear", "clear the screen"],
  ["quit", "leave; also exit and Ctrl-D"],
  [":set hints|nohints", "show or hide argument hints"],
  [".timer on|off", "show how long each command took"],
  [".consistency LEVEL", "reads: linearizable, sequential or stale"],
  [".output FORMAT", "output: table, json, jsonl, value or raw"],
];
