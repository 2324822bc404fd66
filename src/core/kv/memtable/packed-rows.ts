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
 * Only a block with a single change may exceed this size. Values up to an eighth of it pack well enough to use spare
 * blocks; larger ones may need a new allocation, and another for their copy.
 */
export const BLOCK_BYTES_MAX = 1024 * 1024;

/** A position in the blocks: block number times BLOCK_BYTES_MAX, plus offset. */
export type Position = number;

/** The positions of the history rows. The lists are parallel, with one element per row. */
export interface RowPlaces {
  readonly revisions: number[];
  readonly parts: number[];
  readonly positions: Position[];
  readonly lengths: number[];
}

/** Changes in their on-disk format, transferable to another thread. */
export interface ChangeBlocks {
  readonly blocks: readonly Uint8Array[];
  readonly rows: RowPlaces;
  /** The last change of each key. */
  readonly keys: readonly Position[];
  /** Keys received in a shard move, with their records on arrival. */
  readonly arrived: readonly Position[];
}

/** For a flush whose rows are all objects. */
export const NO_CHANGES: ChangeBlocks = {
  blocks: [],
  rows: { revisions: [], parts: [], positions: [], lengths: [] },
  keys: [],
  arrived: [],
};

/** Yields copies of the rows from revision `from`, in order. Revision `from` starts at `firstPart`. */
export function* packedEventRows(
  changes: Pick<ChangeBlocks, "blocks" | "rows">,
  from: number,
  firstPart = 0,
): Generator<PackedEventRow> {
  for (const { revision, part, encoded } of eventRowsInPlace(changes, from, firstPart))
    yield new PackedEventRow(revision, part, newCopy(encoded));
}

/** The same rows as views of the blocks. */
export function* eventRowsInPlace(
  { blocks, rows }: Pick<ChangeBlocks, "blocks" | "rows">,
  from: number,
  firstPart = 0,
): Generator<PackedEventRow> {
  const { revisions, parts, positions, lengths } = rows;
  for (let index = firstAtLeast(revisions, from, Number); index < revisions.length; index++) {
    if (revisions[index] === from && (parts[index] as number) < firstPart) continue;
    const position = positions[index] as Position;
    const start = position % BLOCK_BYTES_MAX;
    const encoded = blockAt(blocks, position).subarray(start, start + (lengths[index] as number));
    yield new PackedEventRow(revisions[index] as number, parts[index] as number, encoded);
  }
}

/** Yields all key rows, in order of first change. */
export function* packedKeyRows({ blocks, keys }: ChangeBlocks): Generator<PackedKeyRow> {
  const readers = blocks.map((block) => new FieldReader(block));
  for (const position of keys) yield new PackedKeyRow(readers, position);
}

/** A history row and the offset of a change within it. */
export interface ChangeLocation extends Pick<EventRow, "revision" | "part"> {
  readonly offset: number;
}

/** Locates the change at this position. Undefined for a key received in a shard move. */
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

/** A lazily decoded history row. */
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

/** A key's row, read from its last change. The key and record are copies. */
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
    return record && Object.assign(record, { value: newCopy(record.value) });
  }

  /** Unlike `record`, does not copy the value. */
  get isDeleted(): boolean {
    return readEventRecord(this.#change()) === undefined;
  }

  /** Decodes the change without copying. */
  inPlace(): ChangeRecord {
    return readEvent(this.#change());
  }

  #change(): FieldReader {
    return this.#block.seek(this.position % BLOCK_BYTES_MAX);
  }
}
