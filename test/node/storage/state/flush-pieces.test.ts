import { deepStrictEqual, ok } from "node:assert/strict";
import t from "tap";
import type { RowOperation } from "../../../../src/node/storage/format/record.ts";
import { FlushPieces, type Piece } from "../../../../src/node/storage/state/flush-pieces.ts";
import { fc } from "../../../framework/fast-check.ts";
import { MapRows } from "../map-rows.ts";

const MARK: RowOperation = { table: "meta", key: Uint8Array.of(0), value: Uint8Array.of(1) };

/** A page of the table holds the keys whose first bytes are `span` consecutive numbers. */
function cut(operations: readonly RowOperation[], pagesMax: number, leafPages = 1e6, span = 1): Piece[] {
  const rest = new FlushPieces([...operations, MARK], {
    tableBytes: () => ({ branches: 0, leaves: leafPages * 4096, large: 0 }),
    rows: () => leafPages * span,
    *range(_table, { start = [] }, _transaction, offset = 0) {
      const first = (start[0] ?? 0) + offset;
      if (first < 256) yield { key: Uint8Array.of(first), value: Uint8Array.of() };
    },
  });
  const pieces = [rest.take(pagesMax)];
  while (pieces.at(-1)?.isLast !== true) pieces.push(rest.take(pagesMax));
  return pieces;
}

function rows(table: string, keys: readonly number[], bytes?: number): RowOperation[] {
  const value = bytes === undefined ? undefined : new Uint8Array(bytes);
  return keys.map((key) => ({ table, key: Uint8Array.of(key), value }));
}

const keysOf = (pieces: readonly Piece[]) =>
  pieces.map(({ operations }) => operations.map(({ table, key }) => `${table[0]}${key[0]}`).join(" "));

t.test("the pieces give the rows that one commit gives, and only the last has the mark", async () => {
  const someOperation = fc.record({
    table: fc.constantFrom("keys", "tombstones", "leases"),
    key: fc.uint8Array({ minLength: 1, maxLength: 2, max: 3 }),
    value: fc.option(fc.uint8Array({ minLength: 1, maxLength: 3 }), { nil: undefined }),
  });
  const sizes = [fc.integer({ min: 1, max: 9 }), fc.nat(30)] as const;
  const property = fc.property(
    fc.array(someOperation, { maxLength: 60 }),
    ...sizes,
    (operations, pagesMax, leafPages) => {
      const pieces = cut(operations, pagesMax, leafPages);
      const [whole, pieced] = [new MapRows(), new MapRows()];
      whole.apply(operations);
      let before = 0;
      for (const { operations, pages, part, isLast } of pieces) {
        pieced.apply(operations);
        ok(pages < pagesMax + 1 && part > before);
        deepStrictEqual([operations.includes(MARK), part === 1], [isLast, isLast]);
        before = part;
      }
      const all = { start: Uint8Array.of(0), end: Uint8Array.of(9) };
      for (const table of ["keys", "tombstones", "leases"])
        deepStrictEqual([...pieced.range(table, all)], [...whole.range(table, all)]);
    },
  );
  await fc.assert(property, { numRuns: 500 });
});

t.test("scattered rows count a page each, and neighbours share a piece", async (t) => {
  t.same(keysOf(cut(rows("keys", [5, 1, 4, 2, 3], 9), 2)), ["k1 k2", "k3 k4", "k5 m0"]);
});

t.test("the rows of one page count as that page, also in a large table", async (t) => {
  const dense = Array.from({ length: 12 }, (_, index) => index);
  t.same(keysOf(cut(rows("keys", [...dense, 50, 60, 70]), 2, 1e6, 4)), [
    "k0 k1 k2 k3 k4 k5 k6 k7",
    "k8 k9 k10 k11 k50",
    "k60 k70 m0",
  ]);
});

t.test("shares that add up to a piece end it, in spite of rounding", async (t) => {
  t.same(keysOf(cut(rows("keys", [1, 1, 2, 2, 2, 3]), 2)), ["k1 k1 k2 k2 k2", "k3 m0"]);
});

t.test("rows cannot dirty more pages than their table has", async (t) => {
  t.same(keysOf(cut(rows("keys", [5, 1, 4, 2, 3], 9), 3, 2)), ["k5 k1 k4 k2 k3 m0"]);
});

t.test("changes go first and count by their bytes, and their removals go with the mark", async (t) => {
  const operations = [
    ...rows("events", [1, 2]),
    ...rows("keys", [9], 9),
    ...rows("events", [3, 4, 5, 6, 7], 2047),
  ];
  t.same(keysOf(cut(operations, 2)), ["e3 e4 e5 e6", "e7 k9 e1 e2 m0"]);
});

t.test("a row that is larger than a piece is a piece of its own", async (t) => {
  t.same(keysOf(cut(rows("events", [1, 2], 100_000), 2)), ["e1", "e2", "m0"]);
});
