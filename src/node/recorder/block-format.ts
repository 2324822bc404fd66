/**
 * A block is a series of records of JSON-like data. Successive records are similar, so each value is delta-encoded
 * against the previous one at its path, and field names are written only when the field order changes. Blocks are
 * self-contained. Each value begins with one of these bytes.
 */
export const TAG = {
  undefined: 0,
  false: 1,
  true: 2,
  uint32: 3,
  float64: 4,
  /** Followed by a length and UTF-8 bytes. The string is assigned the next index. */
  newText: 5,
  knownText: 6,
  bytes: 7,
  /** Followed only by the length and the CRC-32 of the first FINGERPRINT_BYTES bytes. */
  omittedBytes: 8,
  emptyList: 9,
  list: 10,
  object: 11,
  /** Closes a list or an object. */
  end: 12,
  /** Followed by a string: the name of the next field. */
  name: 13,
  /** Tags from here to `unchangedMax` encode a run of one or more unchanged values. */
  unchanged: 16,
  unchangedMax: 47,
  /** All higher bytes encode a delta from the previous number at this path: the byte minus `deltaZero`. */
  deltaZero: 152,
} as const;

export const DELTA_MAX = 103;

/** A batch starts with its timestamp and first request id, which distinguish it from other batches. */
export const FINGERPRINT_BYTES = 48;

/** A shared value for all empty lists, so that they compare as unchanged. */
export const EMPTY_LIST: readonly never[] = Object.freeze([]);

/** The state that the writer and reader keep for one path within the records. List items share it. */
export class PathMemory {
  readonly name: string;
  /** The previous number, string, boolean, undefined or EMPTY_LIST at this path. */
  last: unknown;
  /** The first field of the previous object at this path. */
  first: PathMemory | undefined;
  /** The field that last followed this one. */
  next: PathMemory | undefined;
  #fields: Map<string, PathMemory> | undefined;

  constructor(name = "") {
    this.name = name;
  }

  /** Returns a field's state, and predicts that the field will follow `before` (or come first) next time. */
  expect(name: string, before: PathMemory | undefined): PathMemory {
    this.#fields ??= new Map();
    let field = this.#fields.get(name);
    if (field === undefined) {
      field = new PathMemory(name);
      this.#fields.set(name, field);
    }
    if (before === undefined) this.first = field;
    else before.next = field;
    return field;
  }
}
