import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../src/client/open.ts";
import { KvdError } from "../../src/core/base/errors.ts";
import type { SeededRandom } from "../../src/lab/world/seeded-random.ts";

const WRITERS = 3;
const PAUSE_MS = 20;
const TIMEOUT_MS = 180_000;
const BASE_KEYS = 300;
const BASE_BYTES = 700;

/** A key may hold any number from the last one that was acknowledged to the last one that was tried. */
interface Written {
  acknowledged: number;
  tried: number;
}

/**
 * A load whose valid values are always known. Some keys are written only once. Each writer counts upwards in its own
 * key until `hold` is called.
 */
export class Load {
  readonly #client: Client;
  readonly #base = new Map<string, string>();
  readonly #counters = new Map<string, Written>();
  #isHeld = true;
  #running: Promise<unknown> = Promise.resolve();
  #failure: unknown;

  constructor(client: Client, random: SeededRandom) {
    this.#client = client;
    for (let index = 0; index < BASE_KEYS; index++) {
      const value = Buffer.from(random.bytes(BASE_BYTES)).toString("base64").slice(0, BASE_BYTES);
      this.#base.set(`base/${String(index).padStart(4, "0")}`, value);
    }
    for (let index = 0; index < WRITERS; index++)
      this.#counters.set(`count/${index}`, { acknowledged: 0, tried: 0 });
  }

  /** A key that was written once, and its value. */
  pick(random: SeededRandom): readonly [key: string, value: string] {
    return random.pick([...this.#base]);
  }

  async writeBase(): Promise<void> {
    const entries = [...this.#base];
    for (let at = 0; at < entries.length; at += 50)
      await this.#client.putAll(entries.slice(at, at + 50), { timeoutMs: TIMEOUT_MS });
  }

  begin(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.#running = Promise.all([...this.#counters].map(([key, written]) => this.#count(key, written)));
    this.#running.catch((error: unknown) => {
      this.#failure ??= error;
    });
  }

  /**
   * Resolves once no write is under way any more. Rejects when a writer got an answer that it should not get.
   */
  async hold(): Promise<void> {
    this.#isHeld = true;
    await this.#running.catch(() => undefined);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Waits until this many further writes are acknowledged. */
  async further(count: number): Promise<void> {
    const goal = this.#acknowledged + count;
    while (this.#acknowledged < goal && this.#failure === undefined) await sleep(PAUSE_MS);
  }

  /** Finds what is wrong with these contents of a replica; undefined when nothing is. */
  faultIn(contents: ReadonlyMap<string, string>): string | undefined {
    for (const [key, value] of this.#base) {
      const found = contents.get(key);
      if (found === undefined) return `${key} is gone`;
      if (found !== value) return `${key} holds what was never written`;
    }
    for (const [key, { acknowledged, tried }] of this.#counters) {
      const found = Number(contents.get(key) ?? 0);
      if (!(found >= acknowledged && found <= tried))
        return `${key} holds ${found}: ${acknowledged} was acknowledged, ${tried} tried`;
    }
    return undefined;
  }

  get #acknowledged(): number {
    let sum = 0;
    for (const { acknowledged } of this.#counters.values()) sum += acknowledged;
    return sum;
  }

  async #count(key: string, written: Written): Promise<void> {
    while (!this.#isHeld) {
      written.tried++;
      const value = String(written.tried);
      try {
        await this.#client.put(key, value, { timeoutMs: TIMEOUT_MS });
        written.acknowledged = written.tried;
      } catch (error) {
        // Without an answer the value may be there or not, until the next one replaces it.
        if (!(error instanceof KvdError)) throw error;
      }
      await sleep(PAUSE_MS);
    }
  }
}
