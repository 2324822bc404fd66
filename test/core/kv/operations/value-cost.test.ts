import t from "tap";
import { SLOT_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { slotBytesOf } from "../../../../src/core/kv/command.ts";
import { COPIES } from "../../../../src/core/kv/operations/value-cost.ts";
import { resultBytes } from "../../../../src/core/kv/result-memory.ts";
import { CHANGE_KINDS, ChangeDraw } from "../../../../src/lab/workload/drawn-change.ts";
import { HotKeys } from "../../../../src/lab/workload/hot-keys.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { Asker, Bench, code } from "../../../framework/fixtures/test-bench.ts";
import { command, text } from "../../../framework/fixtures/test-state.ts";

/** Counts the bytes of the values that the machine reads. */
function metered({ state }: Bench) {
  const [get, range] = [state.get.bind(state), state.range.bind(state)];
  const meter = { bytes: 0, sizeOf: (key: Uint8Array) => get(key)?.value.length ?? 0 };
  Object.assign(state, {
    head: get,
    heads: range,
    get(key: Uint8Array) {
      meter.bytes += meter.sizeOf(key);
      return get(key);
    },
    *range(start: Uint8Array, end: Uint8Array | undefined) {
      for (const item of range(start, end)) {
        meter.bytes += item[1].value.length;
        yield item;
      }
    },
  });
  return meter;
}

t.test("no operation reads, returns and writes more than it declares", async (t) => {
  const [random, hot, asker] = [new SeededRandom(1), new HotKeys(), new Asker()];
  hot.granted(1);
  const draw = new ChangeDraw(random, hot, () => JSON.stringify({ a: "x".repeat(random.pick([1, 9000])) }));
  const meter = metered(asker.bench);
  const [exceeded, reading] = [new Set<string>(), new Set<string>()];
  for (let count = 0; count < 6000; count++) {
    const { operation } = draw.draw(random.pick([...CHANGE_KINDS, "put", "put", "put", "txn", "txn"]));
    const declared = slotBytesOf(command(operation, { sequence: 1 }), meter.sizeOf);
    const rows = asker.bench.state.events.length;
    meter.bytes = 0;
    const outcome = asker.askUpgraded(operation);
    if (meter.bytes > 0) reading.add(operation.kind);
    let bytes = meter.bytes + (outcome.kind === "result" ? resultBytes(outcome.result) : 0);
    for (const { events } of asker.bench.state.events.slice(rows))
      for (const { record } of events) bytes += COPIES.written * (record?.value.length ?? 0);
    if (bytes > declared) exceeded.add(operation.kind);
  }
  t.same([...exceeded], []);
  for (const kind of ["put", "delete", "modify", "txn", "delete-range"]) t.ok(reading.has(kind), kind);
});

t.test("a slot that an earlier release has filled with answers keeps only those that fit", async (t) => {
  const [bench, key, value] = [new Bench(), text("a"), new Uint8Array(2 ** 20)];
  bench.one(0, command({ kind: "put", key, value, previous: false }, { sequence: 1 }));
  const read = { kind: "txn", compares: [], steps: [{ kind: "get", key }], otherwise: [] } as const;
  const reads = Array.from({ length: 200 }, (_, at) => command(read, { sequence: at + 2 }));
  const last = command({ kind: "delete", key, previous: false }, { sequence: 300 });
  const codes = bench.apply(0, ...reads, last).outcomes.map(code);
  const kept = SLOT_BYTES_MAX / value.length - 1;
  t.same(codes, [
    ...Array(kept).fill("result"),
    ...Array(200 - kept).fill("result_too_large unknown"),
    "result",
  ]);
});

t.test("the ranges that a transaction deletes share one limit", async (t) => {
  const [asker, value] = [new Asker(), new Uint8Array(2 ** 20)];
  for (let at = 0; at < 80; at++)
    asker.askUpgraded({ kind: "put", key: text(`${at % 2}/${at}`), value, previous: false });
  const deleting = (...starts: number[]) =>
    asker.askUpgraded({
      kind: "txn",
      compares: [],
      steps: starts.map((at) => ({ kind: "delete-range", start: text(`${at}/`), end: text(`${at}0`) })),
      otherwise: [],
    });
  t.same([deleting(0, 1), deleting(0), deleting(0, 1)].map(code), [
    "bad_value not_applied",
    "result",
    "result",
  ]);
});
