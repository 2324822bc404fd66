import t from "tap";
import {
  type TxnCompare,
  type TxnDo,
  type TxnRequest,
  txnOperation,
} from "../../../../../src/client/arguments/txn.ts";
import { invalidReason } from "../../../../../src/core/kv/command.ts";
import { Asker, asRepeat, code } from "../../../../framework/fixtures/test-bench.ts";
import { putAll, text, txn } from "../../../../framework/fixtures/test-state.ts";

const JOBS = { prefix: "j/" };

/** j/1 and j/2 are of revision 1. j/3 is of revision 2, and has lease 7. */
function filled(): { asker: Asker; ask: (request: TxnRequest) => ReturnType<Asker["ask"]> } {
  const asker = new Asker();
  const ask = (request: TxnRequest) => asker.ask(txnOperation(request));
  asker.ask(putAll({ "j/1": "a", "j/2": "a", k: "z" }));
  asker.ask({ kind: "lease-grant", leaseId: 7, ttlMs: 1000 });
  ask({ do: [{ put: "j/3", value: "b", leaseId: 7 }] });
  return { asker, ask };
}

t.test("a compare over a range holds for every key, and an empty range is one absent key", async (t) => {
  const { ask } = filled();
  const none = { prefix: "none/" };
  const cases: readonly (readonly [TxnCompare, boolean])[] = [
    [{ range: JOBS, revision: 3, is: "<" }, true],
    [{ range: JOBS, revision: 2, is: "<" }, false],
    [{ range: { start: "j/1", end: "j/3" }, value: "a" }, true],
    [{ range: JOBS, value: "a" }, false],
    [{ range: { start: "j/3" }, value: "a", is: ">" }, true],
    [{ range: JOBS, exists: true }, true],
    [{ range: JOBS, exists: false }, false],
    [{ range: none, exists: false }, true],
    [{ range: none, version: 0 }, true],
    [{ range: none, version: 0, is: ">" }, false],
    [{ range: none, value: "" }, false],
    [{ key: "j/3", leaseId: 7 }, true],
    [{ key: "j/1", leaseId: 0 }, true],
    [{ range: JOBS, leaseId: 7 }, false],
  ];
  for (const [compare, succeeded] of cases)
    t.match(ask({ if: [compare] }), { result: { succeeded } }, JSON.stringify(compare));
});

t.test("a read of a range sees the steps before it, and can be limited and counted", async (t) => {
  const { ask } = filled();
  const steps: TxnDo[] = [
    { delete: "j/1" },
    { put: "j/0", value: "new" },
    { range: JOBS, limit: 2, count: true },
    { range: JOBS, limit: 0 },
    { range: { start: "j/3" }, keysOnly: true },
  ];
  const outcome = ask({ do: steps });
  const record = { createRevision: 1, modRevision: 1, version: 1, leaseId: 0 };
  const empty = text("");
  t.strictSame(
    outcome.kind === "result" && outcome.result.kind === "txn" && outcome.result.answers.slice(2),
    [
      {
        kind: "range",
        items: [
          { key: text("j/0"), record: { ...record, value: text("new"), createRevision: 3, modRevision: 3 } },
          { key: text("j/2"), record: { ...record, value: text("a") } },
        ],
        more: true,
        count: 3,
      },
      { kind: "range", items: [], more: true, count: undefined },
      {
        kind: "range",
        items: [
          {
            key: text("j/3"),
            record: { ...record, value: empty, createRevision: 2, modRevision: 2, leaseId: 7 },
          },
          { key: text("k"), record: { ...record, value: empty } },
        ],
        more: false,
        count: undefined,
      },
    ],
  );
});

t.test("nested compares see the store before the transaction, and all steps share a revision", async (t) => {
  const { asker, ask } = filled();
  const nested = {
    if: [{ key: "n", exists: true }],
    do: [{ put: "m", value: "then" }],
    else: [{ put: "m", value: "else" }, { get: "n" }],
  };
  t.match(ask({ do: [{ put: "n", value: "1" }, { txn: nested }, { txn: {} }] }), {
    result: {
      revision: 3,
      answers: [
        { kind: "put" },
        { kind: "txn", succeeded: false, answers: [{ createRevision: 3 }, { record: { value: text("1") } }] },
        { kind: "txn", succeeded: true, answers: { length: 0 } },
      ],
    },
  });
  t.equal(asker.content()["m"], "else");
});

t.test("branches that run together may not change a key twice", async (t) => {
  const { asker, ask } = filled();
  const clash = (exists: boolean): TxnRequest => ({
    do: [{ put: "j/9", value: "1" }, { txn: { if: [{ key: "k", exists }], do: [{ deletePrefix: "j/" }] } }],
  });
  t.match(ask(clash(true)), { failure: { code: "bad_request", message: /twice/ } });
  t.equal(asker.bench.machine.revision, 2);
  t.match(ask(clash(false)), { result: { revision: 3 } });
});

t.test("a put that keeps the value or the lease fails the transaction if its key is absent", async (t) => {
  const { asker, ask } = filled();
  ask({
    do: [
      { put: "j/1", keepValue: true, leaseId: 7 },
      { put: "j/3", value: "c", keepLease: true },
    ],
  });
  t.match(asker.bench.state.get(text("j/1")), { value: text("a"), version: 2, leaseId: 7 });
  t.match(asker.bench.state.get(text("j/3")), { value: text("c"), version: 2, leaseId: 7 });
  const before = asker.content();
  for (const keep of [{ keepValue: true }, { value: "v", keepLease: true }] as const) {
    const outcome = ask({ do: [{ delete: "k" }, { txn: { do: [{ put: "none", ...keep }] } }] });
    t.equal(code(outcome), "condition_failed not_applied");
  }
  t.same([asker.content(), asker.bench.machine.revision], [before, 3]);
});

