import { keyText } from "../../../core/kv/key-text.ts";
import type { FirstRows, RowCheck } from "../disk.ts";
import { TAILS_TABLE } from "../format/schema.ts";
import { type Page, readPages } from "./file-pages.ts";
import { PageSet } from "./page-set.ts";

/**
 * LMDB does not validate its pages, and a corrupt one can crash the process. This module verifies every reachable page
 * before LMDB reads it. Offsets are those of MDB_page, MDB_node, MDB_db and MDB_ovpage in the pinned version, on 64-bit
 * little-endian machines.
 */
const PAGE_HEADER_BYTES = 24;
const PAGE_TRANSACTION = 8;
const PAGE_FLAGS = 18;
const PAGE_LOWER = 20;
const PAGE_UPPER = 22;
const OVERFLOW_COUNT = 20;
const BRANCH = 1;
const LEAF = 2;
const OVERFLOW = 4;

const NODE_HEADER_BYTES = 8;
const NODE_FLAGS = 4;
const NODE_KEY_BYTES = 6;
const NODE_IS_LARGE = 1;
const NODE_IS_TREE = 2;

const TREE_RECORD_BYTES = 48;
const TREE_FLAGS = 4;
const LARGE_RECORD_BYTES = 24;
const NO_PAGE = 0xffff_ffff_ffff_ffffn;

/** The maximum number of large values queued for checking, since each uses memory. */
const OVERFLOWS_WAITING_MAX = 65_536;
/** Every leaf's lower bound is kept in memory, so bounds are truncated to this length. */
const BOUND_BYTES_MAX = 64;

/** A branch with short keys usually has more children than this. */
const FANOUT_MIN = 32;
const LEAVES_PER_STEP = 128;

/** A tree's metadata record. */
export interface TreeRecord {
  /** Undefined when the tree is empty. */
  readonly root: number | undefined;
  readonly depth: number;
  readonly branches: number;
  readonly leaves: number;
  readonly overflows: number;
  readonly entries: number;
}

export interface TreeFile {
  readonly file: number;
  readonly fileBytes: number;
  readonly pageBytes: number;
  /** The newest committed transaction. */
  readonly transaction: number;
  readonly lastPage: number;
}

export function readTreeRecord(view: DataView, offset: number): TreeRecord {
  const root = view.getBigUint64(offset + 40, true);
  return {
    depth: view.getUint16(offset + 6, true),
    branches: readNumber(view, offset + 8),
    leaves: readNumber(view, offset + 16),
    overflows: readNumber(view, offset + 24),
    entries: readNumber(view, offset + 32),
    root: root === NO_PAGE ? undefined : Number(root),
  };
}

function readNumber(view: DataView, offset: number): number {
  return view.getUint32(offset, true) + view.getUint32(offset + 4, true) * 2 ** 32;
}

/** The message is a sentence fragment describing the file. */
export class TreeDamage extends Error {}

/** The location of a value in the file. */
export interface ValuePlace {
  /** The key prefix, with one character per byte. */
  readonly key: string;
  readonly offset: number;
  readonly bytes: number;
}

/**
 * Checks the main tree and the tables in it, and returns their pages. `isSound` is called for each row whose value is
 * not stored in overflow pages. Throws on damage.
 */
export function checkTables(file: TreeFile, main: TreeRecord, isSound?: RowCheck): PageSet {
  const walk = new TreeWalk(file, isSound);
  walk.visitTree(main, true);
  return walk.used;
}

/** Verifies the free page tree, and returns its pages and records. Throws on corruption. */
export function checkFreeTree(file: TreeFile, free: TreeRecord): { pages: PageSet; records: ValuePlace[] } {
  const walk = new TreeWalk(file);
  // Its keys use native byte order, so the caller must verify their ordering.
  walk.visitTree(free, false);
  return { pages: walk.used, records: new TreeWalk(file).findValues(free) };
}

/** Reads these rows' leaves and large values, and returns the page count. Throws on corruption. */
export function readFirstPages(file: TreeFile, main: TreeRecord, rows: FirstRows): number {
  const walk = new TreeWalk(file);
  const tree = walk.findTable(main, rows.table);
  return tree === undefined ? 0 : walk.readFirstPages(tree, rows);
}

/** Whether a small table has this key. Throws on corruption. */
export function hasKey(file: TreeFile, main: TreeRecord, table: string, key: Uint8Array): boolean {
  const walk = new TreeWalk(file);
  const tree = walk.findTable(main, table);
  return tree !== undefined && walk.findValue(tree, keyText(key)) !== undefined;
}

