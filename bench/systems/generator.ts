import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { type CommandLine, endChild, startChild } from "../../test/framework/processes/processes.ts";

const ANSWER_MS_MAX = 120_000;

/**
 * A load generator in a process of its own. It lives as long as its cluster, so its compiler warms up once.
 * It reads one command per line, written as a URL query:
 *
 * - `fill` writes the keys of a load, and prints their number.
 * - `window` runs a load, and prints START, END and a LoadResult as JSON.
 * - `probe` prints START, then sends a put every 5 ms. It prints END when a put succeeds that it sent after
 *   reading the line `mark`.
 *
 * kvd's generator also ends a closed loop's window at `mark`. ZooKeeper's runs only closed
 * loops of puts or gets over uniform keys. That of etcd also runs the loads of `load/etcd-users.ts`, and has one more command:
 *
 * - `bystand` takes a lease at each server and prints START. Until `mark` it renews them and makes single calls. Then it
 *   prints a BystanderResult as JSON.
 */
export class Generator {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(command: CommandLine, cwd: string) {
    this.#child = startChild(command, { cwd, stdio: ["pipe", "pipe", "inherit"] });
    // `read` reports a generator that has ended.
    this.#child.stdin?.on("error", () => undefined);
    this.#lines = createInterface({ input: this.#child.stdout as Readable })[Symbol.asyncIterator]();
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  send(
    command: "fill" | "window" | "probe" | "bystand",
    fields: Readonly<Record<string, string | number>>,
  ): void {
    const query = new URLSearchParams({ command });
    for (const [name, value] of Object.entries(fields)) query.set(name, String(value));
    this.#child.stdin?.write(`${query}\n`);
  }

  mark(): void {
    this.#child.stdin?.write("mark\n");
  }

  /** Returns the next line. Kills a generator that is two minutes later than `expectedMs`. */
  async read(expectedMs = 0): Promise<string> {
    const timer = setTimeout(() => void this.stop(), expectedMs + ANSWER_MS_MAX);
    const line = await this.#lines.next();
    clearTimeout(timer);
    if (!line.done) return line.value;
    throw new Error(
      `the load generator ${this.#child.killed ? "did not answer in time" : "ended without a result"}`,
    );
  }

  stop(): Promise<void> {
    return endChild(this.#child);
  }
}
