import t from "tap";
import { RangePage } from "../../../../src/core/kv/read-range.ts";
import { PastReads } from "../../../../src/node/runtime/reads/past-reads.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

t.test("a page of 6,000 keys is read in steps, and shows the revision that it names", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  const keys = Array.from({ length: 6000 }, (_, index) => `k${10_000 + index}`);
  await cluster.ended(admin.putAll(keys.map((key) => [key, ""] as const)));
  await cluster.ended(admin.put("k15999", "", { ttlMs: 600_000 }));

  const offers = t.capture(RangePage.prototype, "offer", RangePage.prototype.offer);
  const { run } = PastReads.prototype;
  const keysPerIteration: number[] = [];
  t.capture(PastReads.prototype, "run", function (this: PastReads, clock) {
    const isLeft = run.call(this, clock);
    keysPerIteration.push(offers().length);
    return isLeft;
  });
  const reading = admin.range({ prefix: "k", limit: 10_000 });
  const writes = Array.from({ length: 20 }, (_, index) => admin.delete(`k${15_900 + index}`));
  const [page, ...deletes] = await cluster.ended(Promise.all([reading, ...writes]));

  t.ok(Math.max(...keysPerIteration) < 2500, `${Math.max(...keysPerIteration)} keys in one iteration`);
  t.equal(
    page.items.length,
    keys.length - deletes.filter(({ revision }) => revision <= page.revision).length,
  );
  t.equal(page.more, false);
  t.ok(page.items.at(-1)?.timeLeftMs);
});
