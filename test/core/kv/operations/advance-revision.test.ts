import t from "tap";
import {
  CLUSTER_0_5,
  CLUSTER_0_6,
  CLUSTER_0_9,
  CLUSTER_0_12,
} from "../../../../src/core/base/cluster-version.ts";
import { operationRefusal } from "../../../../src/core/kv/access/rights.ts";
import { firstUnusedAt, revisionAfterLoss } from "../../../../src/core/kv/operations/advance-revision.ts";
import { fc } from "../../../framework/fast-check.ts";
import { Asker, code } from "../../../framework/fixtures/test-bench.ts";
import { put, text } from "../../../framework/fixtures/test-state.ts";

const advance = (to: number) => ({ kind: "advance-revision", to }) as const;

t.test("the revision only rises, and the next change follows it", async (t) => {
  const asker = new Asker();
  t.match(asker.ask(advance(0)), { result: { revision: 0 } });
  t.match(asker.ask(advance(1)), { result: { revision: 1 } });
  t.match(asker.ask(advance(1)), { result: { revision: 1 } });
  t.match(asker.ask(advance(2 ** 48)), { result: { revision: 2 ** 48 } });
  t.equal(code(asker.ask(advance(2 ** 48 + 1))), "bad_request not_applied");
  t.same(asker.bench.state.events, []);
  t.match(asker.ask(put("a", "1")), { result: { revision: 2 ** 48 + 1 } });
  t.match(asker.ask(advance(5)), { result: { revision: 2 ** 48 + 1 } });
});

t.test(
  "a revision of a restored cluster can be reached, but none that a later restore would reuse",
  async (t) => {
    const asker = new Asker();
    const to = firstUnusedAt(Date.UTC(2027, 0), 0, CLUSTER_0_5);
    const at = (wallMs: number) => code(asker.askUpgraded(advance(to), undefined, wallMs));
    t.equal(at(Date.UTC(2026, 0)), "bad_request not_applied");
    t.equal(at(Date.UTC(2028, 0)), "result");
  },
);

t.test("any writer may advance the revision to 1, but only an admin beyond it", async (t) => {
  const writer = { id: "ada", role: "read-write", prefix: text("app/") } as const;
  t.equal(operationRefusal(writer, advance(1)), undefined);
  t.match(operationRefusal({ ...writer, role: "read-only" }, advance(1)), /read-only/);
  t.match(operationRefusal({ ...writer, prefix: text("") }, advance(2)), /role admin/);
});

t.test("a restore keeps to 14 digits, and a later one of the same snapshot begins higher", async (t) => {
  const [now, later] = [Date.UTC(2027, 0), Date.UTC(2027, 0, 1, 1)];
  for (const revision of [1, 1e9, 1e12, 2e13, 7.5e13]) {
    const first = firstUnusedAt(now, revision, CLUSTER_0_6);
    t.ok(revision < first && first < 1e14, `${revision} becomes ${first}`);
    t.equal(firstUnusedAt(later, revision, CLUSTER_0_6), first + 360e6);
    t.equal(
      firstUnusedAt(later, first + 1e6, CLUSTER_0_6),
      first + 360e6,
      "and so does one of its own snapshots",
    );
  }
  t.equal(firstUnusedAt(0, 1e9, CLUSTER_0_6), 1e12, "a clock that is far behind");
  t.equal(firstUnusedAt(Date.UTC(2300, 0), 1, CLUSTER_0_6), 9e13, "or far ahead");
});

t.test("a store that 0.5.0 has restored, or may still run, skips as 0.5.0 does", async (t) => {
  const now = Date.UTC(2027, 0);
  t.equal(firstUnusedAt(now, 4e14, CLUSTER_0_6), 250 * now);
  t.equal(firstUnusedAt(now, 1, CLUSTER_0_5), 250 * now);
});

t.test("revisions rise through any sequence of recoveries and restores", async (t) => {
  const step = fc.record({ minutes: fc.integer({ min: 1, max: 100_000 }), snapshot: fc.option(fc.nat()) });
  const start = Date.UTC(2027, 0);
  // A new cluster, one that 0.5.0 has restored, and one in which 0.11.0 has recovered a group.
  const first = fc.constantFrom(1, 250 * start, 1000 * start);
  const property = fc.property(first, fc.array(step), (revision, steps) => {
    const snapshots = [revision];
    let nowMs = start;
    return steps.every(({ minutes, snapshot }) => {
      const known = snapshots.at(-1) ?? 0;
      const used = known + minutes * 60 * 90_000;
      nowMs += minutes * 60_000;
      const next =
        snapshot === null
          ? revisionAfterLoss(nowMs, known)
          : firstUnusedAt(nowMs, snapshots[snapshot % snapshots.length] ?? 0, CLUSTER_0_12);
      snapshots.push(next);
      return next > used;
    });
  });
  await t.resolves(fc.assert(property));
  t.ok(revisionAfterLoss(0, 2e12) > 2e12 + 1e9, "also under a clock that is behind");
  const ahead = firstUnusedAt(start + 60_000, 0, CLUSTER_0_12);
  const restored = firstUnusedAt(start + 300_000, 0, CLUSTER_0_12);
  t.ok(revisionAfterLoss(start, ahead) < restored, "a skew of a minute does not overtake a restore");
  t.ok(revisionAfterLoss(start) > 1.7e15, "and if nothing is known of the lost group");
  t.equal(firstUnusedAt(start, 1.7e15, CLUSTER_0_9), 250 * start, "the log of 0.11.0 replays as it did");
});
