import { createHash } from "node:crypto";
import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import type { Slot } from "../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { encodeBindings } from "../../../../src/core/kv/exactly-once/bindings.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { Bench, code } from "../../../framework/fixtures/test-bench.ts";
import { batch, command, delRange, put, testCrypto, text } from "../../../framework/fixtures/test-state.ts";

const WIPE = delRange("a", "b", { kind: "up-to", keys: 10 });

function trailBench() {
  const bench = new Bench();
  const ask = (
    operation: Operation,
    { sequence = bench.slot, source = "10.0.0.7", isUpgraded = true } = {},
  ) => {
    const one = command(operation, { sequence });
    const bindings = encodeBindings([
      { principal: "app.3", hash: createHash("sha256").update(one.payload).digest("binary") },
    ]);
    const sent = {
      ...batch(0, one),
      wallMs: 5_000,
      bindings,
      sources: [source],
      ...(isUpgraded && ({ clusterVersion: CLUSTER_LATEST } as const)),
    };
    const { effects, outcomes } = bench.machine.apply(bench.slot++ as Slot, sent);
    bench.state.add(effects);
    return outcomes.map(code).join();
  };
  /** As a node finds them after a restart. */
  const entries = () => new Machine(bench.state, bench.state.recovered(), testCrypto).audit.newestFirst();
  return { ask, entries };
}

t.test("nothing is written before all members are upgraded", async (t) => {
  const { ask, entries } = trailBench();
  for (const operation of [put("a1", "v"), WIPE]) t.equal(ask(operation, { isUpgraded: false }), "result");
  t.same(entries(), []);
});

t.test("a retried command has one entry, which outlasts a compaction", async (t) => {
  const { ask, entries } = trailBench();
  ask(put("a1", "v"));
  for (let attempt = 0; attempt < 2; attempt++) t.equal(ask(WIPE, { sequence: 2 }), "result");
  ask({ kind: "compact", revision: 2 }, { source: "" });
  t.equal(entries().length, 1, "a node's own compaction has no source, and no entry");
  t.match(entries(), [{ who: "app", source: "10.0.0.7", wallMs: 5_000, deleted: { count: 1, revision: 2 } }]);
});

t.test("what fails or deletes nothing has no entry", async (t) => {
  const { ask, entries } = trailBench();
  t.equal(ask(WIPE), "result");
  t.equal(ask({ kind: "principal-revoke", id: "nobody" }), "principal_not_found not_applied");
  t.equal(ask({ kind: "limit-audit", entries: 99 }), "bad_request not_applied");
  t.equal(ask({ kind: "audit-note", notes: text("x") }), "bad_request not_applied");
  t.same(entries(), []);
});

t.test("a transaction has entries for the range deletes that ran, at any depth", async (t) => {
  const { ask, entries } = trailBench();
  for (const key of ["a1", "b1", "c1"]) ask(put(key, "v"));
  const wipe = (start: string) =>
    ({ kind: "delete-range", start: text(start), end: text(`${start}~`) }) as const;
  const absent = { key: text("z"), target: "exists", exists: true } as const;
  const inner = { kind: "txn", compares: [absent], steps: [wipe("b")], otherwise: [wipe("c")] } as const;
  t.equal(ask({ kind: "txn", compares: [], steps: [wipe("a"), inner], otherwise: [] }), "result");
  t.same(
    entries().map(({ deleted }) => deleted?.start),
    [text("c"), text("a")],
  );
});
