import type { Interface } from "node:readline";
import type { CommandTree } from "../../shared/program/command.ts";
import { PROMPT_WORDS, SCRIPT_WORDS } from "../../shared/words/built-in-words.ts";
import { argumentsOf, cursorOf } from "../../shared/words/line-cursor.ts";

const GREY = "\x1b[90m";
const DEFAULT_COLOUR = "\x1b[39m";
const CLEAR_BEHIND = "\x1b[K";
const SAVE_CURSOR = "\x1b7";
const RESTORE_CURSOR = "\x1b8";

/** The hint to show after the cursor, or an empty string. */
export function hintOf(program: CommandTree, line: string): string {
  const cursor = cursorOf(program, line);
  if (cursor === undefined) return "";
  const { command, current } = cursor;
  if (command === undefined || (command.commands !== undefined && current === undefined)) {
    if (command?.commands !== undefined) return namesOf(command.commands);
    return current === undefined ? "" : hintOfFirst(program, line);
  }
  if (cursor.option !== undefined || current?.word.startsWith("-") === true) return "";
  const typed = cursor.arguments + (current === undefined ? 0 : 1);
  const all = argumentsOf(command);
  const last = all.at(-1);
  // The last argument may be variadic.
  const left = typed >= all.length && last?.includes("..") === true ? [last] : all.slice(typed);
  return left.length === 0 ? "" : `${current === undefined ? "" : " "}${left.join(" ")}`;
}

/** The hint for a line of one word: its arguments, once the word is a complete command. */
function hintOfFirst(program: CommandTree, line: string): string {
  const whole = cursorOf(program, `${line} `);
  if (whole?.command !== undefined) return ` ${hintOf(program, `${line} `)}`;
  const word = line.trim();
  const usage = [...SCRIPT_WORDS, ...PROMPT_WORDS].find(([text]) => text.split(" ")[0] === word)?.[0];
  return usage === undefined ? "" : usage.slice(word.length);
}

function namesOf(commands: NonNullable<CommandTree["commands"]>): string {
  return `<${commands.map(({ usage }) => usage.split(" ")[0]).join("|")}>`;
}

interface HintLineOptions {
  readonly input: NodeJS.EventEmitter;
  readonly lines: Interface;
  readonly hintOf: (line: string) => string;
  /** Whether the prompt is waiting for input. */
  readonly isAwaited: () => boolean;
}

/** Shows the remaining arguments in gray after the cursor. */
export class HintLine {
  readonly #options: HintLineOptions;
  isOn = true;
  #isShown = false;
  #isPlanned = false;

  /** Listens to keys before the line editor, to erase the hint, and after it, to draw the next one. */
  constructor(options: HintLineOptions) {
    this.#options = options;
    options.input.prependListener("keypress", () => this.#wipe());
    options.input.on("keypress", () => this.#plan());
  }

  #wipe(): void {
    if (!this.#isShown) return;
    this.#isShown = false;
    process.stdout.write(CLEAR_BEHIND);
  }

  /** Schedules a single redraw for all keys of a paste. */
  #plan(): void {
    if (!this.isOn || this.#isPlanned) return;
    this.#isPlanned = true;
    setImmediate(() => {
      this.#isPlanned = false;
      this.#draw();
    });
  }

  #draw(): void {
    const { lines, hintOf, isAwaited } = this.#options;
    if (!isAwaited() || lines.line === "" || lines.cursor !== lines.line.length) return;
    const hint = hintOf(lines.line);
    const { rows, cols } = lines.getCursorPos();
    const freeColumns = (process.stdout.columns || 80) - cols - 1;
    // A hint that wraps could not be erased.
    if (hint === "" || rows > 0 || hint.length > freeColumns) return;
    this.#isShown = true;
    process.stdout.write(`${SAVE_CURSOR}${GREY}${hint}${DEFAULT_COLOUR}${RESTORE_CURSOR}`);
  }
}
