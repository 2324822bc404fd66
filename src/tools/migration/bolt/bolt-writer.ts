import { createHash } from "node:crypto";
import { assert, present } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import {
  BRANCH,
  BUCKET_BYTES,
  ELEMENT_BYTES,
  HEADER,
  LEAF,
  MAGIC,
  META,
  metaChecksum,
  PAGE_KIND,
  VERSION,
} from "./bolt-layout.ts";

const PAGE_BYTES = 4096;
const FREE_LIST_PAGE = 2;
/** This many etcd revisions fill a single-page branch. */
const CHILDREN = 120;
/** bbolt panics when deleting under a branch with fewer children. */
const CHILDREN_MIN = 2;
/** Target fill factor for multi-page leaves, because unused bytes count against etcd's quota. */
const FILL_MIN = 7 / 8;
/** Well below the default gRPC receive limit of 4 MiB. */
const PIECE_BYTES = 256 * 1024;

/** The value is read only when its page is written. */
export interface NewRow {
  readonly key: Uint8Array;
  readonly valueBytes: number;
  writeValue(target: Uint8Array, offset: number): void;
}

/** Each bucket's rows in key order, individually or in batches. They are iterated twice. */
export type Buckets = Readonly<Record<string, Iterable<NewRow> | AsyncIterable<readonly NewRow[]>>>;

export interface Piece {
  readonly blob: Uint8Array;
  /** As in etcd, this does not count the hash. */
  readonly remainingBytes: number;
}

interface Child {
  /** The first key in its subtree. */
  readonly key: Uint8Array;
  readonly id: number;
}

type Content =
  | { readonly kind: "leaf"; readonly rows: readonly NewRow[]; readonly hasBuckets?: true }
  | { readonly kind: "branch"; readonly rows: readonly Child[] };

interface TreeNode {
  readonly content: Content;
  readonly id: number;
  readonly pages: number;
}

export function newRow(key: Uint8Array, value: Uint8Array): NewRow {
  return { key, valueBytes: value.length, writeValue: (target, offset) => target.set(value, offset) };
}

/** Yields a bbolt file, and then its SHA-256. A first pass computes the size and root for the header. */
export async function* boltSnapshot(buckets: Buckets): AsyncGenerator<Piece> {
  let last: TreeNode | undefined;
  for await (const nodes of new Placement().file(buckets)) last = nodes.at(-1);
  const root = present(last, "a file has a root");
  const hash = createHash("sha256");
  let remainingBytes = (root.id + root.pages) * PAGE_BYTES;
  const pieceOf = (blob: Buffer): Piece => {
    remainingBytes -= blob.length;
    hash.update(blob);
    return { blob, remainingBytes };
  };
  const freeList = withHeader(Buffer.alloc(PAGE_BYTES), FREE_LIST_PAGE, "freeList");
  yield pieceOf(Buffer.concat([metaPage(0, root), metaPage(1, root), freeList]));
  for await (const nodes of new Placement().file(buckets)) yield pieceOf(encodeNodes(nodes));
  assert(remainingBytes === 0, "both passes get the same rows");
  yield { blob: hash.digest(), remainingBytes };
}

/** Builds trees from the bottom up. In the file, each node follows its children. */
class Placement {
  #nextId = FREE_LIST_PAGE + 1;
  /** Nodes waiting to be yielded. */
  readonly #placed: TreeNode[] = [];
  #leaf: NewRow[] = [];
  #leafBytes: number = HEADER.bytes;
  /** For each level of the current tree, from the leaves up, the nodes that have no parent yet. */
  #orphans: Child[][] = [];

