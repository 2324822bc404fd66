import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/client.ts";
import type { KeyRecord } from "../../../src/core/kv/key-record.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { Ledger } from "../../framework/clusters/ledger.ts";
import { Recorder } from "./recorder.ts";
import { FILLED_PREFIX, filledName, NAME_BYTES } from "./transfer.ts";

export const WRITERS = 32;
/** Half of a writer's requests go to this many keys, so that keys change again and again while they are copied. */
const HOT_KEYS = 10;
const KINDS = ["put", "put", "put", "put", "delete", "get", "get", "get"] as const;
const VIOLATIONS_MAX = 100;

export interface ReshardLoadOptions {
  readonly keys: number;
  readonly bytes: number;
  /** Requests a second, of all writers together. */
  readonly rate: number;
}

/** Puts, deletes and gets of the keys that `fill` has stored. Each key has one writer, who checks every answer. */
export class ReshardLoad {
  readonly recorder = new Recorder();
  readonly #client: Client;
  readonly #options: ReshardLoadOptions;
  readonly #ledger = new Ledger();
  /** Keys enter the ledger when they are first used, or this process's garbage collector would show in the waits. */
  readonly #isEntered: Uint8Array;
  readonly #running: Promise<unknown>;
  #puts = 0;
  #isStopping = false;

  constructor(client: Client, options: ReshardLoadOptions, random: SeededRandom) {
    this.#client = client;
    this.#options = options;
    this.#isEntered = new Uint8Array(options.keys);
    this.#running = Promise.all(
      Array.from({ length: WRITERS }, (_, writer) => this.#run(writer, random.fork())),
    );
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  /** Compares every key with what its writer was told. Call it after `stop`. */
  async compareAll(): Promise<void> {
    let next = 0;
    for await (const { key, record } of this.#client.scan({ prefix: FILLED_PREFIX })) {
      const index = Number(keyText(key).slice(FILLED_PREFIX.length));
      while (next < index) this.#compare(this.#keyAt(next++), undefined);
      this.#compare(this.#keyAt(next++), record);
    }
    while (next < this.#options.keys) this.#compare(this.#keyAt(next++), undefined);
  }

  async #run(writer: number, random: SeededRandom): Promise<void> {
    const { keys, rate } = this.#options;
    const own = Math.floor(keys / WRITERS);
    while (!this.#isStopping) {
      const paced = sleep(random.below(1 + Math.round((2_000 * WRITERS) / rate)));
      const key = this.#keyAt(
        writer + WRITERS * random.below(random.isLucky(0.5) ? own : Math.min(own, HOT_KEYS)),
      );
      const kind = random.pick(KINDS);
      await this.recorder.timed(kind, () => this.#request(kind, key)).catch(() => this.#ledger.doubt(key));
      await paced;
    }
  }

  async #request(kind: (typeof KINDS)[number], key: string): Promise<void> {
    if (kind === "get") return this.#compare(key, (await this.#client.get(key)).record);
    if (kind === "delete") {
      await this.#client.delete(key);
      return this.#ledger.delete(key);
    }
    const tag = filledName(this.#options.keys + this.#puts++);
    const { version } = await this.#client.put(key, tag.padEnd(this.#options.bytes, "v"));
    this.#ledger.put(key, tag);
    this.#note(this.#ledger.contradiction(key, { tag, version }));
  }

  #keyAt(index: number): string {
    const key = FILLED_PREFIX + filledName(index);
    if (this.#isEntered[index] === 0) this.#ledger.put(key, filledName(index));
    this.#isEntered[index] = 1;
    return key;
  }

  #compare(key: string, record: KeyRecord | undefined): void {
    if (record === undefined) return this.#note(this.#ledger.contradiction(key, undefined));
    const value = Buffer.from(record.value).toString("latin1");
    const name = value.slice(0, NAME_BYTES);
    const tag = value === name.padEnd(this.#options.bytes, "v") ? name : `damaged: ${name}`;
    this.#note(this.#ledger.contradiction(key, { tag, version: record.version }));
  }

  #note(violation: string | undefined): void {
    const { violations } = this.recorder;
    if (violation !== undefined && violations.length < VIOLATIONS_MAX) violations.push(violation);
  }
}
