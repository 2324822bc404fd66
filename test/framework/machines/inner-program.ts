import { type ChildProcessByStdio, spawn } from "node:child_process";
import type { Readable } from "node:stream";
import { onlyChildOf } from "../processes/only-child.ts";
import { type Ended, endOf } from "../processes/programs.ts";
import { until } from "../until.ts";

/** A program started through `unshare` or `nsenter`. It runs in a descendant of the spawned process. */
export class InnerProgram {
  readonly ended: Promise<Ended>;
  readonly #outer: ChildProcessByStdio<null, Readable, Readable>;
  #said = "";

  constructor(words: readonly string[], environment: Readonly<Record<string, string>> = {}) {
    const [program = "", ...args] = words;
    const env = { ...process.env, ...environment };
    this.#outer = spawn(program, args, { env, stdio: ["ignore", "pipe", "pipe"] });
    this.#outer.stderr.on("data", (chunk) => {
      this.#said += String(chunk);
    });
    this.ended = endOf(this.#outer);
  }

  /** Waits until `words` appear on its stderr. */
  async until(words: string): Promise<void> {
    await until(words, async () => {
      if (this.#outer.exitCode !== null) throw new Error(`it ended, having said: ${this.#said}`);
      return this.#said.includes(words);
    });
  }

  /** Signals the program from outside its namespaces, unless it has ended. */
  signal(signal: NodeJS.Signals): void {
    const inner = onlyChildOf(this.#outer.pid);
    if (inner !== undefined) process.kill(inner, signal);
  }
}