t.test(
  "the ranges of a transaction visit 10,000 keys at most, and its kept values are bounded",
  async (t) => {
    const asker = new Asker();
    const ask = (request: TxnRequest) => asker.ask(txnOperation(request));
    asker.ask(putAll(Object.fromEntries(Array.from({ length: 5000 }, (_, at) => [`j/${at}`, ""]))));
    const counted = { range: JOBS, limit: 0, count: true };
    const compares = [{ range: JOBS, version: 1 }];
    t.match(ask({ if: compares, do: [counted] }), { result: { answers: [{ count: 5000 }] } });
    t.match(ask({ if: compares, do: [{ put: "a", value: "" }, counted, { range: JOBS, limit: 0 }] }), {
      failure: { code: "bad_value", message: /more than 10000 keys/ },
    });
    t.equal(asker.bench.machine.revision, 1);
    const keys = ["a", "b", "c"];
    const record = {
      value: new Uint8Array(1_500_000),
      createRevision: 1,
      modRevision: 1,
      version: 1,
      leaseId: 0,
    };
    for (const key of keys) asker.bench.state.keys.set(key, [text(key), record]);
    t.match(ask({ do: keys.map((key) => ({ put: key, keepValue: true })) }), {
      failure: { code: "bad_value", message: /txn_bytes_max/ },
    });
  },
);

t.test("hundreds of ranges read each stored key once, and see the steps before them", async (t) => {
  const { asker, ask } = filled();
  const walks = t.capture(asker.bench.state, "range", asker.bench.state.range);
  const repeated = <T>(one: T): T[] => Array(300).fill(one);
  const outcome = ask({
    if: repeated({ range: JOBS, exists: true }),
    do: [
      ...repeated({ deleteRange: { start: "j/1", end: "j/3" } }),
      ...repeated({ range: JOBS }),
      { put: "j/0", value: "" },
      { modify: "j/4", op: "incr" },
      { range: JOBS, limit: 0, count: true },
    ],
  });
  t.match(outcome, { result: { answers: { 0: { count: 2 }, 299: { count: 0 }, 602: { count: 3 } } } });
  t.strictSame(
    walks().map(({ args }) => args.map(String)),
    [
      ["j/", "j0"],
      ["j/1\0", "j/3"],
      ["j/3", "j0"],
    ].map((bounds) => bounds.map((bound) => String(text(bound)))),
    "the compares stop at the first key, and each later walk begins where one has ended",
  );
});

t.test("a step that fails on an exactly full response returns its own error, as in 0.2.0", async (t) => {
  const asker = new Asker();
  // The answer of a get counts 48 bytes besides its value.
  asker.ask(putAll({ a: "x".repeat(2 ** 20 - 48) }));
  const gets = Array.from({ length: 4 }, () => ({ get: "a" }));
  const ask = (last: TxnDo) => code(asker.ask(txnOperation({ do: [...gets, last] })));
  t.equal(ask({ put: "b", value: "", leaseId: 9 }), "lease_not_found not_applied");
  t.equal(ask({ put: "b", value: "" }), "bad_value not_applied");
});

t.test("depth and size limits include nested transactions", async (t) => {
  const nest = (levels: number): TxnRequest => ({
    do: [levels === 0 ? { get: "a" } : { txn: nest(levels - 1) }],
  });
  const deepest = txnOperation(nest(16));
  t.equal(invalidReason(deepest), undefined);
  t.throws(() => txnOperation(nest(17)), /16 levels/);
  t.match(invalidReason(txn({ otherwise: [deepest] })), { message: /16 levels/ });
  const half = { txn: { do: Array.from({ length: 500 }, () => ({ get: "a" })) } };
  t.match(invalidReason(txnOperation({ do: [half, half] })), { message: /^1002 compares and operations/ });
  t.match(invalidReason(txnOperation({ do: [{ txn: {} }] })), { message: /empty/ });
  t.match(invalidReason(txnOperation({ do: [{ txn: { if: [{ key: "", version: 0 }] } }] })), {
    message: /key is empty/,
  });
  const value = new Uint8Array(1536 * 1024);
  t.equal(invalidReason(txnOperation({ if: [{ key: "a", value }], do: [{ put: "a", value }] })), undefined);
});

t.test("once all members are upgraded, a retry gets any answer that holds no record", async (t) => {
  const puts = Array.from({ length: 128 }, (_, at) => ({ put: `k${at}`, value: "" }));
  const plain = txnOperation({ do: puts });
  const asker = new Asker();
  asker.ask(plain);
  t.equal(code(asker.again(plain)), "result_too_large unknown", "as a member of 0.2.0 answers");
  const nested = txnOperation({ do: [{ txn: { do: puts } }] });
  const first = asker.askUpgraded(nested);
  t.strictSame(asker.askUpgraded(nested, asker.sequence), asRepeat(first));
  const reading = txnOperation({ do: [{ txn: { do: [{ range: { prefix: "k" } }] } }] });
  asker.askUpgraded(reading);
  t.equal(code(asker.askUpgraded(reading, asker.sequence)), "result_too_large unknown");
});
