import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs/minimal.js";
import { SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";

// etcd's write-ahead log is a directory of segments. Each frame starts with the record length, whose top byte encodes
// the padding. Zeros follow the last frame. A record consists of a type, a rolling checksum and data.

export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** An `InternalRaftRequest`. It is empty for a new leader's entry and for a membership change. */
  readonly request: Buffer;
}

/** The numeric and bytes fields of a protobuf message, keyed by field number. */
export interface RawMessage {
  readonly numbers: ReadonlyMap<number, bigint>;
  readonly parts: ReadonlyMap<number, Buffer>;
}

const SEGMENT = /^[0-9a-f]{16}-([0-9a-f]{16})\.wal$/;
const FRAME_HEADER_BYTES = 8;
const SECTOR_BYTES = 512;
const RECORD = { type: 1, checksum: 2, data: 3 };
const RECORD_TYPES = { metadata: 1n, entry: 2n };
const ENTRY = { type: 1, term: 2, index: 3, data: 4 };
const NOTHING = Buffer.alloc(0);
const CASTAGNOLI = Int32Array.from({ length: 256 }, (_, byte) =>
  Array.from({ length: 8 }).reduce<number>((crc) => (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0), byte),
);

/** Throws if the bytes are not a valid message. */
export function rawMessage(bytes: Buffer = NOTHING): RawMessage {
  const [numbers, parts] = [new Map<number, bigint>(), new Map<number, Buffer>()];
  for (const reader = protobuf.Reader.create(bytes); reader.pos < reader.len;) {
    const tag = reader.uint32();
    if ((tag & 7) === 0) numbers.set(tag >>> 3, varintAt(reader));
    else if ((tag & 7) === 2) parts.set(tag >>> 3, Buffer.from(reader.bytes()));
    else reader.skipType(tag & 7);
  }
  return { numbers, parts };
}

/** protobufjs would round to 53 bits, because the bundles omit its `long` dependency. */
function varintAt(reader: protobuf.Reader): bigint {
  const start = reader.pos;
  reader.skip();
  return reader.buf
    .subarray(start, reader.pos)
    .reduceRight((sum, byte) => (sum << 7n) | BigInt(byte & 127), 0n);
}

/** The paths of a log's segments, oldest first. */
export function segmentsIn(directory: string): readonly string[] {
  const names = existsSync(directory) ? readdirSync(directory).filter((name) => SEGMENT.test(name)) : [];
  return names.sort().map((name) => join(directory, name));
}

/** The member and cluster IDs, in hexadecimal. `start` is the start of any segment. */
export function ownerOfLog(start: Buffer): { readonly member: string; readonly cluster: string } {
  const [, metadata] = framesIn(start);
  try {
    const record = rawMessage(metadata?.bytes);
    const { numbers } = rawMessage(record.parts.get(RECORD.data));
    if (record.numbers.get(RECORD.type) === RECORD_TYPES.metadata)
      return { member: (numbers.get(1) ?? 0n).toString(16), cluster: (numbers.get(2) ?? 0n).toString(16) };
  } catch {
    // Fall through to the error below.
  }
  throw new SnapshotFileError("damaged", "its log does not begin with the member's id");
}

/** The entries above `index`, as etcd would recover them. Throws SnapshotFileError. */
export function entriesAbove(index: number, directory: string): readonly LogEntry[] {
  const segments = segmentsIn(directory);
  const firstIndexOf = (path: string): number => Number.parseInt(path.slice(-20, -4), 16);
  const first = segments.findLastIndex((path) => firstIndexOf(path) <= index + 1);
  const entries: LogEntry[] = [];
  for (const path of segments.slice(Math.max(first, 0)))
    for (const entry of entriesIn(path, index)) {
      // A new leader's entry truncates the log from its index onward.
      while ((entries.at(-1)?.index ?? 0) >= entry.index) entries.pop();
      if (entry.index > index) entries.push(entry);
    }
  return entries;
}

/** Verify checksums only for entries above `index`. */
function* entriesIn(path: string, index: number): Generator<LogEntry> {
  let checksum = 0;
  for (const { bytes, offset } of framesIn(readFileSync(path))) {
    let entry: LogEntry | undefined;
    try {
      const { numbers, parts } = rawMessage(bytes);
      const [data = NOTHING, before] = [parts.get(RECORD.data), checksum];
      checksum = Number(numbers.get(RECORD.checksum));
      if (numbers.get(RECORD.type) !== RECORD_TYPES.entry) continue;
      entry = entryOf(rawMessage(data));
      if ((entry.index > index || entry.index === 0) && crc32c(data, before) !== checksum) entry = undefined;
    } catch {
      entry = undefined;
    }
    if (entry !== undefined) yield entry;
    else if (isTorn(bytes, offset)) return;
    else throw new SnapshotFileError("damaged", `its log '${path}' is damaged at byte ${offset}`);
  }
}

function entryOf({ numbers, parts }: RawMessage): LogEntry {
  const numberAt = (field: number): number => Number(numbers.get(field) ?? 0n);
  const request = (numberAt(ENTRY.type) === 0 && parts.get(ENTRY.data)) || NOTHING;
  return { index: numberAt(ENTRY.index), term: numberAt(ENTRY.term), request };
}

function* framesIn(segment: Buffer): Generator<{ readonly bytes: Buffer; readonly offset: number }> {
  for (let at = 0; at + FRAME_HEADER_BYTES <= segment.length;) {
    const offset = at + FRAME_HEADER_BYTES;
    const end = offset + segment.readUInt32LE(at);
    if (end === offset || end > segment.length) return;
    yield { bytes: segment.subarray(offset, end), offset };
    at = end + (segment.readUInt8(offset - 1) & 7);
  }
}

/** A record with an empty sector was never synced, so it was never acknowledged. */
function isTorn(record: Buffer, offset: number): boolean {
  for (let at = -(offset % SECTOR_BYTES); at < record.length; at += SECTOR_BYTES)
    if (record.subarray(Math.max(at, 0), at + SECTOR_BYTES).every((byte) => byte === 0)) return true;
  return false;
}

function crc32c(data: Buffer, before: number): number {
  let crc = ~before;
  for (const byte of data) crc = (crc >>> 8) ^ (CASTAGNOLI[(crc ^ byte) & 0xff] ?? 0);
  return ~crc >>> 0;
}
