import { FieldReader } from "../../base/layout.ts";
import { firstAtLeast } from "../../base/lists.ts";
import { newCopy } from "../../base/new-bytes.ts";
import type { ChangeRecord } from "../history/change-record.ts";
import {
  decodeEvents,
  ROW_HEADER_BYTES,
  readEvent,
  readEventKey,
  readEventRecord,
} from "../history/event-layout.ts";
import type { KeyRecord } from "../key-record.ts";
import type { EventRow, KeyRow } from "../state.ts";

/**
 * A block of changes is larger only if it holds a single change. Values of up to an eighth of this fill it well enough to
 * use spare blocks; each larger one may take new memory, and again for its copy.
 */
export const BLOCK_BYTES_MAX = 1024 * 1024;

/** A place in the blocks: the block's number times BLOCK_BYTES_MAX, plus the offset. */
export type Position = number;

/** The positions of the history rows. Each list has one number for each row, in the order of the rows. */
export interface RowPlaces {
  readonly revisions: number[];
  readonly parts: number[];
  readonly positions: Position[];
  readonly lengths: number[];
}

/** Changes in their layout on disk, in a form that can be sent to another thread. */
export interface ChangeBlocks {
  readonly blocks: readonly Uint8Array[];
  readonly rows: RowPlaces;
  /** The last change of each key. */
  readonly keys: readonly Position[];
  /** Keys received in a shard move, with their records on arrival. */
  readonly arrived: readonly Position[];
}

/** For a flush that has all of its rows as objects. */
export const NO_CHANGES: ChangeBlocks = {
  blocks: [],
  rows: { revisions: [], parts: [], positions: [], lengths: [] },
  keys: [],
  arrived: [],
};

/** The rows of revision `from` and later, ascending, in a new buffer. Those of `from` begin at `firstPart`. */
export function* packedEventRows(
  changes: Pick<ChangeBlocks, "blocks" | "rows">,
  from: number,
  firstPart = 0,
): Generator<PackedEventRow> {
  for (const { revision, part, encoded } of eventRowsInPlace(changes, from))
    if (revision > from || part >= firstPart) yield new PackedEventRow(revision, part, newCopy(encoded));
}

/** The same rows as views of the blocks. */
export function* eventRowsInPlace(
  { blocks, rows }: Pick<ChangeBlocks, "blocks" | "rows">,
  from: number,
): Generator<PackedEventRow> {
  const { revisions, parts, positions, lengths } = rows;
  for (let index = firstAtLeast(revisions, from, Number); index < revisions.length; index++) {
    const position = positions[index] as Position;
    const start = position % BLOCK_BYTES_MAX;
    const encoded = blockAt(blocks, position).subarray(start, start + (lengths[index] as number));
    yield new PackedEventRow(revisions[index] as number, parts[index] as number, encoded);
  }
}

/** The rows of all keys, in the order of their first changes. */
export function* packedKeyRows({ blocks, keys }: ChangeBlocks): Generator<PackedKeyRow> {
  const readers = blocks.map((block) => new FieldReader(block));
  for (const position of keys) yield new PackedKeyRow(readers, position);
}

/** A row of changes, and the offset of one change in it. */
export interface ChangeLocation extends Pick<EventRow, "revision" | "part"> {
  readonly offset: number;
}

/** The place of the change at this position; undefined for a key that came with its shard. */
export function placeOf(
  { revisions, parts, positions, lengths }: RowPlaces,
  position: Position,
): ChangeLocation | undefined {
  const index = firstAtLeast(positions, position, Number) - 1;
  if (index < 0) return undefined;
  const offset = position - (positions[index] as Position);
  return offset < Math.min(lengths[index] as number, BLOCK_BYTES_MAX)
    ? { revision: revisions[index] as number, part: parts[index] as number, offset }
    : undefined;
}

export function blockAt<Block>(blocks: readonly Block[], position: Position): Block {
  return blocks[Math.floor(position / BLOCK_BYTES_MAX)] as Block;
}

/** A row of changes that is decoded only when it is read. */
class PackedEventRow implements EventRow {
  readonly table = "events";
  readonly revision: number;
  readonly part: number;
  readonly encoded: Uint8Array;

  constructor(revision: number, part: number, encoded: Uint8Array) {
    this.revision = revision;
    this.part = part;
    this.encoded = encoded;
  }

  get events(): readonly ChangeRecord[] {
    return decodeEvents(this.encoded.subarray(ROW_HEADER_BYTES));
  }
}

/** A key's row, read from its last change. Its key and record are in a new buffer. */
export class PackedKeyRow implements KeyRow {
  readonly table = "keys";
  readonly position: Position;
  readonly #block: FieldReader;
  /** Cached, because a range scan compares it with many keys. */
  #key: Uint8Array | undefined;

  constructor(blocks: readonly FieldReader[], position: Position) {
    this.#block = blockAt(blocks, position);
    this.position = position;
  }

  get key(): Uint8Array {
    this.#key ??= newCopy(readEventKey(this.#change()));
    return this.#key;
  }

  get record(): KeyRecord | undefined {
    const record = readEventRecord(this.#change());
    if (record === undefined) return undefined;
    return { ...record, value: newCopy(record.value) };
  }

  /** Unlike `record`, this copies no value. */
  get isDeleted(): boolean {
    return readEventRecord(this.#change()) === undefined;
  }

  /** The change, with views of the block. */
  inPlace(): ChangeRecord {
    return readEvent(this.#change());
  }

  #change(): FieldReader {
    return this.#block.seek(this.position % BLOCK_BYTES_MAX);
  }
}