/** Returns the file offsets of a table's values, in key order. Throws on corruption. */
export function findValues(file: TreeFile, main: TreeRecord, table: string): number[] {
  const walk = new TreeWalk(file);
  const tree = walk.findTable(main, table);
  return tree === undefined ? [] : walk.findValues(tree).map(({ offset }) => offset);
}

/** The results accumulated while traversing a tree. */
interface Found {
  branches: number;
  leaves: number;
  overflows: number;
  entries: number;
  readonly isOrdered: boolean;
  readonly isSound: RowCheck | undefined;
  readonly largeValues: { readonly number: number; readonly bytes: number }[];
}

/** The pages of one level of a tree, in key order. */
interface Level {
  readonly pages: readonly number[];
  /** The lower key bound of each page, as text. */
  readonly bounds: readonly string[];
}

class TreeWalk {
  readonly used: PageSet;
  readonly #file: TreeFile;
  readonly #isSound: RowCheck | undefined;

  constructor(file: TreeFile, isSound?: RowCheck) {
    this.#isSound = isSound;
    this.#file = file;
    this.used = new PageSet(file.fileBytes / file.pageBytes);
  }

  /** Traverses breadth-first, so that each level's pages can be read in file order. */
  visitTree(tree: TreeRecord, isOrdered: boolean, isSound?: RowCheck): void {
    const found = nothingFound(isOrdered, isSound);
    let level = rootOf(tree);
    for (let depth = tree.depth; depth > 1 && level.pages.length > 0; depth--)
      level = this.#visitBranches(level, found);
    if (tree.depth > 0) this.#visitLeaves(level, found);
    this.#visitLargeValues(found);
    const complete =
      found.branches === tree.branches &&
      found.leaves === tree.leaves &&
      found.leaves === level.pages.length &&
      found.overflows === tree.overflows &&
      found.entries === tree.entries;
    if (!complete) throw incomplete(tree);
  }

  findTable(main: TreeRecord, name: string): TreeRecord | undefined {
    // lmdb null-terminates the name.
    const found = this.findValue(main, `${name}\0`);
    return found && readTreeRecord(found.view, found.offset);
  }

  /** Finds the offset of a key's value in a small tree. Branch keys are ignored, so that damage cannot hide a row. */
  findValue(tree: TreeRecord, key: string): { view: DataView; offset: number } | undefined {
    let entries = 0;
    for (const page of this.#leaves(tree)) {
      const nodes = nodesOf(page, false, 0);
      const node = nodes.find((one) => boundOf(page, one) === key);
      if (node !== undefined) return { view: page.view, offset: dataOf(page, node) };
      entries += nodes.length;
    }
    if (entries !== tree.entries) throw incomplete(tree);
    return undefined;
  }

  findValues(tree: TreeRecord): ValuePlace[] {
    const { pageBytes } = this.#file;
    const places: ValuePlace[][] = [];
    for (const page of this.#leaves(tree))
      places[page.index] = nodesOf(page, false, 0).map((node) => ({
        key: boundOf(page, node),
        offset:
          page.view.getUint16(node + NODE_FLAGS, true) === NODE_IS_LARGE
            ? readNumber(page.view, dataOf(page, node)) * pageBytes + PAGE_HEADER_BYTES
            : page.number * pageBytes + dataOf(page, node),
        bytes: page.view.getUint32(node, true),
      }));
    return places.flat();
  }

  #leaves(tree: TreeRecord): Generator<Page> {
    let level = rootOf(tree);
    for (let depth = tree.depth; depth > 1; depth--) level = this.#visitBranches(level, nothingFound(false));
    return this.#read(level.pages, LEAF);
  }

