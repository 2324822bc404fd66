import type { Terminal } from "./terminal.ts";

const BAR_COLUMNS = 24;
/** Faster updates would be unreadable. */
const EVERY_MS = 200;

/** A status line on stderr that is rewritten in place. Prints nothing unless stderr is a terminal. */
export class ProgressLine {
  readonly #terminal: Terminal;
  readonly #nowMs: () => number;
  #shownMs = Number.NEGATIVE_INFINITY;
  #isShown = false;

  constructor(terminal: Terminal, nowMs: () => number) {
    this.#terminal = terminal;
    this.#nowMs = nowMs;
  }

  /** `fraction` is the progress from 0 to 1, or undefined if unknown. */
  show(fraction: number | undefined, text: string): void {
    const nowMs = this.#nowMs();
    if (!this.#terminal.isErrorTty || nowMs - this.#shownMs < EVERY_MS) return;
    this.#shownMs = nowMs;
    this.#isShown = true;
    const line = fraction === undefined ? text : `${barOf(fraction)} ${text}`;
    this.#terminal.err(`\r\x1b[K${line.slice(0, Math.max(1, this.#terminal.outputColumns() - 1))}`);
  }

  /** Erases the line before normal output. */
  clear(): void {
    if (this.#isShown) this.#terminal.err("\r\x1b[K");
    this.#isShown = false;
    this.#shownMs = Number.NEGATIVE_INFINITY;
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}

function barOf(fraction: number): string {
  const full = Math.round(Math.min(1, Math.max(0, fraction)) * BAR_COLUMNS);
  return `[${"#".repeat(full)}${".".repeat(BAR_COLUMNS - full)}]`;
}
