import type { Job } from "../../../core/base/job.ts";
import { SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import { damaged } from "../../../node/storage/snapshots/snapshot-file.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";
import type { FoundRow, ReadableFile } from "../bolt/bolt-reader.ts";
import { sizeProblem } from "../census.ts";
import { decodeRow, readRevisionKey } from "./buckets.ts";
import type { ScratchFile } from "./scratch-file.ts";
import { SortedIndex } from "./sorted-index.ts";
import { Stage } from "./stage.ts";

/** The newest changes become kvd's history, so that watches resume. Their keys stay in memory, and their values are stored twice. */
const HISTORY_CHANGES_MAX = 100_000;
const HISTORY_BYTES_MAX = 64 * 2 ** 20;

/** The location of a `KeyValue` in the file. */
type Span = readonly [offset: number, length: number];

export interface EtcdChange {
  /** As returned by `keyText`. */
  readonly key: string;
  readonly revision: number;
  readonly isDelete: boolean;
  readonly span: Span;
}

/** Extracts the current keys and recent history from the `key` bucket, which has one row per change. */
export class EtcdKeys {
  /** An empty etcd is at revision 1. */
  revision = 1;
  /** `history` has all changes above this revision, oldest first. */
  compacted = 0;
  readonly history: EtcdChange[] = [];
  /** The record as of `compacted` for each key in `history` that existed then. */
  readonly replaced = new Map<string, Span>();
  readonly #file: ReadableFile;
  readonly #job: Job;
  readonly #index: SortedIndex<Span>;
  #historyBytes = 0;
  /** Keys changed by the revision being read. */
  readonly #changed = new Set<string>();

  constructor(file: ReadableFile, scratch: ScratchFile, job: Job) {
    this.#file = file;
    this.#job = job;
    this.#index = new SortedIndex(scratch, job.signal);
  }

  /** Call once. `compacted` is the revision of etcd's last compaction. Rejects with SnapshotFileError. */
  async read(rows: Iterable<FoundRow>, compacted: number): Promise<void> {
    this.compacted = compacted;
    const stage = new Stage(this.#job, "indexed", this.#file.bytes);
    for (const row of rows) {
      this.#add(row);
      await this.#index.spill();
      await stage.advance(row.value.length);
    }
    // A compaction removes the last changes if they were deletes.
    this.revision = Math.max(this.revision, compacted);
    const changed = new Set(this.history.map(({ key }) => key));
    for await (const entries of this.#index.pages())
      for (const [key, span] of entries) if (changed.has(key)) this.replaced.set(key, span);
    for (const change of this.history) this.#apply(change);
  }

  /** The current keys in ascending order. `verb` labels the pass in progress output. */
  async *current(verb: string): AsyncGenerator<KeyValue> {
    const stage = new Stage(this.#job, verb, this.#file.bytes);
    for await (const entries of this.#index.pages())
      for (const [, span] of entries) {
        yield this.at(span);
        await stage.advance(span[1]);
      }
  }

  at([offset, length]: Span): KeyValue {
    return decodeRow("KeyValue", { value: this.#file.read(offset, length), offset });
  }

  #add(row: FoundRow): void {
    const { revision, isDelete } = readRevisionKey(row.key);
    if (revision !== this.revision) this.#changed.clear();
    this.revision = revision;
    // `etcdutl snapshot restore --bump-revision` leaves an empty row.
    if (row.value.length === 0) return;
    const item = decodeRow("KeyValue", row);
    if (!isDelete && !isPutAt(revision, item))
      throw damaged(`the row at byte ${row.offset} has invalid revisions`);
    const span = [row.offset, row.value.length] as const;
    if (revision > this.compacted && !this.#fitsHistory(item)) this.#compact(revision);
    const key = keyText(item.key);
    if (revision <= this.compacted) return this.#apply({ key, revision, isDelete, span });
    this.#changed.add(key);
    this.history.push({ key, revision, isDelete, span });
    this.#historyBytes += row.value.length;
    if (this.history.length > HISTORY_CHANGES_MAX || this.#historyBytes > HISTORY_BYTES_MAX)
      this.#compact(this.history[Math.floor(this.history.length / 8)]?.revision ?? revision);
  }

  /** Whether kvd could have made this change in the revision being read. */
  #fitsHistory(item: KeyValue): boolean {
    return (
      sizeProblem(item) === undefined &&
      this.#changed.size < SLOT_KEYS_MAX &&
      !this.#changed.has(keyText(item.key))
    );
  }

  #compact(revision: number): void {
    this.compacted = revision;
    const count = this.history.findLastIndex((change) => change.revision <= revision) + 1;
    for (const change of this.history.splice(0, count)) {
      this.#historyBytes -= change.span[1];
      this.#apply(change);
    }
  }

  #apply({ key, isDelete, span }: EtcdChange): void {
    this.#index.set(key, isDelete ? undefined : span);
  }
}

function isPutAt(revision: number, { createRevision, modRevision, version }: KeyValue): boolean {
  return (
    modRevision === revision &&
    createRevision > 0 &&
    createRevision <= revision &&
    version > 0 &&
    Number.isSafeInteger(version)
  );
}
