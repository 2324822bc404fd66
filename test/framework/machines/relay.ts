import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import {
  type CommandLine,
  endChild,
  outputOf,
  scratchDirectory,
  startChild,
} from "../processes/processes.ts";
import { REPOSITORY } from "../repository.ts";

/** The impairments of one direction. Shares are from 0 to 1; an absent field means no impairment. */
export interface Way {
  readonly loss?: number;
  readonly delayMs?: number;
  /** The share of packets that take twice as long, so that later ones overtake them. */
  readonly late?: number;
  readonly doubled?: number;
  readonly bytesPerSecond?: number;
}

/** The program `relay.c`, which delays and loses the packets of all protocols alike. It needs no netem, but a C compiler. */
export class Relay {
  readonly #child: ChildProcess;
  readonly #answers: AsyncIterator<string>;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#answers = createInterface({ input: child.stdout as Readable })[Symbol.asyncIterator]();
  }

  /** Gives each of these hosts a device `way`. `onBridge` wraps a command line, so that it sees their namespaces. */
  static async start(
    hosts: readonly string[],
    onBridge = (words: readonly string[]) => words,
  ): Promise<Relay> {
    const program = join(scratchDirectory(), "relay");
    await outputOf(["cc", "-O2", "-o", program, join(REPOSITORY, "test/framework/machines/relay.c")]);
    const command = onBridge([program, ...hosts]) as CommandLine;
    const relay = new Relay(startChild(command, { stdio: ["pipe", "pipe", "inherit"] }));
    if ((await relay.#answer()) !== "ready") throw new Error("the relay did not start");
    return relay;
  }

  /** Sets the impairments of packets from one host to another. */
  set(from: number, to: number, way: Way): void {
    const { loss = 0, delayMs = 0, late = 0, doubled = 0, bytesPerSecond = 0 } = way;
    this.#child.stdin?.write(`${[from, to, loss, delayMs, late, doubled, bytesPerSecond].join(" ")}\n`);
  }

  /** Counts the packets since the start, and the fragments among them. */
  async count(): Promise<{ readonly packets: number; readonly fragments: number }> {
    this.#child.stdin?.write("count\n");
    const [packets = 0, fragments = 0] = (await this.#answer()).split(" ").map(Number);
    return { packets, fragments };
  }

  /** Its devices and their routes go with it. */
  async close(): Promise<void> {
    this.#child.stdin?.end();
    await endChild(this.#child);
  }

  async #answer(): Promise<string> {
    const { value } = await this.#answers.next();
    return value ?? "";
  }
}