  readFirstPages(tree: TreeRecord, { pagesMax, ...rows }: FirstRows): number {
    const [start, end] = [keyText(rows.start), keyText(rows.end)];
    let level = rootOf(tree);
    for (let depth = tree.depth; depth > 1; depth--) {
      const { pages, bounds } = this.#visitBranches(level, nothingFound(false));
      const wanted = Math.ceil(pagesMax / FANOUT_MIN ** (depth - 2));
      const first = bounds.findLastIndex((bound) => bound <= start);
      // The first page may contain few rows at or above `start`.
      const kept = bounds.slice(first, first + wanted + 1).filter((bound) => bound < end);
      level = { pages: pages.slice(first, first + kept.length), bounds: kept };
    }
    let count = 0;
    // One leaf with large values may refer to thousands of pages. So the first steps read few leaves, to stay near `pagesMax`.
    for (let at = 0; at < level.pages.length && count < pagesMax;) {
      const leaves = level.pages.slice(at, at + Math.min(at + 1, LEAVES_PER_STEP, pagesMax - count));
      at += leaves.length;
      const overflows = new Array<number[]>(leaves.length);
      for (const page of this.#read(leaves, LEAF)) overflows[page.index] = overflowsWithin(page, start, end);
      count += leaves.length;
      for (const _ of readPages(this.#file, overflows.flat().slice(0, pagesMax - count))) count++;
    }
    return count;
  }

  /** Returns the next level. */
  #visitBranches(level: Level, found: Found): Level {
    const pages = new Array<number[]>(level.pages.length);
    const bounds = new Array<string[]>(level.pages.length);
    for (const page of this.#read(level.pages, BRANCH)) {
      found.branches++;
      // LMDB never reads the first key of a branch.
      const nodes = nodesOf(page, found.isOrdered, 1);
      pages[page.index] = nodes.map((node) => childOf(page, node));
      bounds[page.index] = nodes.map((node, at) =>
        at === 0 ? (level.bounds[page.index] as string) : boundOf(page, node),
      );
    }
    return { pages: pages.flat(), bounds: bounds.flat() };
  }

  #visitLeaves({ pages, bounds }: Level, found: Found): void {
    for (const page of this.#read(pages, LEAF)) {
      found.leaves++;
      const nodes = nodesOf(page, found.isOrdered, 0);
      for (const node of nodes) this.#visitLeafNode(page, node, found);
      if (found.largeValues.length >= OVERFLOWS_WAITING_MAX) this.#visitLargeValues(found);
      // An emptied tree may keep one page without nodes.
      if (nodes.length > 0 && found.isOrdered)
        check(page, isWithinBounds(page, nodes, bounds), "has keys out of order");
    }
  }

  #visitLeafNode(page: Page, node: number, found: Found): void {
    found.entries++;
    const { view } = page;
    const bytes = view.getUint32(node, true);
    const data = dataOf(page, node);
    const leftBytes = page.bytes.length - data;
    switch (view.getUint16(node + NODE_FLAGS, true)) {
      case 0:
        check(page, bytes <= leftBytes, "has a value that is out of bounds");
        if (
          found.isSound?.(
            page.bytes.subarray(node + NODE_HEADER_BYTES, data),
            page.bytes.subarray(data, data + bytes),
          ) === false
        )
          check(page, false, "has a record with a checksum mismatch");
        return;
      case NODE_IS_LARGE:
        check(page, LARGE_RECORD_BYTES <= leftBytes, "has a value that is out of bounds");
        found.largeValues.push({ number: readNumber(view, data), bytes });
        return;
      case NODE_IS_TREE:
        check(page, bytes === TREE_RECORD_BYTES && bytes <= leftBytes, "has a table that is out of bounds");
        // Any flag would change LMDB's key comparison.
        check(page, view.getUint16(data + TREE_FLAGS, true) === 0, "has a table of an unknown type");
        this.visitTree(readTreeRecord(view, data), true, this.#checkOfRows(boundOf(page, node)));
        return;
      default:
        check(page, false, "has a value of an unknown type");
    }
  }

  /** A tail is the end of a large value, and only a read of that value can verify it. */
  #checkOfRows(name: string): RowCheck | undefined {
    return name === `${TAILS_TABLE}\0` ? undefined : this.#isSound;
  }

  #visitLargeValues(found: Found): void {
    const values = found.largeValues.splice(0);
    const numbers = values.map(({ number }) => number);
    for (const page of this.#read(numbers, OVERFLOW)) {
      const count = page.view.getUint32(OVERFLOW_COUNT, true);
      const bytes = PAGE_HEADER_BYTES + (values[page.index]?.bytes as number);
      // A value that overwrites a longer one in the same commit inherits all of its pages.
      check(page, count * page.bytes.length >= bytes, "has the wrong length");
      for (let next = 1; next < count; next++) this.#take(page.number + next);
      found.overflows += count;
    }
  }

  *#read(numbers: readonly number[], type: number): Generator<Page> {
    for (const number of numbers) this.#take(number);
    for (const page of readPages(this.#file, numbers)) {
      const { view } = page;
      check(page, readNumber(view, 0) === page.number, "has the wrong page number");
      check(
        page,
        readNumber(view, PAGE_TRANSACTION) <= this.#file.transaction,
        "belongs to a later transaction",
      );
      check(page, view.getUint16(PAGE_FLAGS, true) === type, "has the wrong type");
      yield page;
    }
  }

  /** Marks a page as used. No page may be used twice. */
  #take(number: number): void {
    const { lastPage, pageBytes, fileBytes } = this.#file;
    const exists = number >= 2 && number <= lastPage && (number + 1) * pageBytes <= fileBytes;
    if (!exists) throw new TreeDamage(`refers to nonexistent page ${number}`);
    if (!this.used.add(number)) throw new TreeDamage(`refers to page ${number} twice`);
  }
}

