import t from "tap";
import { CLUSTER_LATEST } from "../../../src/core/base/cluster-version.ts";
import { KEY_BYTES_MAX, MEMBERS_MAX } from "../../../src/core/base/limits.ts";
import { prefixGrant } from "../../../src/core/kv/access/grants.ts";
import type { Change } from "../../../src/core/kv/arguments/operation-parts.ts";
import { changedKeysMax, invalidReason, needsSpace, type Operation } from "../../../src/core/kv/command.ts";
import { txnBytes } from "../../../src/core/kv/operations/txn/invalid-txn-reason.ts";
import { BACKUP_NAME_CHARACTERS_MAX } from "../../../src/core/kv/watched-backups.ts";
import { encodeOperation } from "../../../src/core/wire/commands/operation-codec.ts";
import { fc } from "../../framework/fast-check.ts";
import { del, delRange, modify, put, putAll, text, txn } from "../../framework/fixtures/test-state.ts";
import { operation } from "../wire/operation-arbitraries.ts";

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
  "a transaction's counted size covers its encoded size, so its limit also bounds the message",
  async () => {
    const transaction = operation.filter((made) => made.kind === "txn");
    await fc.assert(
      fc.property(transaction, (made) => encodeOperation(made).length <= txnBytes(made) + 1),
      { numRuns: 300 },
    );
  },
);

const KEY = Uint8Array.of(0);
const MIB = 1_048_576;

t.test("limits hold to the byte, and a refusal names limit, actual size and setting", async (t) => {
  for (const [length, isTooLarge] of [
    [0, false],
    [1.5 * MIB, false],
    [1.5 * MIB + 1, true],
  ] as const) {
    const reason = invalidReason({ kind: "put", key: KEY, value: new Uint8Array(length), previous: false });
    if (isTooLarge) t.match(reason, { code: "too_large", message: /1572865.*1572864.*value_bytes_max/ });
    else t.equal(reason, undefined);
  }
  t.match(invalidReason(del("")), { code: "bad_request" });
});

const LONG = new Uint8Array(1.5 * MIB + 1);
const CASES: readonly (readonly [title: string, operation: Operation, reason: RegExp | undefined])[] = [
  [
    "a put under a long value",
    { ...put("a", ""), condition: { kind: "value", value: LONG } } as Operation,
    /value_bytes_max/,
  ],
  [
    "a delete under a long value",
    { ...del("a"), condition: { kind: "value", value: LONG } } as Operation,
    /value_bytes_max/,
  ],
  [
    "a range up to no key",
    delRange("a", "b", { kind: "up-to", keys: 0 }),
    /at most 10000 keys.*several requests/,
  ],
  ["a range up to 10,000", delRange("a", "b", { kind: "up-to", keys: 10_000 }), undefined],
  ["a range up to 10,001", delRange("a", "b", { kind: "up-to", keys: 10_001 }), /not 10001/],
  ["a range that must be empty", delRange("a", "b", { kind: "exactly", keys: 0 }), undefined],
  ["a range of exactly 10,001", delRange("a", "b", { kind: "exactly", keys: 10_001 }), /not 10001/],
  ["a range turned round", delRange("b", "a", { kind: "up-to", keys: 1 }), /exclusive/],
  ["nothing to put", putAll({}), /at least one key/],
  ["one entry", putAll({ a: "1" }), undefined],
  ["an empty key among others", putAll({ a: "1", "": "2" }), /empty/],
  [
    "a key twice",
    {
      kind: "put-all",
      entries: [
        { key: KEY, value: KEY },
        { key: KEY, value: KEY },
      ],
    },
    /twice/,
  ],
  ["10,000 entries", { kind: "put-all", entries: many(10_000, 1) }, undefined],
  ["10,001 entries", { kind: "put-all", entries: many(10_001, 1) }, /10001 keys.*10000/],
  [
    "4 MiB in four entries",
    { kind: "put-all", entries: many(4, MIB) },
    /request has.*4194304.*txn_bytes_max/,
  ],
  ["a little less", { kind: "put-all", entries: many(4, MIB - 36) }, undefined],
];

function many(count: number, valueBytes: number) {
  const value = new Uint8Array(valueBytes);
  return Array.from({ length: count }, (_, index) => ({ key: text(String(index).padStart(4, "0")), value }));
}

for (const [title, operation, reason] of CASES) {
  t.test(`${title} is ${reason === undefined ? "well formed" : "refused"}`, async (t) => {
    const found = invalidReason(operation);
    if (reason === undefined) t.equal(found, undefined);
    else t.match(found, { outcome: "not_applied", retryable: false, message: reason });
  });
}

t.test("the argument of a change must fit it", async (t) => {
  const changes: readonly (readonly [Change["kind"], string, boolean])[] = [
    ["incr", "-9223372036854775808", true],
    ["incr", "9223372036854775808", false],
    ["incr", "", false],
    ["max", "1.5", false],
    ["min", "x", false],
    ["append", "", true],
    ["prepend", "\u{1f600}", true],
    ["set-if-absent", "", true],
    ["json-merge", '{"a":null}', true],
    ["json-merge", '{"a":}', false],
    ["json-merge", "", false],
  ];
  for (const [kind, argument, isValid] of changes) {
    const found = invalidReason(modify("a", { kind, argument: text(argument) } as Change));
    t.equal(found?.code, isValid ? undefined : "bad_request", `${kind} ${argument}`);
  }
  t.match(invalidReason(modify("a", { kind: "append", argument: LONG })), { code: "too_large" });
  t.match(invalidReason(modify("a", { kind: "cas", expected: LONG, argument: KEY })), { code: "too_large" });
});

t.test("an operator's argument is valid up to its limit, and refused beyond it", async (t) => {
  const cases: readonly [RegExp, number, (size: number) => Operation][] = [
    [
      /backup name must/,
      BACKUP_NAME_CHARACTERS_MAX,
      (size) => ({ kind: "retire-backup", name: "b".repeat(size) }),
    ],
    [/cannot finish an upgrade/, CLUSTER_LATEST, (version) => ({ kind: "finish-upgrade", version })],
    [
      /preferred leaders must/,
      MEMBERS_MAX,
      (length) => ({
        kind: "set-leader-policy",
        change: { movesForSpeed: true, preferred: Array.from({ length }, (_, at) => `n${at}`) },
      }),
    ],
    [
      /keys of a grant/,
      KEY_BYTES_MAX,
      (size) => ({
        kind: "change-access",
        change: { kind: "add-grant", name: "app", grant: prefixGrant("read", new Uint8Array(size)) },
      }),
    ],
  ];
  for (const [message, limit, operationOf] of cases) {
    t.equal(invalidReason(operationOf(limit)), undefined);
    t.match(invalidReason(operationOf(limit + 1)), { code: "bad_request", message });
  }
});
