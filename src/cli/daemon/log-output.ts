import { spawn } from "node:child_process";
import { constants, fstatSync, openSync, writeSync } from "node:fs";
import { isatty } from "node:tty";
import type { Timers } from "../../base/seams.ts";

/** What waits for a terminal or a reader that takes nothing; beyond it lines are dropped, and counted. */
const WAITING_BYTES_MAX = 1024 * 1024;
const RETRY_MS = 100;

export interface LogOutputDeps {
  readonly timers: Timers;
  /** For what cannot be opened anew, such as the socket of the journal. */
  readonly fallback: (line: string) => void;
}

/**
 * Where a daemon's log goes, without ever waiting for it: after Ctrl-S a terminal takes nothing, nor does a pipe whose
 * reader stands still, and Node's own standard error would hold the whole node up.
 */
export class LogOutput {
  readonly #deps: LogOutputDeps;
  readonly #file: number | undefined;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #dropped = 0;

  constructor(descriptor: number, deps: LogOutputDeps) {
    this.#deps = deps;
    this.#file = reopened(descriptor);
  }

  write(line: string): void {
    if (this.#file === undefined) return this.#deps.fallback(line);
    const bytes = Buffer.from(line);
    if (this.#waitingBytes + bytes.length > WAITING_BYTES_MAX) {
      this.#dropped++;
      return;
    }
    const isFirst = this.#waiting.length === 0;
    this.#push(bytes);
    if (isFirst) this.#flush(this.#file);
  }

  /** Leaves what still waits to a process that outlives this one, which is about to end itself. */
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
        this.#push(Buffer.from(`${this.#dropped} lines of the log were dropped: nothing took them\n`));
        this.#dropped = 0;
        continue;
      }
      const taken = written(file, first);
      if (taken === undefined) {
        this.#deps.timers.after(RETRY_MS, () => this.#flush(file));
        return;
      }
      this.#waitingBytes -= taken;
      if (taken === first.length) this.#waiting.shift();
      else this.#waiting[0] = first.subarray(taken);
    }
  }
}

/** A single argument of a program has 128 KiB at most. */
const LAST_BYTES_MAX = 100_000;

/** How many of the bytes are done with; undefined: it takes none at present. What cannot be written at all is gone. */
function written(file: number, bytes: Buffer): number | undefined {
  try {
    return writeSync(file, bytes);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EAGAIN" ? undefined : bytes.length;
  }
}

/**
 * The same terminal or pipe, opened once more: whether a write may wait is then this process's own affair, and not
 * that of all who share the descriptor. A file is taken as it is.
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
