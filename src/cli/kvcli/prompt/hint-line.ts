import type { Interface } from "node:readline";

const GREY = "\x1b[90m";
const PLAIN = "\x1b[39m";
const CLEAR_BEHIND = "\x1b[K";
const SAVE_CURSOR = "\x1b7";
const RESTORE_CURSOR = "\x1b8";

export interface HintLineOptions {
  readonly input: NodeJS.EventEmitter;
  readonly lines: Interface;
  readonly hintOf: (line: string) => string;
  /** Whether the prompt is waiting for input. */
  readonly isAwaited: () => boolean;
}

/** Shows the remaining arguments in grey after the cursor. */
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
    const room = (process.stdout.columns || 80) - cols - 1;
    // A hint that wraps could not be erased.
    if (hint === "" || rows > 0 || hint.length > room) return;
    this.#isShown = true;
    process.stdout.write(`${SAVE_CURSOR}${GREY}${hint}${PLAIN}${RESTORE_CURSOR}`);
  }
}
