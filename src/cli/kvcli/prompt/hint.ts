import type { CommandTree } from "../../shared/program/command.ts";
import { argumentsOf, placeOf } from "../../shared/words/line-place.ts";
import { PROMPT_WORDS } from "../../shared/words/prompt-words.ts";
import { SCRIPT_WORDS } from "../../shared/words/script-words.ts";

/** The hint to show after the cursor, or an empty string. */
export function hintOf(program: CommandTree, line: string): string {
  const place = placeOf(program, line);
  if (place === undefined) return "";
  const { command, current } = place;
  if (command === undefined || (command.commands !== undefined && current === undefined)) {
    if (command?.commands !== undefined) return namesOf(command.commands);
    return current === undefined ? "" : hintOfFirst(program, line);
  }
  if (place.option !== undefined || current?.word.startsWith("-") === true) return "";
  const typed = place.arguments + (current === undefined ? 0 : 1);
  const all = argumentsOf(command);
  const last = all.at(-1);
  // The last argument may be variadic.
  const left = typed >= all.length && last?.includes("..") === true ? [last] : all.slice(typed);
  return left.length === 0 ? "" : `${current === undefined ? "" : " "}${left.join(" ")}`;
}

/** The hint for a line of one word: its arguments, once the word is a complete command. */
function hintOfFirst(program: CommandTree, line: string): string {
  const whole = placeOf(program, `${line} `);
  if (whole?.command !== undefined) return ` ${hintOf(program, `${line} `)}`;
  const word = line.trim();
  const usage = [...SCRIPT_WORDS, ...PROMPT_WORDS].find(([text]) => text.split(" ")[0] === word)?.[0];
  return usage === undefined ? "" : usage.slice(word.length);
}

function namesOf(commands: NonNullable<CommandTree["commands"]>): string {
  return `<${commands.map(({ usage }) => usage.split(" ")[0]).join("|")}>`;
}
