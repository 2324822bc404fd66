import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import type { Job } from "../../../core/base/job.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { visibleRow } from "../../../node/storage/format/visible-row.ts";
import { SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import type { SnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import { BoltReader, type ReadableFile } from "../../migration/bolt/bolt-reader.ts";
import { decodeRow, readRevisionKey } from "../../migration/snapshot/buckets.ts";
import { verifiedHash } from "../../migration/snapshot/etcd-file.ts";
import type { ScratchFile } from "../../migration/snapshot/scratch-file.ts";
import { SortedIndex } from "../../migration/snapshot/sorted-index.ts";
import { Stage } from "../../migration/snapshot/stage.ts";
import type { KeyReader, StoredKey } from "../past/registry.ts";

const BLOCK_KEYS = 256;

/** The location of a value, and the revision that wrote it. */
type Span = readonly [offset: number, length: number, revision: number];
type Indexed = readonly [key: string, span: Span];

interface Block {
  readonly firstKey: string;
  readonly offset: number;
  readonly length: number;
}

/** The current keys of a snapshot, except those with a lease, which are events and heartbeats. It is valid while its files are open. */
export class SnapshotKeys implements KeyReader {
  readonly #scratch: ScratchFile;
  readonly #valueAt: (span: Span) => Uint8Array;
  readonly #blocks: Block[] = [];
  #recent: { readonly block: Block; readonly entries: readonly Indexed[] } | undefined;

  private constructor(scratch: ScratchFile, valueAt: (span: Span) => Uint8Array) {
    this.#scratch = scratch;
    this.#valueAt = valueAt;
  }

  /** Checks and indexes the whole file. Rejects with SnapshotFileError. */
  static async ofEtcd(file: ReadableFile, scratch: ScratchFile, job: Job): Promise<SnapshotKeys> {
    await verifiedHash(file, job);
    const rows = new BoltReader(file).bucket("key");
    if (rows === undefined)
      throw new SnapshotFileError(
        "not_a_snapshot",
        "this is a bbolt file without etcd's buckets: specify an etcd snapshot",
      );
    const index = new SortedIndex<Span>(scratch, job.signal);
    const stage = new Stage(job, "indexed", file.bytes);
    for (const row of rows) {
      if (row.value.length === 0) continue;
      const { revision, isDelete } = readRevisionKey(row.key);
      const { key, lease } = decodeRow("KeyValue", row);
      index.set(
        keyText(key),
        isDelete || lease !== 0n ? undefined : [row.offset, row.value.length, revision],
      );
      await index.spill();
      await stage.advance(row.value.length);
    }
    const valueAt = ([offset, length]: Span) =>
      decodeRow("KeyValue", { value: file.read(offset, length), offset }).value;
    return new SnapshotKeys(scratch, valueAt).#filled(index);
  }

  /** Checks and indexes the whole file. Rejects with SnapshotFileError. */
  static async ofKvd(
    source: SnapshotSource,
    crypto: Crypto,
    scratch: ScratchFile,
    signal: AbortSignal,
  ): Promise<SnapshotKeys> {
    const index = new SortedIndex<Span>(scratch, signal);
    for await (const page of source.rows()) {
      signal.throwIfAborted();
      for (const stored of page) {
        const row = stored.table === "keys" ? visibleRow(crypto, source.manifest.machine, stored) : undefined;
        if (row?.table !== "keys") continue;
        const { key, record } = row;
        index.set(
          keyText(key),
          record?.leaseId === 0
            ? [await scratch.append(record.value), record.value.length, record.modRevision]
            : undefined,
        );
      }
      await index.spill();
    }
    return new SnapshotKeys(scratch, ([offset, length]) => scratch.read(offset, length)).#filled(index);
  }

  async get(key: string): Promise<{ readonly record: KeyRecord | undefined }> {
    const text = keyText(bytesOf(key));
    const block = this.#blocks[this.#blockOf(text)];
    const span = block && this.#entriesOf(block).find(([own]) => own === text)?.[1];
    return { record: span && this.#recordAt(span) };
  }

  async *scan({
    prefix,
    signal,
  }: {
    readonly prefix: string;
    readonly signal: AbortSignal;
  }): AsyncGenerator<StoredKey> {
    const start = keyText(bytesOf(prefix));
    // Reports no progress, but yields so that signals are handled.
    const stage = new Stage({ signal, onProgress() {}, onNote() {} }, "scanned", this.#scratch.bytes);
    for (const block of this.#blocks.slice(this.#blockOf(start))) {
      for (const [key, span] of this.#entriesOf(block)) {
        if (key.startsWith(start)) yield { key: textBytes(key), record: this.#recordAt(span) };
        else if (key > start) return;
      }
      await stage.advance(block.length);
    }
  }

  /** Rewrites the index as blocks that can be looked up by their first key. */
  async #filled(index: SortedIndex<Span>): Promise<this> {
    const entries: Indexed[] = [];
    const write = async (): Promise<void> => {
      const [firstKey] = entries[0] ?? [];
      const bytes = Buffer.from(JSON.stringify(entries.splice(0)));
      if (firstKey !== undefined)
        this.#blocks.push({ firstKey, offset: await this.#scratch.append(bytes), length: bytes.length });
    };
    for await (const page of index.pages())
      for (const entry of page) if (entries.push(entry) === BLOCK_KEYS) await write();
    await write();
    await this.#scratch.flush();
    return this;
  }

  /** The index of the last block that begins at or before the key, or 0. */
  #blockOf(key: string): number {
    let [low, high] = [0, this.#blocks.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.#blocks[middle]?.firstKey ?? key) <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #entriesOf(block: Block): readonly Indexed[] {
    if (this.#recent?.block !== block)
      this.#recent = {
        block,
        entries: JSON.parse(this.#scratch.read(block.offset, block.length).toString()),
      };
    return this.#recent.entries;
  }

  #recordAt(span: Span): KeyRecord {
    const read = (): Uint8Array => this.#valueAt(span);
    return {
      // Searching by name does not read values.
      get value() {
        return read();
      },
      modRevision: span[2],
      createRevision: span[2],
      version: 1,
      leaseId: 0,
    };
  }
}
