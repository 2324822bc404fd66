import { setImmediate } from "node:timers/promises";
import { Heap } from "../../../core/kv/heap.ts";
import type { ScratchFile } from "./scratch-file.ts";

/** The memory of the entries that are sorted at once, and of those that are read back at once from each such run. */
const RUN_BYTES = 8 * 2 ** 20;
const BLOCK_BYTES = 32 * 1024;
/** The memory of an entry besides its key. */
const ENTRY_BYTES = 128;
/** A merge lets other work run after this many entries. */
const ENTRIES_PER_PASS = 1000;

type Entry<Value> = readonly [key: string, value: Value];

interface Block {
  readonly offset: number;
  readonly length: number;
}

/** The next entry of a run. */
interface Head<Value> {
  readonly entry: Entry<Value>;
  readonly run: number;
  readonly remainder: Iterator<Entry<Value>>;
}

/** A map from byte strings to a few numbers, too large for memory. It is filled, and then read in order by an external merge sort. */
export class SortedIndex<Value extends readonly (number | undefined)[]> {
  readonly #scratch: ScratchFile;
  readonly #signal: AbortSignal;
  readonly #runs: (readonly Block[])[] = [];
  /** Deleted keys have null, which JSON can store. */
  readonly #recent = new Map<string, Value | null>();
  #recentBytes = 0;

  constructor(scratch: ScratchFile, signal: AbortSignal) {
    this.#scratch = scratch;
    this.#signal = signal;
  }

  /** Without a value, this deletes the key. */
  async set(key: Uint8Array, value: Value | undefined): Promise<void> {
    this.#recent.set(Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1"), value ?? null);
    this.#recentBytes += key.length + ENTRY_BYTES;
    if (this.#recentBytes >= RUN_BYTES) await this.#writeRun();
  }

  /** Each key with its last value, ascending. */
  async *entries(): AsyncGenerator<readonly [Buffer, Value]> {
    await this.#writeRun();
    const heads = new Heap<Head<Value | null>>(comesBefore);
    const advance = (run: number, remainder: Iterator<Entry<Value | null>>): void => {
      const next = remainder.next();
      if (!next.done) heads.push({ entry: next.value, run, remainder });
    };
    for (const [run, blocks] of this.#runs.entries()) advance(run, this.#readRun(blocks));
    let last: string | undefined;
    for (let head = heads.pop(), count = 1; head !== undefined; head = heads.pop(), count++) {
      const [key, value] = head.entry;
      if (key !== last && value !== null) yield [Buffer.from(key, "latin1"), value];
      last = key;
      advance(head.run, head.remainder);
      if (count % ENTRIES_PER_PASS === 0) await setImmediate(undefined, { signal: this.#signal });
    }
  }

  async #writeRun(): Promise<void> {
    const keys = [...this.#recent.keys()].sort();
    const blocks: Block[] = [];
    const entries: Entry<Value | null>[] = [];
    let bytes = 0;
    for (const key of keys) {
      entries.push([key, this.#recent.get(key) ?? null]);
      bytes += key.length + ENTRY_BYTES;
      if (bytes < BLOCK_BYTES && key !== keys.at(-1)) continue;
      const block = Buffer.from(JSON.stringify(entries.splice(0)), "latin1");
      blocks.push({ offset: await this.#scratch.append(block), length: block.length });
      bytes = 0;
    }
    await this.#scratch.flush();
    this.#runs.push(blocks);
    this.#recent.clear();
    this.#recentBytes = 0;
  }

  *#readRun(blocks: readonly Block[]): Generator<Entry<Value | null>> {
    for (const { offset, length } of blocks)
      yield* JSON.parse(this.#scratch.read(offset, length).toString("latin1")) as Entry<Value | null>[];
  }
}

/** Of equal keys, the newest comes first. */
function comesBefore(one: Head<unknown>, other: Head<unknown>): boolean {
  return one.entry[0] === other.entry[0] ? one.run > other.run : one.entry[0] < other.entry[0];
}
