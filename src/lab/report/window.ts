import type { TraceLine } from "../../node/recorder/trace-line.ts";

/** Limits memory usage. A longer transcript would be too long to read. */
const LINES_MAX = 200_000;

/** The time window to keep: either [fromMs, toMs] or the given duration at the end of the run. */
export type Window =
  | { readonly kind: "between"; readonly fromMs: number; readonly toMs: number }
  | { readonly kind: "last"; readonly ms: number };

/** Collects the lines that fall within a window during a run. */
export class WindowLines {
  readonly #window: Window;
  #lines: TraceLine[] = [];

  constructor(window: Window) {
    this.#window = window;
  }

  get lines(): readonly TraceLine[] {
    const { at: endMs } = this.#lines[this.#lines.length - 1] ?? { at: 0 };
    return this.#window.kind === "last" ? this.#since(endMs - this.#window.ms) : this.#lines;
  }

  add(line: TraceLine): void {
    if (this.#window.kind === "between") {
      const { fromMs, toMs } = this.#window;
      if (line.at >= fromMs && line.at <= toMs && this.#lines.length < LINES_MAX) this.#lines.push(line);
      return;
    }
    this.#lines.push(line);
    if (this.#lines.length > 2 * LINES_MAX) this.#lines = this.#lines.slice(-LINES_MAX);
    const [first] = this.#lines;
    // Drops old lines only once they make up half of the list, which keeps the amortized cost low.
    if (first !== undefined && line.at - first.at > 2 * this.#window.ms) {
      this.#lines = this.#since(line.at - this.#window.ms);
    }
  }

  #since(atMs: number): TraceLine[] {
    return this.#lines.filter(({ at }) => at >= atMs);
  }
}
