import { closeSync, fstatSync, openSync, readSync, write, writeSync } from "node:fs";
import type { Timer } from "../../core/base/seams.ts";
import { SystemTimers } from "../../system/io/system-timers.ts";
import { encodeTraceLine, type TraceLine } from "../recorder/trace-line.ts";

/** The write buffer limit. Further lines are dropped. */
const WAITING_MAX = 8 * 1024 * 1024;
/** Lines are written at this size or after a short delay: many small writes would slow down the log. */
const CHUNK = 256 * 1024;
const FLUSH_MS = 100;
const LINE_FEED = 0x0a;

export interface TraceFileOptions {
  /** The clock for timestamps, in ms. */
  readonly nowMs: () => number;
  /** Called when a write fails. Tracing then stops. */
  readonly onTrouble: (error: Error) => void;
}

/**
 * Appends lines to a file without blocking. If the disk cannot keep up, lines are dropped and their count is
 * recorded.
 */
export class TraceFile {
  readonly #options: TraceFileOptions;
  readonly #file: number;
  readonly #waitingMax: number;
  #waiting: string[] = [];
  #waitingCharacters = 0;
  #dropped = 0;
  #timer: Timer | undefined;
  #writing: Promise<void> | undefined;
  #isBroken = false;

  /** Throws when the file cannot be opened. */
  constructor(path: string, options: TraceFileOptions, waitingMax = WAITING_MAX) {
    this.#options = options;
    this.#waitingMax = waitingMax;
    this.#file = openSync(path, "a+");
    this.#endLine();
  }

  add(line: TraceLine): void {
    this.addText(encodeTraceLine(line));
  }

  /** Adds an encoded line, including its newline. */
  addText(text: string): void {
    if (this.#isBroken) return;
    if (this.#waitingCharacters + text.length > this.#waitingMax) {
      this.#dropped++;
      return;
    }
    this.#reportDropped();
    this.#push(text);
    if (this.#waitingCharacters >= CHUNK) this.#startWrite();
    else this.#timer ??= new SystemTimers().after(FLUSH_MS, () => this.#startWrite());
  }

  /** Writes buffered lines synchronously. Call just before the process kills itself. */
  flushNow(): void {
    if (this.#isBroken) return;
    this.#reportDropped();
    const text = this.#take();
    try {
      writeSync(this.#file, text);
    } catch (error) {
      this.#break(error);
    }
  }

  /** Resolves once everything is written. */
  async close(): Promise<void> {
    this.#reportDropped();
    while (this.#waiting.length > 0 && !this.#isBroken) {
      this.#startWrite();
      await this.#writing;
    }
    await this.#writing;
    this.#timer?.cancel();
    this.#isBroken = true;
    closeSync(this.#file);
  }

  /** A killed process may have left a partial line, and the next header must start on a new one. */
  #endLine(): void {
    const { size } = fstatSync(this.#file);
    const last = Buffer.alloc(1);
    if (size === 0 || readSync(this.#file, last, 0, 1, size - 1) === 0) return;
    if (last[0] !== LINE_FEED) this.#push("\n");
  }

  #push(text: string): void {
    this.#waiting.push(text);
    this.#waitingCharacters += text.length;
  }

  #take(): string {
    const text = this.#waiting.join("");
    this.#waiting = [];
    this.#waitingCharacters = 0;
    return text;
  }

  #reportDropped(): void {
    if (this.#dropped === 0) return;
    const count = this.#dropped;
    this.#dropped = 0;
    this.#push(encodeTraceLine({ type: "dropped", at: this.#options.nowMs(), count }));
  }

  #startWrite(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#writing !== undefined || this.#waiting.length === 0) return;
    const bytes = Buffer.from(this.#take());
    this.#writing = this.#write(bytes).then(
      () => this.#written(),
      (error) => this.#break(error),
    );
  }

  #written(): void {
    this.#writing = undefined;
    if (this.#waitingCharacters > 0) this.#startWrite();
  }

  async #write(bytes: Buffer): Promise<void> {
    for (let offset = 0; offset < bytes.length;) {
      offset += await new Promise<number>((resolve, reject) => {
        write(this.#file, bytes, offset, bytes.length - offset, null, (error, written) =>
          error === null ? resolve(written) : reject(error),
        );
      });
    }
  }

  #break(error: unknown): void {
    this.#writing = undefined;
    this.#isBroken = true;
    this.#take();
    this.#options.onTrouble(error instanceof Error ? error : new Error(String(error)));
  }
}
