import t from "tap";
import type { LoadQuestion } from "../../../../src/core/base/load-report.ts";
import { LINEARIZABLE } from "../../../../src/core/wire/request-messages.ts";
import { COUNTED_PRINCIPALS_MAX, Load, SAMPLES_MAX } from "../../../../src/node/runtime/metrics/load.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

function read(load: Load, key: string, principal = "app", nowMs = 0): void {
  const request = { kind: "get", id: 1, timeoutMs: 1, key: text(key), consistency: LINEARIZABLE } as const;
  load.add(request, principal, "10.0.0.7", nowMs).addBytes(10);
}

function report(load: Load, question: Partial<LoadQuestion>, nowMs = 1_000) {
  const { rows, ...rest } = load.report(
    { node: "", by: "key", depth: 1, sort: "requests", limit: 9, ...question },
    nowMs,
  );
  return { ...rest, rows: rows.map(({ name, reads }) => [Buffer.from(name).toString(), reads] as const) };
}

t.test("a quiet node counts exactly, by principal, prefix and key", async (t) => {
  const load = new Load(0);
  for (const key of ["/a/b/1", "/a/b/2", "/a/c", "u:1"]) read(load, key);
  read(load, "flat", "");
  t.match(report(load, {}), { isEstimate: false, spanMs: 1_000, total: { reads: 5, writes: 0, bytes: 50 } });
  t.same(report(load, { by: "principal" }).rows, [
    ["app", 4],
    ["(10.0.0.7)", 1],
  ]);
  t.same(report(load, { by: "prefix" }).rows, [
    ["/a/", 3],
    ["u:", 1],
    ["", 1],
  ]);
  t.same(report(load, { by: "prefix", depth: 2 }).rows.slice(0, 2), [
    ["/a/b/", 2],
    ["/a/", 1],
  ]);
  t.ok(report(load, { limit: 2 }).isEstimate, "rows were left out");
});

t.test("a busy node finds a hot key among many, also in a regular pattern", async (t) => {
  const load = new Load(0);
  const requests = 64 * SAMPLES_MAX;
  for (let count = 0; count < requests; count++) read(load, count % 4 === 0 ? "hot" : `k${count}`);
  const { rows, total, isEstimate } = report(load, {});
  const [name, reads] = rows[0]!;
  t.same([name, isEstimate], ["hot", true]);
  t.ok(Math.abs(reads / (requests / 4) - 1) < 0.15, `${reads} of ${requests}`);
  t.ok(Math.abs(total.reads / requests - 1) < 0.1, `${total.reads} of ${requests}`);
  t.same(
    [...load.counters()].map(([, count]) => count),
    [requests, 0, 10 * requests],
    "the counters are exact",
  );
});

t.test("a report forgets all but the last two windows", async (t) => {
  const load = new Load(0);
  for (const nowMs of [1_000, 6_000, 11_000]) read(load, `at ${nowMs}`, "app", nowMs);
  t.match(report(load, {}, 12_000), { spanMs: 7_000, total: { reads: 2 } });
  t.same(report(load, {}, 20_000).rows, []);
});

t.test("the counters are bounded, however many principals there are", async (t) => {
  const load = new Load(0);
  for (let count = 0; count < COUNTED_PRINCIPALS_MAX + 50; count++) read(load, "k", `p${count}`);
  const counters = new Map(load.counters());
  t.equal(counters.size, 3 * (COUNTED_PRINCIPALS_MAX + 1));
  t.equal(counters.get("principal_reads_(others)"), 50);
});
