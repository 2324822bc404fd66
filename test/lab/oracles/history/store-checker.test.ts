import t from "tap";
import { bytesOf } from "../../../../src/client/arguments/key-bytes.ts";
import {
  modifyOperation,
  putAllOperation,
  putOperation,
} from "../../../../src/client/arguments/operations.ts";
import { txnOperation } from "../../../../src/client/arguments/txn.ts";
import type { StoreAnswer, StoreCall, StoreOperation } from "../../../../src/lab/oracles/history/call-log.ts";
import { checkStore } from "../../../../src/lab/oracles/history/store-checker.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { type CallFault, SimulatedCalls } from "../simulated-calls.ts";

const SEEDS = 10;
const STEPS = 400;

t.test("a single-copy store is linearizable for any requests, however few are answered", async (t) => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const calls = new SimulatedCalls(new SeededRandom(seed)).run(STEPS, "none");
    t.equal(checkStore(calls).kind, "linearizable", `seed ${seed}`);
  }
});

const FAULTS: readonly CallFault[] = [
  "doubled-modify",
  "split-put-all",
  "ignored-condition",
  "lost-range",
  "stale-read",
];
for (const fault of FAULTS) {
  t.test(`${fault} is noticed`, async (t) => {
    let failed = 0;
    let noticed = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const world = new SimulatedCalls(new SeededRandom(seed));
      const { kind } = checkStore(world.run(STEPS, fault));
      if (world.hasFailed) failed++;
      if (kind === "impossible") noticed++;
    }
    t.ok(failed >= SEEDS / 2, `it happened in ${failed} of ${SEEDS} histories`);
    // A fault is invisible if its value is overwritten before a read.
    t.ok(noticed > failed / 3 && noticed <= failed, `noticed in ${noticed}`);
  });
}

function call(
  at: readonly [invoked: number, returned: number | undefined],
  operation: StoreOperation,
  answer?: StoreAnswer,
  revision?: number,
): StoreCall {
  return {
    client: "c",
    level: "linearizable",
    operation,
    invoked: at[0],
    returned: at[1],
    answer,
    revision,
    revisionFloor: 0,
  };
}

const put = (value: string): StoreOperation => ({
  kind: "put",
  key: bytesOf("k"),
  value: bytesOf(value),
  previous: false,
});
const GET: StoreOperation = { kind: "get", key: bytesOf("k") };
const record = (value: string, modRevision: number, version: number): StoreAnswer => ({
  kind: "record",
  record: { value: bytesOf(value), createRevision: 1, modRevision, version, leaseId: 0 },
});
const first = call(
  [1, 2],
  put("a"),
  {
    kind: "result",
    result: { kind: "put", revision: 1, createRevision: 1, version: 1, previous: undefined },
  },
  1,
);

t.test("an unanswered change may have only an unclaimed revision", async (t) => {
  const unknown = call([3, undefined], put("b"));
  const kind = (...rest: readonly StoreCall[]): string => checkStore([first, unknown, ...rest]).kind;
  t.equal(kind(call([4, 5], GET, record("b", 2, 2), 7)), "linearizable");
  t.equal(kind(call([4, 5], GET, record("b", 1, 2), 7)), "impossible", "the revision of the first");
  t.equal(kind(call([4, 5], GET, record("a", 1, 1), 7)), "linearizable", "not yet");
  const twice = [call([4, 5], GET, record("b", 2, 2), 7), call([6, 7], GET, record("b", 3, 2), 7)];
  t.equal(kind(...twice), "impossible", "one change has one revision");
});

t.test("a key disappears only by a delete or a logged expiry", async (t) => {
  const gone = call([5, 6], GET, { kind: "record", record: undefined }, 3);
  t.equal(checkStore([first, gone]).kind, "impossible");
  const ended = call([3, 4], { kind: "ended", keys: ["k"] }, { kind: "ended" }, 2);
  t.equal(checkStore([first, ended, gone]).kind, "linearizable");
  const late = call([7, 8], { kind: "ended", keys: ["k"] }, { kind: "ended" }, 3);
  t.equal(checkStore([first, gone, late]).kind, "impossible", "seen before its slot was chosen");
});

