import { spawn } from "node:child_process";
import { constants, fstatSync, openSync, writeSync } from "node:fs";
import { isatty } from "node:tty";
import type { Timers } from "../../core/base/seams.ts";

/** The buffer for a blocked terminal or pipe. Further lines are dropped and counted. */
const WAITING_BYTES_MAX = 1024 * 1024;
const RETRY_MS = 100;

export interface LogOutputOptions {
  readonly timers: Timers;
  /** Used if the descriptor cannot be reopened, as with the journal's socket. */
  readonly fallback: (line: string) => void;
}

/**
 * Writes the daemon's log without blocking. Node's own stderr would stall the whole node after Ctrl-S on a
 * terminal, or when a pipe's reader stops.
 */
export class LogOutput {
  readonly #options: LogOutputOptions;
  readonly #file: number | undefined;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #dropped = 0;

  constructor(descriptor: number, options: LogOutputOptions) {
    this.#options = options;
    this.#file = reopened(descriptor);
  }

  write(line: string): void {
    if (this.#file === undefined) return this.#options.fallback(line);
    const bytes = Buffer.from(line);
    if (this.#waitingBytes + bytes.length > WAITING_BYTES_MAX) {
      this.#dropped++;
      return;
    }
    const isFirst = this.#waiting.length === 0;
    this.#push(bytes);
    if (isFirst) this.#flush(this.#file);
  }

  /** Passes buffered lines to a process that outlives this one. Call just before exiting. */
  handOver(): void {
    if (this.#waiting.length === 0) return;
    const text = Buffer.concat(this.#waiting).subarray(-LAST_BYTES_MAX).toString();
    this.#waiting = [];
    spawn("/bin/sh", ["-c", 'printf %s "$1" >&2', "sh", text], {
      stdio: ["ignore", "ignore", "inherit"],
      detached: true,
    }).on("error", () => undefined);
  }

  #push(bytes: Buffer): void {
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }

  #flush(file: number): void {
    for (;;) {
      const [first] = this.#waiting;
      if (first === undefined) {
        if (this.#dropped === 0) return;
        this.#push(Buffer.from(`${this.#dropped} log lines were dropped: the output was blocked\n`));
        this.#dropped = 0;
        continue;
      }
      const taken = written(file, first);
      if (taken === undefined) {
        this.#options.timers.after(RETRY_MS, () => this.#flush(file));
        return;
      }
      this.#waitingBytes -= taken;
      if (taken === first.length) this.#waiting.shift();
      else this.#waiting[0] = first.subarray(taken);
    }
  }
}

/** A single program argument is limited to 128 KiB. */
const LAST_BYTES_MAX = 100_000;

/** Returns the number of bytes consumed, or undefined if the write would block. Other errors discard the bytes. */
function written(file: number, bytes: Buffer): number | undefined {
  try {
    return writeSync(file, bytes);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EAGAIN" ? undefined : bytes.length;
  }
}

/**
 * Reopens a terminal or pipe, so that non-blocking mode does not affect other processes that share the descriptor.
 * A regular file is used directly.
 */
function reopened(descriptor: number): number | undefined {
  try {
    const status = fstatSync(descriptor);
    if (status.isFile()) return descriptor;
    if (!status.isFIFO() && !isatty(descriptor)) return undefined;
    const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
    return openSync(`/proc/self/fd/${descriptor}`, O_WRONLY | O_NONBLOCK | O_NOCTTY);
  } catch {
    return undefined;
  }
}
