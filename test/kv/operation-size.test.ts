import fc from "fast-check";
import t from "tap";
import type { Operation } from "../../src/kv/command.ts";
import { changedKeysMax, needsSpace } from "../../src/kv/operation-size.ts";
import { txnBytes } from "../../src/kv/operations/invalid-txn-reason.ts";
import { encodeOperation } from "../../src/wire/commands/operation-codec.ts";
import { operation } from "../wire/operation-arbitraries.ts";
import { del, delRange, modify, put, putAll, text, txn } from "./test-state.ts";

const value = text("12345");
const steps = [
  { kind: "put", key: text("ab"), value, previous: false },
  { kind: "get", key: text("abcdef") },
  { kind: "delete", key: text("abc"), previous: false },
] as const;
const range = { kind: "delete-range", start: text("a"), end: undefined } as const;

t.test("the keys that may change are counted for every operation", async (t) => {
  const table: readonly (readonly [Operation, changed: number])[] = [
    [put("ab", "12345"), 1],
    [del("ab"), 1],
    [delRange("a", "b", { kind: "up-to", keys: 50 }), 50],
    [delRange("a", "b", { kind: "exactly", keys: 0 }), 0],
    [putAll({ ab: "1", c: "2" }), 2],
    [modify("ab", { kind: "append", argument: value }), 1],
    [txn({ steps }), 2],
    [txn({ steps, otherwise: [range] }), 10_000],
  ];
  for (const [made, changed] of table) {
    t.equal(changedKeysMax(made), changed, made.kind);
  }
});

t.test("when space is short, only operations that add data are refused", async (t) => {
  const remove = { kind: "delete", key: text("a"), previous: false } as const;
  for (const made of [
    put("a", "1"),
    putAll({ a: "1" }),
    modify("a", { kind: "append", argument: value }),
    txn({ steps }),
  ])
    t.ok(needsSpace(made), made.kind);
  for (const made of [
    del("a"),
    delRange("a", "b", { kind: "up-to", keys: 1 }),
    txn({ steps: [remove], otherwise: [range] }),
  ])
    t.notOk(needsSpace(made), made.kind);
  t.ok(needsSpace(txn({ steps: [remove], otherwise: steps })), "either side may be done");
});

t.test(
  "a transaction counts at least what it takes on the wire, so that its limit is one of the message",
  async () => {
    const transaction = operation.filter((made) => made.kind === "txn");
    fc.assert(
      fc.property(transaction, (made) => encodeOperation(made).length <= txnBytes(made) + 1),
      { numRuns: 300 },
    );
  },
);