const isExplained = (...calls: readonly StoreCall[]): boolean => checkStore(calls).kind === "linearizable";
const stored = (revision: number, version: number, createRevision = 1): StoreAnswer => ({
  kind: "result",
  result: { kind: "put", revision, createRevision, version, previous: undefined },
});
const INCR = modifyOperation("k", { op: "incr", argument: 1 }, {});

t.test("a change of unknown outcome happens at most once, and not before its call", async (t) => {
  const unknown = call([3, undefined], INCR);
  t.ok(isExplained(unknown, call([4, 5], GET, { kind: "record", record: undefined }, 0)));
  t.ok(isExplained(unknown, call([4, 5], GET, record("1", 1, 1), 7)));
  t.notOk(isExplained(unknown, call([4, 5], GET, record("2", 2, 2), 7)));
  t.notOk(isExplained(unknown, call([1, 2], GET, record("1", 1, 1), 7)));
});

t.test("keys that change together are seen together, up to the limit of a range", async (t) => {
  const range = (keys: readonly string[], limit: number, more: boolean) => {
    const row = { value: bytesOf("x"), createRevision: 1, modRevision: 1, version: 1, leaseId: 0 };
    const items = keys.map((key) => ({ key: bytesOf(key), record: row }));
    return call(
      [2, 5],
      { kind: "range", start: bytesOf("a"), end: undefined, limit },
      { kind: "range", items, more },
      1,
    );
  };
  const keys = ["a", "b"];
  for (const both of [
    putAllOperation(keys.map((key) => [key, "x"])),
    txnOperation({ do: keys.map((key) => ({ put: key, value: "x" })) }),
  ]) {
    const change = call([1, undefined], both);
    t.ok(isExplained(change, range(keys, 10, false)));
    t.notOk(isExplained(change, range(["a"], 10, false)));
    t.ok(isExplained(change, range(["a"], 1, true)));
    t.notOk(isExplained(change, range(["a"], 1, false)));
  }
});

t.test("a success or refusal fits the state at some moment of the request", async (t) => {
  const putIf = (ifRevision: number) => putOperation("k", "b", { ifRevision });
  const conflict = (revision: number): StoreAnswer => ({
    kind: "conflict",
    conflict: { kind: "revision", revision },
  });
  t.ok(isExplained(first, call([3, 4], putIf(1), stored(2, 2), 2)));
  t.notOk(isExplained(first, call([3, 4], putIf(9), stored(2, 2), 2)));
  t.ok(isExplained(first, call([3, 4], putIf(9), conflict(1))));
  t.notOk(isExplained(first, call([3, 4], putIf(1), conflict(1))));
  t.notOk(isExplained(first, call([3, 4], putIf(1), conflict(0))));
  t.ok(isExplained(first, call([3, 4], INCR, { kind: "bad-value" })));
  t.notOk(isExplained(call([3, 4], INCR, { kind: "bad-value" })));
});

t.test("only a sequential read may be old, and it shows the state at its revision", async (t) => {
  const second = call([5, 6], put("b"), stored(2, 2), 2);
  const old = call([7, 8], GET, record("a", 1, 1), 1);
  const level = "sequential";
  t.notOk(isExplained(first, second, old));
  t.ok(isExplained(first, second, { ...old, level }));
  t.notOk(isExplained(first, second, { ...old, level, revision: 2 }));
  t.notOk(
    isExplained(first, second, { ...call([3, 4], GET, record("b", 2, 2), 2), level }),
    "from the future",
  );
});

t.test("revisions keep real time", async (t) => {
  const other = call([1, 2], putOperation("other", "x", {}), stored(2, 1, 2), 2);
  t.notOk(isExplained(other, call([3, 4], put("a"), stored(1, 1), 1)));
});
