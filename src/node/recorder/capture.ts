import { BlockReader, type StandIn } from "./block-reader.ts";
import type { TapeName, TapeRecords } from "./records.ts";

/** Incremented whenever a format change would make older readers misread a recording. */
export const CAPTURE_VERSION = 1;

/** The pages that a recorder serves: the head and the index as JSON, then one block per page. */
export const PAGE = { head: 0, index: 1, firstBlock: 2 } as const;

/** Describes the recording process. */
export interface RecorderHead {
  readonly version: number;
  /** Program and version. */
  readonly writer: string;
  readonly node: string;
  readonly startCount: number;
  /** Member names by number. */
  readonly members: Readonly<Record<string, string>>;
  readonly keys: "hashed" | "plain";
  readonly groups: readonly number[];
  /** Simultaneous readings of the monotonic clock and the wall clock. */
  readonly nowMs: number;
  readonly wallMs: number;
}

export interface BlockEntry {
  readonly page: number;
  /** The time of its first record, on the node's monotonic clock. */
  readonly fromMs: number;
  /** The groups that have a checkpoint in it. */
  readonly checkpoints: readonly number[];
}

/** A list of items for each tape, oldest first. */
export type ByTape<Item> = Readonly<Record<TapeName, readonly Item[]>>;

/** The recording of one process. */
export interface Part {
  readonly head: RecorderHead;
  /** The capture time that corresponds to `head.nowMs` on the node's clock. */
  readonly readAtMs: number;
  /** The error bound of `readAtMs`. Absent if that value comes from the node's own wall clock. */
  readonly errorMs?: number | undefined;
  readonly blocks: ByTape<Uint8Array>;
}

/** Recordings from one or more nodes. Times are Unix milliseconds on the capturing program's clock. */
export interface Capture {
  /** The time and the group to show. The blocks may hold more. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly group: number;
  /** The keys disclosed by the operator, indexed by hash. */
  readonly keys: Readonly<Record<string, string>>;
  readonly parts: readonly Part[];
  readonly missing: readonly { readonly node: string; readonly reason: string }[];
}

/** Converts the node's monotonic time to capture time. */
export function captureTime({ head, readAtMs }: Pick<Part, "head" | "readAtMs">, nowMs: number): number {
  return readAtMs + (nowMs - head.nowMs);
}

/** The name of a recorded key: the key itself if it was disclosed. */
export function disclosed({ keys }: Capture, key: string): string {
  return (Object.hasOwn(keys, key) ? keys[key] : undefined) ?? key;
}

/** Uses the trace format for long byte strings. */
const described: StandIn = (length, crc32) => ({ length, crc32: crc32.toString(16).padStart(8, "0") });

export function* recordsOf<Name extends TapeName>(
  part: Part,
  tape: Name,
  standIn = described,
): Generator<TapeRecords[Name]> {
  for (const block of part.blocks[tape])
    yield* new BlockReader(block, standIn).records() as Generator<TapeRecords[Name]>;
}
