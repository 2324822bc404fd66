import t from "tap";
import { BOUNDS, Bound } from "../../../../src/core/base/bounds.ts";
import {
  CLUSTER_0_12,
  CLUSTER_0_13,
  type ClusterVersion,
} from "../../../../src/core/base/cluster-version.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { encodeBindings } from "../../../../src/core/kv/exactly-once/bindings.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { LINEARIZABLE } from "../../../../src/core/wire/request-messages.ts";
import { pastAnswer } from "../../../../src/node/runtime/reads/past-answer.ts";
import { Bench } from "../../../framework/fixtures/test-bench.ts";
import { batch, command, del, put, text } from "../../../framework/fixtures/test-state.ts";

const NOW_MS = 10_000;
const timed = (key: string, ttlMs: number): Operation => ({
  kind: "put",
  key: text(key),
  value: text(""),
  previous: false,
  lifetime: { kind: "ttl", ttlMs },
});

/** Deletes a permanent and an expiring key, lets another expire, and returns what a diff says about their TTLs. */
function leftMs(versions: { deleted: ClusterVersion; read: ClusterVersion }, isCompacted: boolean) {
  const bench = new Bench();
  const apply = (operation: Operation, clusterVersion = versions.deleted, stampMs = NOW_MS): void => {
    const one = batch(stampMs, command(operation, { sequence: bench.slot }));
    const bindings = encodeBindings([{ principal: "", hash: "h".repeat(32) }]);
    bench.state.add(
      bench.machine.apply(slot(bench.slot++), { ...one, wallMs: stampMs, clusterVersion, bindings }).effects,
    );
  };
  for (const operation of [put("a", ""), timed("b", 5000), timed("c", 100)])
    apply(operation, versions.deleted, NOW_MS - 1000);
  if (isCompacted) apply({ kind: "compact", revision: 3 });
  apply(del("a"));
  apply(del("b"));
  apply(put("z", ""), versions.read);
  const diff = {
    since: 3,
    revision: bench.machine.revision,
    start: text("a"),
    end: text("z"),
    limit: 9,
    bytesMax: 1e6,
  };
  const answer = pastAnswer(
    { kind: "range", id: 1, timeoutMs: 1000, keysOnly: true, consistency: LINEARIZABLE, ...diff },
    { ...bench, bounds: BOUNDS, time: { timeMs: NOW_MS }, clock: { wallMs: () => NOW_MS } },
  ).run(new WorkBudget(new Bound(1e6)));
  return answer?.kind === "history" ? answer.events.map(({ previousLeftMs }) => previousLeftMs) : answer;
}

t.test("format 26 keeps the TTL of a deleted key after its put is compacted", async (t) => {
  t.strictSame(leftMs({ deleted: CLUSTER_0_13, read: CLUSTER_0_13 }, true), [Infinity, 4000, 0]);
});

t.test("an earlier delete has a TTL only with its put, also once the upgrade is finished", async (t) => {
  for (const read of [CLUSTER_0_12, CLUSTER_0_13] as const) {
    t.strictSame(leftMs({ deleted: CLUSTER_0_12, read }, false), [Infinity, 4000, 0]);
    t.strictSame(leftMs({ deleted: CLUSTER_0_12, read }, true), [undefined, undefined, 0]);
  }
});
