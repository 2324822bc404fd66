import { showKey } from "../../../system/text/key-text.ts";
import type { Run } from "../../shared/program/command.ts";
import { printResult } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";

/** Streams the results of a long key scan, with a progress line below them. */
export class KeyReport {
  readonly #run: Run;
  readonly #progress: ProgressLine;
  #count = 0;
  #total: number | undefined;

  constructor(run: Run) {
    this.#run = run;
    this.#progress = new ProgressLine(run.terminal, () => performance.now());
  }

  /** Reports that the scan has reached this key. */
  onProgress(key: Uint8Array): void {
    if (this.#run.args.flag("quiet")) return;
    const total = this.#total;
    if (total === undefined)
      this.#progress.show(undefined, `${this.#count} differences before ${showKey(key)}`);
    else this.#progress.show(this.#count / total, `${this.#count} of ${total} keys`);
  }

  /** Prints the result of each item that has one. `total` is the number of items, if it is known. */
  async each<Item>(
    items: AsyncIterable<Item>,
    resultOf: (item: Item) => Result | undefined,
    total?: number,
  ): Promise<void> {
    this.#count = 0;
    this.#total = total;
    using _cleared = this.#progress;
    for await (const item of items) {
      this.#count++;
      const result = resultOf(item);
      if (result === undefined) continue;
      if (this.#run.terminal.isOutputTty) this.#progress.clear();
      printResult(this.#run, result);
      // Apply backpressure, so that a slow reader does not exhaust memory.
      await this.#run.terminal.flushed();
    }
  }
}
