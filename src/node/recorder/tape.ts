import type { Crypto } from "../../core/base/seams.ts";
import { BlockWriter } from "./block-writer.ts";
import type { BlockEntry } from "./capture.ts";

const BLOCK_BYTES = 64 * 1024;
/** A block is closed once it exceeds this size. Most records fit in the remaining space. */
const FULL_BYTES = BLOCK_BYTES - 1024;
/** Older blocks are dropped even below the memory limit, to keep an idle node's footprint small. */
const AGE_MS_MAX = 15 * 60_000;
/** Records are encoded in batches, because encoding them one at a time is dominated by CPU cache misses. */
const WAITING_MAX = 96;
const HELD_BYTES_MAX = 512 * 1024;

export interface Block extends BlockEntry {
  /** Valid until the next record is added. */
  readonly bytes: Uint8Array;
}

interface OpenBlock extends BlockEntry {
  readonly checkpoints: number[];
  readonly writer: BlockWriter;
}

export interface TapeDeps {
  readonly crypto: Pick<Crypto, "crc32">;
  readonly nextPage: () => number;
}

/** The latest records, in bounded memory. A new block reuses the oldest block's buffer. */
export class Tape<Recorded extends { readonly nowMs: number }> {
  readonly #bytesMax: number;
  readonly #deps: TapeDeps;
  readonly #full: Block[] = [];
  #fullBytes = 0;
  #waiting: Recorded[] = [];
  #heldBytes = 0;
  #open: OpenBlock | undefined;

  constructor(bytesMax: number, deps: TapeDeps) {
    this.#bytesMax = bytesMax;
    this.#deps = deps;
  }

  /** Oldest first. */
  get blocks(): readonly Block[] {
    this.#encode();
    return this.#open === undefined ? [] : [...this.#full, blockOf(this.#open)];
  }

  /** The record must not change afterwards. `heldBytes` is the size of the batches that it keeps alive. */
  add(record: Recorded, heldBytes = 0): void {
    this.#heldBytes += heldBytes;
    if (this.#waiting.push(record) >= WAITING_MAX || this.#heldBytes > HELD_BYTES_MAX) this.#encode();
  }

  addCheckpoint(record: Recorded, group: number): void {
    this.#waiting.push(record);
    this.#encode();
    this.#open?.checkpoints.push(group);
  }

  #encode(): void {
    const records = this.#waiting;
    this.#waiting = [];
    this.#heldBytes = 0;
    for (const record of records) {
      if (this.#open === undefined || this.#open.writer.length >= FULL_BYTES)
        this.#open = this.#nextBlock(record.nowMs);
      this.#open.writer.add(record);
    }
  }

  #nextBlock(fromMs: number): OpenBlock {
    const { crypto, nextPage } = this.#deps;
    if (this.#open !== undefined) {
      const block = blockOf(this.#open);
      this.#full.push(block);
      this.#fullBytes += block.bytes.buffer.byteLength;
    }
    const buffer = this.#dropOldBlocks(fromMs) ?? new ArrayBuffer(BLOCK_BYTES);
    return { page: nextPage(), fromMs, checkpoints: [], writer: new BlockWriter(buffer, crypto) };
  }

  /** Drops old blocks, and returns a reusable buffer if there is one. */
  #dropOldBlocks(nowMs: number): ArrayBufferLike | undefined {
    let free: ArrayBufferLike | undefined;
    for (;;) {
      const [oldest, second] = this.#full;
      const isOld = second !== undefined && nowMs - second.fromMs > AGE_MS_MAX;
      if (oldest === undefined || (!isOld && this.#fullBytes + BLOCK_BYTES <= this.#bytesMax)) return free;
      const { buffer } = oldest.bytes;
      this.#full.shift();
      this.#fullBytes -= buffer.byteLength;
      if (buffer.byteLength === BLOCK_BYTES) free = buffer;
    }
  }
}

function blockOf({ writer, ...entry }: OpenBlock): Block {
  return { ...entry, bytes: writer.written };
}
