import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../src/client/client.ts";

const WRITERS = 4;
/**
 * The pause between two increments of one writer. Processes that start at the same time need the machine,
 * too.
 */
const PAUSE_MS = 5;
const KEY = "increments";

interface Made {
  readonly invokedMs: number;
  readonly answeredMs: number;
  readonly value: number;
}

/**
 * Writers that increment one number until they are told to stop. Each answer is the number after its own
 * increment. So all answers together show whether every increment was made once, and in an order that real
 * time allows.
 */
export class Increments {
  readonly #made: Made[] = [];
  readonly #running: Promise<unknown>;
  #isStopping = false;

  constructor(client: Client) {
    const loop = async (): Promise<void> => {
      while (!this.#isStopping) {
        const invokedMs = performance.now();
        const { version } = await client.modify(KEY, { op: "incr" }, { timeoutMs: 120_000 });
        this.#made.push({ invokedMs, answeredMs: performance.now(), value: version });
        await sleep(PAUSE_MS);
      }
    };
    this.#running = Promise.all(Array.from({ length: WRITERS }, loop));
  }

  /** How many increments were answered so far. */
  get count(): number {
    return this.#made.length;
  }

  /** Waits for the increments that are under way. Returns what is wrong with the answers, if anything. */
  async stop(): Promise<string | undefined> {
    this.#isStopping = true;
    await this.#running;
    return contradiction(this.#made);
  }
}

/**
 * Why the answers contradict a counter that was incremented once per request, in real-time order; undefined if they do
 * not.
 */
export function contradiction(made: readonly Made[]): string | undefined {
  const ordered = made.toSorted((left, right) => left.value - right.value);
  let latestInvokedMs = Number.NEGATIVE_INFINITY;
  for (const [index, { value, invokedMs, answeredMs }] of ordered.entries()) {
    if (value !== index + 1) return `increment ${index + 1} was answered with ${value}`;
    // A request that began after this answer must get a later number, so it cannot be among those before.
    if (answeredMs < latestInvokedMs) return `${value} was answered before a smaller number was asked for`;
    latestInvokedMs = Math.max(latestInvokedMs, invokedMs);
  }
  return undefined;
}
