import t from "tap";
import { BALLOT_ZERO, ROOT_GROUP, type Slot, slot } from "../../../../src/core/base/ids.ts";
import { OVERLAY_BYTES_MAX, VALUE_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import type { Batch, Operation } from "../../../../src/core/kv/command.ts";
import { ChangeIndex } from "../../../../src/core/kv/history/change-index.ts";
import type { LogEntry } from "../../../../src/core/paxos/log/log-reader.ts";
import type { Value } from "../../../../src/core/paxos/value.ts";
import { State } from "../../../../src/node/runtime/state/state.ts";
import type { StateStorage } from "../../../../src/node/storage/storage.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { command, put, TestState } from "../../../framework/fixtures/test-state.ts";

/** Slots applied in one iteration. */
const ITERATION_SLOTS = 64;
const BATCH: Batch = { stampMs: 1, wallMs: 1, stampBallot: BALLOT_ZERO, commands: [] };

function value(size = 1): Value {
  return { kind: "batch", bytes: new Uint8Array(size) };
}

/** A state on disk that holds all slots below `applied`. */
function diskAt(applied: number): StateStorage {
  const disk = new TestState();
  const marks = { watermark: slot(applied), digest: 0, stateHash: 0 };
  const membership = { epoch: 1, members: [], nextNodeId: 1 };
  const recovered = { ...disk.recovered(), ...marks, membership };
  const fields = {
    isLost: false,
    quarantine: undefined,
    recovered,
    flush: () => undefined,
    snapshotBytesMax: () => 0,
    bytes: () => 0,
  };
  return Object.assign(disk, fields);
}

function harness(applied: number, chosen: number) {
  const log = new Map<Slot, LogEntry | "damaged">();
  const order: number[] = [];
  const values: Value[] = [];
  const disk = diskAt(applied);
  const state = new State(
    ROOT_GROUP,
    {
      storage: { state: () => disk },
      crypto: new SystemCrypto(),
      log: { read: (wanted) => log.get(wanted) },
    },
    slot(chosen),
  );
  /** Applies what an iteration may; true when there is more to do at once. */
  const run = (batch = BATCH): boolean => {
    for (let count = 0; count < ITERATION_SLOTS; count++) {
      const next = state.next();
      if (next === undefined) return false;
      order.push(state.applied);
      values.push(next);
      state.apply(next, batch);
    }
    return state.isBehind;
  };
  const accept = (at: number, accepted: Value): void => {
    log.set(slot(at), { slot: slot(at), ballot: BALLOT_ZERO, value: accepted, chosen: false });
  };
  /** The chosen value, and the knowledge that it is, are on disk. */
  const store = (at: number, stored = value()): void => {
    accept(at, stored);
    state.onLearned(slot(at + 1));
  };
  return { state, disk, run, order, values, log, accept, store };
}

t.test("slots learned on disk are applied before newly chosen ones", async (t) => {
  const { state, run, order, store } = harness(1, 3);
  store(1);
  store(2);
  state.add([{ slot: slot(3), value: value() }]);
  store(3);
  run();
  t.strictSame(order, [1, 2, 3]);
  t.equal(state.applied, 4);
  t.equal(state.isBehind, false);
});

t.test("a damaged or unwritten row holds everything after it back until it is there", async (t) => {
  const { run, order, log, store } = harness(1, 3);
  log.set(slot(1), "damaged");
  store(2);
  run();
  t.strictSame(order, []);
  store(1);
  run();
  t.strictSame(order, [1, 2]);
});

t.test("slots arrive without a gap (I14)", async (t) => {
  const { state } = harness(1, 1);
  t.throws(() => state.add([{ slot: slot(2), value: value() }]), { message: /I14/ });
});

t.test("long replays leave the loop its iterations", async (t) => {
  const { run, order, store } = harness(1, 201);
  for (let at = 1; at <= 200; at++) store(at);
  t.equal(run(), true);
  t.ok(order.length < 200);
  while (run());
  t.equal(order.length, 200);
});

t.test("values beyond the memory bound come back from the log", async (t) => {
  const { state, run, order, store } = harness(1, 1);
  const large = 9 * 1024 * 1024;
  state.add([
    { slot: slot(1), value: value(large) },
    { slot: slot(2), value: value(large) },
    { slot: slot(3), value: value() },
  ]);
  run();
  t.strictSame(order, [1], "the second did not fit and is not on disk yet");
  store(2);
  store(3);
  run();
  t.strictSame(order, [1, 2, 3]);
});

t.test("a value that was accepted and lost is never applied in place of the chosen one (I14)", async (t) => {
  const lost = value(1);
  const won = value(2);
  await t.test("when it was chosen while what came before was being replayed", async (t) => {
    const { state, run, values, accept, store } = harness(1, 3);
    store(1);
    store(2);
    accept(3, lost);
    state.add([{ slot: slot(3), value: won }]);
    run();
    t.equal(values[2], won);
  });
  await t.test("when it did not fit in memory", async (t) => {
    const { state, run, values, accept, store } = harness(1, 1);
    accept(3, lost);
    const large = value(9 * 1024 * 1024);
    state.add([
      { slot: slot(1), value: large },
      { slot: slot(2), value: large },
      { slot: slot(3), value: won },
    ]);
    run();
    store(2, large);
    run();
    t.equal(values.length, 2, "the chosen value is still being written");
    store(3, won);
    run();
    t.equal(values[2], won);
  });
});

t.test("slots chosen during a replay are applied from memory, right after it", async (t) => {
  const { state, run, order, store } = harness(1, 101);
  for (let at = 1; at <= 100; at++) store(at);
  run();
  state.add([{ slot: slot(101), value: value() }]);
  run();
  state.add([{ slot: slot(102), value: value() }]);
  while (run());
  t.equal(state.applied, 103);
  t.equal(order.length, 102);
});

t.test("nothing is applied while memory is full of what is not on disk", async (t) => {
  const { state, disk, run, order } = harness(1, 1);
  const slots = 2 * Math.ceil(OVERLAY_BYTES_MAX / VALUE_BYTES_MAX);
  for (let at = 1; at <= slots; at++) {
    state.add([{ slot: slot(at), value: value() }]);
    const fat = command(put(`k${at}`, "x".repeat(VALUE_BYTES_MAX)), { sequence: at });
    run({ ...BATCH, commands: [fat] });
  }
  t.equal(state.hasCapacity, false);
  t.equal(run(), false);
  t.ok(order.length > slots / 4 && order.length <= slots / 2, `${order.length} of ${slots}`);

  const applied = order.length;
  Object.assign(disk, { flushedPart: 0.5 });
  run({ ...BATCH, commands: [command(put("more", "x".repeat(VALUE_BYTES_MAX)), { sequence: slots + 1 })] });
  t.ok(order.length > applied, "a flush that is half written frees memory");
});

t.test("a slot that pauses is applied once, and gives the same state as one that does not", async (t) => {
  const commands = ["a", "b", "c"].map((key, index) => command(put(key, "v"), { sequence: index + 1 }));
  const [steady, pausing] = [harness(1, 1).state, harness(1, 1).state];
  const chosen = value();
  for (const state of [steady, pausing]) state.add([{ slot: slot(1), value: chosen }]);
  const outcomes = steady.apply(chosen, { ...BATCH, commands });
  let [pauses, late] = [0, pausing.apply(chosen, { ...BATCH, commands }, () => true)];
  for (; late === undefined; late = pausing.apply(chosen)) {
    if (pausing.isMidSlot && pausing.applied === 1 && pausing.next() === chosen) pauses++;
    pausing.hurryTo(slot(2));
    pausing.onLearned(slot(2));
    pausing.flush(0, () => undefined);
    if (pausing.isFlushing) t.fail("a part of the slot was flushed");
    if (pausing.totals.revision + pausing.totals.keyCount > 0) t.fail("the totals count a part of the slot");
  }
  t.ok(pauses > commands.length);
  t.strictSame(late, outcomes);
  t.same([pausing.isMidSlot, pausing.applied, pausing.hashes.last], [false, 2, steady.hashes.last]);
});

t.test("a flush that is under way stops pausing once an operator waits for it", async (t) => {
  const { state, disk, run, store } = harness(1, 2);
  store(1);
  run({ ...BATCH, commands: [command(put("k", "v"), { sequence: 1 })] });
  const flushes: Parameters<StateStorage["flush"]>[] = [];
  disk.flush = (...given) => void flushes.push(given);
  state.hurryTo(state.applied);
  state.flush(0, () => undefined);
  const [, , skipsPauses] = flushes[0] ?? [];
  t.equal(skipsPauses?.(), false);
  state.skipPausesTo(state.applied);
  t.equal(skipsPauses?.(), true);
});

t.test("the scans of the history are released when compaction advances", async (t) => {
  const { state, run } = harness(1, 1);
  const drops = t.capture(ChangeIndex.prototype, "dropUpTo", ChangeIndex.prototype.dropUpTo);
  const operations: Operation[] = [
    put("a", "1"),
    put("a", "2"),
    { kind: "compact", revision: 2 },
    put("a", "3"),
  ];
  for (const [at, operation] of operations.entries()) {
    state.add([{ slot: slot(at + 1), value: value() }]);
    run({ ...BATCH, commands: [command(operation, { sequence: at + 1 })] });
  }
  t.equal(state.events.compacted, 2);
  t.same(
    drops().map(({ args }) => args),
    [[2]],
  );
});
