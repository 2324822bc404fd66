import { RING_SECTORS } from "./log/journal-layout.ts";
import { BUILD_CHUNKS, CHUNK_BYTES } from "./snapshot.ts";

/** The sizes that decide which code path the storage takes. The simulator scales them down, so that a short run takes every path. */
export const SIZES = {
  /** A divisor of RING_SECTORS. It must not change while a journal has commits. */
  ringSectors: RING_SECTORS,
  /** For a larger commit, LMDB's second sync costs less than writing the rows twice. */
  commitSectorsMax: 256,
  /** The amount that a typical cloud disk writes in 20 ms. Each commit adds about ten pages, so less is inefficient. */
  piecePagesMin: 64,
  /** On a fast disk, quadrupling the piece size raises tail put latency by a third and saves no CPU time. */
  piecePagesMax: 512,
  /** lmdb writes this many rows in about two milliseconds. Larger flushes go to the state thread. */
  smallRowsMax: 2048,
  /** Encoding or hashing this many rows, or as many KiB, takes about a millisecond. */
  stepRows: 256,
  /** A flush may remove this many rows of compacted changes, or as many pages, even if it adds nothing. */
  trimRowsMin: 1024,
  /** The size of the chunks that this node writes. Less than CHUNK_BYTES, so that their headers need no extra page. */
  chunkBytes: CHUNK_BYTES - 64,
  /** At most BUILD_CHUNKS. */
  buildChunks: BUILD_CHUNKS,
};

export type Sizes = Readonly<typeof SIZES>;

/** The code paths that the simulator counts to confirm coverage. */
export const STORAGE_PATHS = [
  "journal-commit",
  "commit-too-large",
  "journal-full",
  "checkpoint",
  "journal-replayed",
  "small-slice",
  "piece",
  "last-piece",
  "large-row-deferred",
  "reference-written",
  "slice-behind-walk",
  "changes-trimmed",
  "value-rescued",
  "trim-between-slices",
  "rollback",
  "state-from-log",
  "state-from-snapshot",
  "walk-in-thread",
  "build-in-thread",
  "snapshot-without-room",
  "log-shrunk",
  "state-shrunk",
  "flush-held",
] as const;
export type StoragePath = (typeof STORAGE_PATHS)[number];