  /** Yields the nodes in file order, about PIECE_BYTES at a time. */
  async *file(buckets: Buckets): AsyncGenerator<readonly TreeNode[]> {
    const roots: NewRow[] = [];
    for (const [name, bucket] of Object.entries(buckets).sort(([one], [other]) => (one < other ? -1 : 1))) {
      for await (const rows of Symbol.asyncIterator in bucket ? bucket : [bucket])
        for (const row of rows) {
          this.#add(row);
          const pages = this.#nextId - (this.#placed[0]?.id ?? this.#nextId);
          if (pages * PAGE_BYTES >= PIECE_BYTES) yield this.#placed.splice(0);
        }
      const value = Buffer.alloc(BUCKET_BYTES);
      putNumber(value, 0, this.#finishTree());
      roots.push(newRow(Buffer.from(name), value));
    }
    this.#place({ kind: "leaf", rows: roots, hasBuckets: true }, 0);
    yield this.#placed;
  }

  #add(row: NewRow): void {
    const capacity = Math.ceil(this.#leafBytes / PAGE_BYTES) * PAGE_BYTES;
    if (this.#leafBytes + rowBytes(row) > capacity && this.#leafBytes >= capacity * FILL_MIN) this.#endLeaf();
    this.#leaf.push(row);
    this.#leafBytes += rowBytes(row);
  }

  #endLeaf(): void {
    this.#place({ kind: "leaf", rows: this.#leaf }, 0);
    [this.#leaf, this.#leafBytes] = [[], HEADER.bytes];
  }

  #place(content: Content, level: number): void {
    const id = this.#nextId;
    let bytes = HEADER.bytes;
    for (const row of content.rows) bytes += rowBytes(row);
    const pages = Math.ceil(bytes / PAGE_BYTES);
    this.#nextId += pages;
    this.#placed.push({ content, id, pages });
    const orphans = this.#orphans[level] ?? [];
    this.#orphans[level] = orphans;
    orphans.push({ key: content.rows[0]?.key ?? EMPTY_BYTES, id });
    if (orphans.length === CHILDREN + CHILDREN_MIN)
      this.#place({ kind: "branch", rows: orphans.splice(0, CHILDREN) }, level + 1);
  }

  /** Returns the id of the root. An empty bucket has one empty leaf. */
  #finishTree(): number {
    this.#endLeaf();
    for (const [level, rows] of this.#orphans.entries())
      if (rows.length >= CHILDREN_MIN) this.#place({ kind: "branch", rows }, level + 1);
    const root = present(this.#orphans.at(-1)?.[0], "a tree has a root");
    this.#orphans = [];
    return root.id;
  }
}

function rowBytes(row: NewRow | Child): number {
  return ELEMENT_BYTES + row.key.length + ("id" in row ? 0 : row.valueBytes);
}

function encodeNodes(nodes: readonly TreeNode[]): Buffer {
  const bytes = Buffer.alloc(nodes.reduce((sum, { pages }) => sum + pages * PAGE_BYTES, 0));
  let end = 0;
  for (const { content, id, pages } of nodes) {
    const start = end;
    end += pages * PAGE_BYTES;
    writeNode(withHeader(bytes.subarray(start, end), id, content.kind), content);
  }
  return bytes;
}

function writeNode(bytes: Buffer, node: Content): void {
  const fields = node.kind === "leaf" ? LEAF : BRANCH;
  bytes.writeUInt16LE(node.rows.length, HEADER.count);
  let keyAt = HEADER.bytes + node.rows.length * ELEMENT_BYTES;
  for (const [index, row] of node.rows.entries()) {
    const element = HEADER.bytes + index * ELEMENT_BYTES;
    bytes.writeUInt32LE(keyAt - element, element + fields.keyAt);
    bytes.writeUInt32LE(row.key.length, element + fields.keyBytes);
    bytes.set(row.key, keyAt);
    if ("id" in row) putNumber(bytes, element + BRANCH.child, row.id);
    else {
      bytes.writeUInt32LE("hasBuckets" in node ? 1 : 0, element + LEAF.isBucket);
      bytes.writeUInt32LE(row.valueBytes, element + LEAF.valueBytes);
      row.writeValue(bytes, keyAt + row.key.length);
    }
    keyAt += rowBytes(row) - ELEMENT_BYTES;
  }
}

function metaPage(id: number, root: TreeNode): Buffer {
  const page = withHeader(Buffer.alloc(PAGE_BYTES), id, "meta");
  page.writeUInt32LE(MAGIC, META.magic);
  page.writeUInt32LE(VERSION, META.version);
  page.writeUInt32LE(PAGE_BYTES, META.pageBytes);
  putNumber(page, META.root, root.id);
  putNumber(page, META.freeList, FREE_LIST_PAGE);
  putNumber(page, META.pages, root.id + root.pages);
  putNumber(page, META.commit, id);
  page.writeBigUInt64LE(metaChecksum(page), META.checksum);
  return page;
}

function withHeader(bytes: Buffer, id: number, kind: keyof typeof PAGE_KIND): Buffer {
  putNumber(bytes, HEADER.id, id);
  bytes.writeUInt16LE(PAGE_KIND[kind], HEADER.kind);
  bytes.writeUInt32LE(bytes.length / PAGE_BYTES - 1, HEADER.extraPages);
  return bytes;
}

function putNumber(bytes: Buffer, offset: number, value: number): void {
  bytes.writeBigUInt64LE(BigInt(value), offset);
}
