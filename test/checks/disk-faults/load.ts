import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/open.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { Ledger } from "../../framework/clusters/ledger.ts";

const WRITERS = 3;
const PAUSE_MS = 20;
const TIMEOUT_MS = 180_000;
const BASE_KEYS = 300;
const BASE_BYTES = 700;

/**
 * A load whose valid values are always known. Some keys are written only once. Each writer counts upwards in its own
 * key until `hold` is called.
 */
export class Load {
  readonly #client: Client;
  readonly #base = new Map<string, string>();
  readonly #ledger = new Ledger();
  #tried = 0;
  #isHeld = true;
  #running: Promise<unknown> = Promise.resolve();
  #failure: unknown;

  constructor(client: Client, random: SeededRandom) {
    this.#client = client;
    for (let index = 0; index < BASE_KEYS; index++) {
      const value = Buffer.from(random.bytes(BASE_BYTES)).toString("base64").slice(0, BASE_BYTES);
      this.#base.set(`base/${String(index).padStart(4, "0")}`, value);
    }
    for (const [key, value] of this.#base) this.#ledger.put(key, value);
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
    this.#running = Promise.all(Array.from({ length: WRITERS }, (_, index) => this.#count(`count/${index}`)));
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
    const goal = this.#ledger.changes + count;
    while (this.#ledger.changes < goal && this.#failure === undefined) await sleep(PAUSE_MS);
  }

  /** Finds what is wrong with these contents of a replica; undefined when nothing is. */
  faultIn(contents: ReadonlyMap<string, string>): string | undefined {
    return this.#ledger.faultsIn(contents)[0];
  }

  async #count(key: string): Promise<void> {
    while (!this.#isHeld) {
      const value = String(++this.#tried);
      try {
        await this.#ledger.change(key, value, () => this.#client.put(key, value, { timeoutMs: TIMEOUT_MS }));
      } catch (error) {
        // Without an answer the value may be there or not, until the next one replaces it.
        if (!(error instanceof KvdError)) throw error;
      }
      await sleep(PAUSE_MS);
    }
  }
}
