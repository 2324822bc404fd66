import { setImmediate } from "node:timers/promises";
import { Heap } from "../../../core/kv/heap.ts";
import type { ScratchFile } from "./scratch-file.ts";

/** Memory limits for sorting one run, and for each run's read buffer. */
const RUN_BYTES = 8 * 2 ** 20;
const BLOCK_BYTES = 32 * 1024;
/** The memory overhead of an entry, excluding its key. */
const ENTRY_BYTES = 192;
/** A merge yields to the event loop after this many entries. */
const PAGE_ENTRIES = 1000;

/** The key is as returned by `keyText`. */
type IndexEntry<Value> = readonly [key: string, value: Value];

interface Block {
  readonly offset: number;
  readonly length: number;
}

/** The next entry of a run. */
interface Head<Value> {
  readonly entry: IndexEntry<Value>;
  readonly run: number;
  readonly remainder: Iterator<IndexEntry<Value>>;
}

/** A disk-backed map from byte strings to numeric tuples. Once filled, it is read in order by external merge sort. */
export class SortedIndex<Value extends readonly (number | string | undefined)[]> {
  readonly #scratch: ScratchFile;
  readonly #signal: AbortSignal;
  readonly #runs: (readonly Block[])[] = [];
  /** Deleted keys map to null, which is representable in JSON. */
  #recent: IndexEntry<Value | null>[] = [];
  #recentBytes = 0;

  constructor(scratch: ScratchFile, signal: AbortSignal) {
    this.#scratch = scratch;
    this.#signal = signal;
  }

  /** Without a value, this deletes the key. The entry stays in memory until the next `spill`. */
  set(key: string, value: Value | undefined): void {
    this.#recent.push([key, value ?? null]);
    this.#recentBytes += key.length + ENTRY_BYTES;
  }

  /** Flushes the in-memory entries to the file once there are enough of them. */
  async spill(): Promise<void> {
    if (this.#recentBytes >= RUN_BYTES) await this.#writeRun();
  }

  /** Each key with its last value, ascending. */
  async *pages(): AsyncGenerator<readonly IndexEntry<Value>[]> {
    await this.#writeRun();
    const heads = new Heap<Head<Value | null>>(comesBefore);
    const advance = (run: number, remainder: Iterator<IndexEntry<Value | null>>): void => {
      const next = remainder.next();
      if (!next.done) heads.push({ entry: next.value, run, remainder });
    };
    for (const [run, blocks] of this.#runs.entries()) advance(run, this.#readRun(blocks));
    const page: IndexEntry<Value>[] = [];
    let last: string | undefined;
    for (let head = heads.pop(), count = 1; head !== undefined; head = heads.pop(), count++) {
      const [key, value] = head.entry;
      if (key !== last && value !== null) page.push([key, value]);
      last = key;
      advance(head.run, head.remainder);
      if (count % PAGE_ENTRIES !== 0) continue;
      yield page.splice(0);
      await setImmediate(undefined, { signal: this.#signal });
    }
    yield page;
  }

  async #writeRun(): Promise<void> {
    // The sort is stable, so the newest of equal keys comes first, as in the merge.
    const entries = this.#recent.reverse().sort(([one], [other]) => (one < other ? -1 : Number(one > other)));
    [this.#recent, this.#recentBytes] = [[], 0];
    const blocks: Block[] = [];
    let [from, bytes] = [0, 0];
    for (const [index, [key]] of entries.entries()) {
      bytes += key.length + ENTRY_BYTES;
      if (bytes < BLOCK_BYTES && index < entries.length - 1) continue;
      const block = Buffer.from(JSON.stringify(entries.slice(from, index + 1)), "latin1");
      blocks.push({ offset: await this.#scratch.append(block), length: block.length });
      [from, bytes] = [index + 1, 0];
    }
    await this.#scratch.flush();
    this.#runs.push(blocks);
  }

  *#readRun(blocks: readonly Block[]): Generator<IndexEntry<Value | null>> {
    for (const { offset, length } of blocks)
      yield* JSON.parse(this.#scratch.read(offset, length).toString("latin1")) as IndexEntry<Value | null>[];
  }
}

/** Equal keys are ordered newest first. */
function comesBefore(one: Head<unknown>, other: Head<unknown>): boolean {
  return one.entry[0] === other.entry[0] ? one.run > other.run : one.entry[0] < other.entry[0];
}
