import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { ballot, nodeId, type Slot, slot } from "../../../src/core/base/ids.ts";
import { Machine } from "../../../src/core/kv/machine.ts";
import { Overlay } from "../../../src/core/kv/memtable/overlay.ts";
import { FRESH_META } from "../../../src/core/kv/state.ts";
import { Bench, code } from "../../framework/fixtures/test-bench.ts";
import {
  batch,
  command,
  del,
  put,
  TestState,
  testCrypto,
  text,
} from "../../framework/fixtures/test-state.ts";
import { flushRows } from "./flush-rows.ts";

t.test("each change takes one revision; versions count from the key's creation", async (t) => {
  const bench = new Bench();
  t.match(bench.one(0, command(put("a", "1"), { sequence: 1 })), {
    result: { kind: "put", revision: 1, createRevision: 1, version: 1, previous: undefined },
  });
  t.match(bench.one(0, command(put("b", "1"), { sequence: 2 })), { result: { revision: 2 } });
  t.match(bench.one(0, command(put("a", "2", true), { sequence: 3 })), {
    result: { revision: 3, createRevision: 1, version: 2, previous: { modRevision: 1, version: 1 } },
  });
  t.match(bench.one(0, command(del("x"), { sequence: 4 })), { result: { deleted: false, revision: 3 } });
  t.equal(bench.machine.revision, 3, "a delete of nothing takes none");
  t.equal(bench.machine.keyCount, 2);
  t.match(bench.one(0, command(del("a", true), { sequence: 5 })), {
    result: { deleted: true, revision: 4, previous: { version: 2 } },
  });
  t.equal(bench.machine.keyCount, 1);
  t.match(bench.one(0, command(put("a", "3"), { sequence: 6 })), {
    result: { revision: 5, createRevision: 5, version: 1 },
  });
});

t.test("commands of one batch see each other, and a key has one row", async (t) => {
  const bench = new Bench();
  const { outcomes, effects } = bench.apply(
    7,
    command(put("a", "1"), { sequence: 1 }),
    command(put("a", "2", true), { sequence: 2 }),
    command(del("a"), { sequence: 3 }),
    command(put("a", "3"), { sequence: 4 }),
  );
  t.match(outcomes[1], { result: { version: 2, previous: { value: text("1") } } });
  t.match(outcomes[3], { result: { version: 1, createRevision: 4, revision: 4 } });
  t.equal(effects.rows.filter(({ table }) => table === "keys").length, 1);
  t.same(effects.meta, { ...FRESH_META, revision: 4, timeMs: 7, keyCount: 1 });
});

t.test("cluster time never decreases, and an empty batch advances it", async (t) => {
  const bench = new Bench();
  bench.apply(100);
  t.equal(bench.machine.timeMs, 100);
  bench.apply(40);
  t.equal(bench.machine.timeMs, 100, "a smaller stamp is legal and has no effect");
  t.same(bench.machine.applyNoop(bench.slot as Slot).effects.meta, { ...FRESH_META, timeMs: 100 });
});

// It ended keys early that had begun under the successor: by 128 ms in the lab's seed 1564.
t.test("a stale leader's stamp, recovered after its successor's, does not move time", async (t) => {
  const bench = new Bench();
  const apply = (stampMs: number, round: number) => {
    const stamped = { ...batch(stampMs), stampBallot: ballot(round, nodeId(1)) };
    const { effects } = bench.machine.apply(bench.slot++ as Slot, stamped);
    bench.state.add(effects);
    return effects.meta;
  };
  t.match(apply(100, 1), { timeMs: 100, stampBallot: ballot(1, nodeId(1)) });
  t.match(
    apply(90, 2),
    { timeMs: 100, stampBallot: ballot(2, nodeId(1)) },
    "a successor's earlier time prevails",
  );
  t.match(apply(250, 1), { timeMs: 100, stampBallot: ballot(2, nodeId(1)) });
  t.match(apply(110, 2), { timeMs: 110 });
  t.match(apply(120, 3), { timeMs: 120, stampBallot: ballot(3, nodeId(1)) });
  const restarted = new Machine(bench.state, bench.state.recovered(), testCrypto);
  const outlived = { ...batch(900), stampBallot: ballot(2, nodeId(1)) };
  t.match(
    restarted.apply(bench.slot as Slot, outlived).effects.meta,
    { timeMs: 120 },
    "after a restart, too",
  );
});

t.test("slots are applied one after the other (I14)", async (t) => {
  const bench = new Bench();
  bench.apply(0);
  t.throws(() => bench.machine.applyNoop(1 as Slot), /I14/);
  t.throws(() => bench.machine.applyNoop(3 as Slot), /I14/);
});

t.test("an invalid operation is refused, and the refusal is recorded", async (t) => {
  const bench = new Bench();
  const long = command(put("k".repeat(1921), ""), { sequence: 1 });
  t.match(bench.one(0, long), { failure: { code: "too_large", message: /1921 bytes.*1920.*key_bytes_max/ } });
  t.equal(code(bench.one(0, command(put("", ""), { sequence: 2 }))), "bad_request not_applied");
  t.equal(code(bench.one(0, command(put("a", ""), { sequence: 2 }))), "sequence_reused unknown");
  t.equal(
    code(bench.one(0, command(put("a", ""), { sequence: 3, acknowledged: 3 }))),
    "bad_request not_applied",
  );
  t.equal(bench.machine.revision, 0);
});

t.test("an oversized result is recorded as too large to replay", async (t) => {
  const bench = new Bench();
  bench.one(0, command(put("a", "x".repeat(5000)), { sequence: 1 }));
  t.match(bench.one(0, command(put("a", "1", true), { sequence: 2 })), {
    result: { revision: 2, version: 2 },
  });
  const again = bench.one(0, command(put("a", "1", true), { sequence: 2 }));
  t.match(again, { failure: { code: "result_too_large", outcome: "unknown", message: /revision 2/ } });
});

t.test("stored data does not pin the datagram it came in", async (t) => {
  const datagram = new Uint8Array(60_000);
  const key = datagram.subarray(10, 13).fill(97);
  const value = datagram.subarray(20, 276).fill(98);
  const made = command({ kind: "put", key, value, previous: false }, { sequence: 1 });
  const identity = { ...made.identity, client: datagram.subarray(0, 16) };
  const bench = new Bench();
  const overlay = new Overlay(new TestState(), slot(1));
  overlay.add(bench.apply(0, { ...made, identity }).effects);
  overlay.seal();
  const kept = flushRows(present(overlay.nextFlush(slot(2)), "sealed")).flatMap((row) => {
    if (row.table === "keys") return [row.key, row.record?.value];
    if (row.table === "executed") return [row.records?.[0]?.client];
    return row.table === "events" ? [row.events[0]?.key, row.events[0]?.record?.value] : [];
  });
  t.same(
    kept?.map((bytes) => bytes?.buffer === datagram.buffer),
    [false, false, false, false, false],
  );
  datagram.fill(0);
  t.same(overlay.get(text("aaa"))?.value, text("b".repeat(256)));
});
