import { damaged, SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import {
  BRANCH,
  BUCKET_BYTES,
  ELEMENT_BYTES,
  HASH_BYTES,
  HEADER,
  isBolt,
  LEAF,
  META,
  metaChecksum,
  PAGE_KIND,
  VERSION,
} from "./bolt-layout.ts";

const PAGE_BYTES_MIN = 512;
/** A leaf has at most a few large values. */
const NODE_BYTES_MAX = 128 * 2 ** 20;
const DEPTH_MAX = 32;

export interface ReadableFile {
  readonly bytes: number;
  /** The range is within the file. */
  read(offset: number, length: number): Buffer;
}

export interface FoundRow {
  readonly key: Buffer;
  readonly value: Buffer;
  /** The position of the value in the file. */
  readonly offset: number;
}

interface TreeNode {
  readonly content: Buffer;
  readonly offset: number;
}

/** Reads a bbolt file, one node at a time. The contents are untrusted. Every method throws SnapshotFileError. */
export class BoltReader {
  /** A snapshot has a trailing hash; a member's database file does not. */
  readonly hasHash: boolean;
  readonly #file: ReadableFile;
  readonly #pageBytes: number;
  readonly #pages: number;
  readonly #root: number;

  constructor(file: ReadableFile) {
    const first = metaAt(file, 0);
    this.#file = file;
    this.#pageBytes = first.readUInt32LE(META.pageBytes);
    if (this.#pageBytes < PAGE_BYTES_MIN) throw damaged(`its page size is only ${this.#pageBytes} bytes`);
    // bbolt would fall back to the other meta page if one is damaged, and so might lose the last commit unnoticed.
    const second = metaAt(file, this.#pageBytes);
    const meta = numberAt(second, META.commit) > numberAt(first, META.commit) ? second : first;
    this.#pages = numberAt(meta, META.pages);
    this.#root = numberAt(meta, META.root);
    const usedBytes = this.#pages * this.#pageBytes;
    if (file.bytes < usedBytes) throw damaged(`it is truncated after ${file.bytes} of ${usedBytes} bytes`);
    const remainder = file.bytes % this.#pageBytes;
    this.hasHash = remainder === HASH_BYTES;
    if (!this.hasHash && remainder > 0) throw damaged("it is truncated or has trailing bytes");
  }

  /** A bucket's rows in key order. Undefined if the bucket does not exist. */
  bucket(name: string): Iterable<FoundRow> | undefined {
    for (const { key, value, offset } of this.#tree(this.#node(this.#root))) {
      if (key.toString("latin1") !== name) continue;
      if (value.length < BUCKET_BYTES) throw damaged(`its bucket '${name}' has no root`);
      const root = numberAt(value, 0);
      return this.#tree(
        root === 0
          ? { content: value.subarray(BUCKET_BYTES), offset: offset + BUCKET_BYTES }
          : this.#node(root),
      );
    }
    return undefined;
  }

  /** Keys must ascend and only a root may be empty, so the walk ends even if branches share their children. */
  *#tree(root: TreeNode): Generator<FoundRow> {
    let last: Buffer | undefined;
    for (const row of this.#rows(root, 0)) {
      if (last !== undefined && last.compare(row.key) >= 0)
        throw damaged(`its keys are out of order at byte ${row.offset}`);
      last = row.key;
      yield row;
    }
  }

  *#rows(node: TreeNode, depth: number): Generator<FoundRow> {
    const { content, offset } = node;
    if (content.length < HEADER.bytes || depth > DEPTH_MAX) throw malformed(offset);
    const [kind, count] = [content.readUInt16LE(HEADER.kind), content.readUInt16LE(HEADER.count)];
    const end = HEADER.bytes + count * ELEMENT_BYTES;
    const isEmptyTree = kind === PAGE_KIND.leaf && depth === 0;
    if (end > content.length || (count === 0 && !isEmptyTree)) throw malformed(offset);
    for (let at: number = HEADER.bytes; at < end; at += ELEMENT_BYTES) {
      if (kind === PAGE_KIND.leaf) yield rowAt(node, at);
      else if (kind === PAGE_KIND.branch)
        yield* this.#rows(this.#node(numberAt(content, at + BRANCH.child)), depth + 1);
      else throw malformed(offset);
    }
  }

  #node(id: number): TreeNode {
    if (id >= this.#pages) throw damaged(`it refers to page ${id}, but has only ${this.#pages}`);
    const offset = id * this.#pageBytes;
    const header = this.#file.read(offset, HEADER.bytes);
    const pages = 1 + header.readUInt32LE(HEADER.extraPages);
    const bytes = pages * this.#pageBytes;
    if (numberAt(header, HEADER.id) !== id || id + pages > this.#pages || bytes > NODE_BYTES_MAX)
      throw malformed(offset);
    return { content: this.#file.read(offset, bytes), offset };
  }
}

function metaAt(file: ReadableFile, offset: number): Buffer {
  if (file.bytes < offset + META.end) throw damaged(`it is truncated after ${file.bytes} bytes`);
  const meta = file.read(offset, META.end);
  if (!isBolt(meta) || meta.readBigUInt64LE(META.checksum) !== metaChecksum(meta))
    throw damaged(`the meta page at byte ${offset} failed verification`);
  const version = meta.readUInt32LE(META.version);
  if (version === VERSION) return meta;
  throw new SnapshotFileError(
    "other_format",
    `the file has bbolt's format ${version}, but this kvd supports only ${VERSION}: copy the keys with kvadm import-etcd`,
  );
}

function rowAt({ content, offset }: TreeNode, element: number): FoundRow {
  const keyAt = element + content.readUInt32LE(element + LEAF.keyAt);
  const valueAt = keyAt + content.readUInt32LE(element + LEAF.keyBytes);
  const end = valueAt + content.readUInt32LE(element + LEAF.valueBytes);
  if (end > content.length) throw malformed(offset);
  return {
    key: content.subarray(keyAt, valueAt),
    value: content.subarray(valueAt, end),
    offset: offset + valueAt,
  };
}

function numberAt(bytes: Buffer, offset: number): number {
  return Number(bytes.readBigUInt64LE(offset));
}

function malformed(offset: number): SnapshotFileError {
  return damaged(`the page at byte ${offset} is malformed`);
}
