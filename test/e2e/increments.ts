import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../src/client/client.ts";
import { Counter } from "../../src/tools/dev/counter.ts";

const WRITERS = 4;
/** The pause between two increments of one writer leaves the processor to nodes that are starting. */
const PAUSE_MS = 5;
const PATIENT = { timeoutMs: 120_000 };

/** Writers that increment one number until they are told to stop, and check every answer. */
export class Increments {
  /** How many increments were answered so far. */
  count = 0;
  readonly #running: Promise<string | undefined>;
  #isStopping = false;

  constructor(client: Client) {
    const counter = new Counter("increments");
    const increment = async () => (await client.modify(counter.key, { op: "incr" }, PATIENT)).version;
    const loop = async (): Promise<void> => {
      for (; !this.#isStopping; this.count++) {
        await counter.increment(increment);
        await sleep(PAUSE_MS);
      }
    };
    this.#running = Promise.all(Array.from({ length: WRITERS }, loop)).then(() => undefined, String);
  }

  /** Waits for the increments that are under way. Returns what is wrong with the answers, if anything. */
  stop(): Promise<string | undefined> {
    this.#isStopping = true;
    return this.#running;
  }
}