function nothingFound(isOrdered: boolean, isSound?: RowCheck): Found {
  return { branches: 0, leaves: 0, overflows: 0, entries: 0, isOrdered, isSound, largeValues: [] };
}

function incomplete({ root }: TreeRecord): TreeDamage {
  return new TreeDamage(`has a tree at page ${root ?? "none"} that is incomplete`);
}

function rootOf({ root }: TreeRecord): Level {
  return { pages: root === undefined ? [] : [root], bounds: [""] };
}

/** The offset of the value in a leaf's node. */
function dataOf({ view }: Page, node: number): number {
  return node + NODE_HEADER_BYTES + view.getUint16(node + NODE_KEY_BYTES, true);
}

/** The pages of a leaf's large values whose keys lie in the range. */
function overflowsWithin(page: Page, start: string, end: string): number[] {
  const { view, bytes } = page;
  const numbers: number[] = [];
  for (const node of nodesOf(page, false, 0)) {
    if (view.getUint16(node + NODE_FLAGS, true) !== NODE_IS_LARGE) continue;
    const key = boundOf(page, node);
    if (key < start || key >= end) continue;
    const first = readNumber(view, dataOf(page, node));
    const count = Math.ceil((PAGE_HEADER_BYTES + view.getUint32(node, true)) / bytes.length);
    for (let next = 0; next < count; next++) numbers.push(first + next);
  }
  return numbers;
}

/** The offsets of a page's nodes. If `isOrdered`, their keys must ascend from index `from` on. */
function nodesOf(page: Page, isOrdered: boolean, from: number): number[] {
  const { view, bytes } = page;
  // Offsets within a page are relative to the end of its header.
  const lower = PAGE_HEADER_BYTES + view.getUint16(PAGE_LOWER, true);
  const upper = PAGE_HEADER_BYTES + view.getUint16(PAGE_UPPER, true);
  check(page, lower % 2 === 0 && lower <= upper, "has invalid bounds");
  const nodes: number[] = [];
  for (let at = PAGE_HEADER_BYTES, before = 0; at < lower; at += 2) {
    const node = PAGE_HEADER_BYTES + view.getUint16(at, true);
    check(page, node >= upper && node + NODE_HEADER_BYTES <= bytes.length, "points outside");
    check(page, !isOrdered || nodes.length <= from || isBelow(page, before, node), "has keys out of order");
    nodes.push(node);
    before = node;
  }
  return nodes;
}

function boundOf({ bytes, view }: Page, node: number): string {
  const start = node + NODE_HEADER_BYTES;
  return keyText(
    bytes.subarray(start, start + Math.min(view.getUint16(node + NODE_KEY_BYTES, true), BOUND_BYTES_MAX)),
  );
}

/** Whether a leaf's keys are reachable by a search. Out-of-bounds keys would be reported as absent. */
function isWithinBounds(page: Page, nodes: readonly number[], bounds: readonly string[]): boolean {
  const next = bounds[page.index + 1];
  const last = boundOf(page, nodes.at(-1) as number);
  const isBelowNext = next === undefined || last < next || (last === next && last.length === BOUND_BYTES_MAX);
  return isBelowNext && boundOf(page, nodes[0] as number) >= (bounds[page.index] as string);
}

/** Whether one node's key sorts before another's. Allocates no views, because startup compares every key. */
function isBelow({ bytes, view }: Page, left: number, right: number): boolean {
  const leftBytes = view.getUint16(left + NODE_KEY_BYTES, true);
  const rightBytes = view.getUint16(right + NODE_KEY_BYTES, true);
  for (let at = NODE_HEADER_BYTES, end = at + Math.min(leftBytes, rightBytes); at < end; at++) {
    const difference = (bytes[left + at] ?? 0) - (bytes[right + at] ?? 0);
    if (difference !== 0) return difference < 0;
  }
  return leftBytes < rightBytes;
}

function childOf(page: Page, node: number): number {
  const low = page.view.getUint16(node, true) + page.view.getUint16(node + 2, true) * 0x10000;
  return low + page.view.getUint16(node + NODE_FLAGS, true) * 2 ** 32;
}

function check(page: Page, condition: boolean, what: string): void {
  if (!condition) throw new TreeDamage(`has a page ${page.number} that ${what}`);
}
