import { BOOLEAN, BYTES, checked, listOf, optional, type Shape, struct, WHOLE } from "../../base/shape.ts";
import { invalidKeyReason, invalidValueReason } from "../arguments/invalid-reasons.ts";
import { WALL_MS_MAX } from "../history/event-layout.ts";
import type { KeyRecord } from "../key-record.ts";
import type { LeaseIds } from "../lease-id.ts";

/** Maximum keys per page. All releases must agree on it. */
export const PAGE_ROWS_MAX = 1_000;

/** A position in a row sequence: the row number and the count of processed items. */
export interface RowPosition {
  readonly row: number;
  readonly done: number;
}

/** The progress of a shard copy. It is stored in the target group's state, so that any leader can resume. */
export interface CopyCursor {
  /** Number of pages applied so far. */
  readonly pages: number;
  /** Keys copied so far, including duplicates. For display only. */
  readonly keys: number;
  /** The key at which the prefix scan resumes, or undefined once it is complete. */
  readonly nextKey: Uint8Array | undefined;
  /** The position, by revision, in the source group's changes since the copy began. */
  readonly changes: RowPosition;
  /** The position, by slot, in the source group's exactly-once table. */
  readonly results: RowPosition;
  /** Whether the copy had caught up with the source group when the last page was built. */
  readonly isCaughtUp: boolean;
}

/** A key's state in the source group. */
export interface MovedRow {
  readonly key: Uint8Array;
  /** Undefined if the key was deleted after the copy started. */
  readonly record: Omit<KeyRecord, keyof LeaseIds> | undefined;
  /** In cluster time, which all groups share; undefined for a permanent key. */
  readonly expiresMs: number | undefined;
}

/** One page of a shard copy. */
export interface CopyPage {
  readonly rows: readonly MovedRow[];
  /** Encoded records of the exactly-once table. */
  readonly results: Uint8Array;
  readonly next: CopyCursor;
  /** Set only on the last page: the release revision, and the source group's timestamps when it built the page. */
  readonly release:
    | { readonly revision: number; readonly timeMs: number; readonly wallMs?: number }
    | undefined;
}

export function firstCursor(prefix: Uint8Array): CopyCursor {
  const start = { row: 0, done: 0 };
  return { pages: 0, keys: 0, nextKey: prefix, changes: start, results: start, isCaughtUp: false };
}

const KEY = checked(BYTES, (key) => invalidKeyReason(key) === undefined, "a key");
const VALUE = checked(BYTES, (value) => invalidValueReason(value) === undefined, "a value");
/** The upper bound keeps later increments within the safe integers. */
const POSITIVE = checked(WHOLE, (number) => number >= 1 && number < 2 ** 52, "a revision");
const COUNT = checked(WHOLE, (number) => number < 2 ** 52, "a count");
const POSITION = struct<RowPosition>({ row: COUNT, done: COUNT });

export const COPY_CURSOR = struct<CopyCursor>({
  pages: COUNT,
  keys: COUNT,
  nextKey: optional(KEY),
  changes: POSITION,
  results: POSITION,
  isCaughtUp: BOOLEAN,
});

const MOVED_ROW = struct<MovedRow>({
  key: KEY,
  record: optional(
    struct({ value: VALUE, createRevision: POSITIVE, modRevision: POSITIVE, version: POSITIVE }),
  ),
  expiresMs: optional(WHOLE),
});

const RELEASE_OF_ALL_VERSIONS = struct({ revision: POSITIVE, timeMs: WHOLE });
const WALL_MS = checked(WHOLE, (wallMs) => wallMs <= WALL_MS_MAX, "a time");

/** Version 0.2.0 refuses `wallMs`, so it is omitted until the upgrade. Nothing may follow a release. */
const RELEASE: Shape<NonNullable<CopyPage["release"]>> = {
  write: (writer, release) => {
    RELEASE_OF_ALL_VERSIONS.write(writer, release);
    if (release.wallMs !== undefined) WALL_MS.write(writer, release.wallMs);
  },
  read: (reader) => ({
    ...RELEASE_OF_ALL_VERSIONS.read(reader),
    ...(!reader.isAtEnd && { wallMs: WALL_MS.read(reader) }),
  }),
};

export const COPY_PAGE = struct<CopyPage>({
  rows: checked(listOf(MOVED_ROW), ({ length }) => length <= PAGE_ROWS_MAX, "the number of keys"),
  results: BYTES,
  next: COPY_CURSOR,
  release: optional(RELEASE),
});
