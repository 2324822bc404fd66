import t from "tap";
import { CLUSTER_0_6, CLUSTER_0_8, type ClusterVersion } from "../../../../src/core/base/cluster-version.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import { Asker } from "../../../framework/fixtures/test-bench.ts";
import { batch, text } from "../../../framework/fixtures/test-state.ts";

/** The revisions that one slot takes, in which these end in this order. A number is a lease with so many keys. */
function revisionsFor(clusterVersion: ClusterVersion, due: readonly (number | "ttl")[]) {
  const asker = new Asker();
  const put = () =>
    ({ kind: "put", key: text(`${asker.sequence}`), value: text(""), previous: false }) as const;
  for (const [index, keys] of due.entries()) {
    const [ttlMs, leaseId] = [1000 + index, 1 + index];
    if (keys === "ttl") asker.ask({ ...put(), lifetime: { kind: "ttl", ttlMs } });
    else {
      asker.ask({ kind: "lease-grant", leaseId, ttlMs });
      for (let count = 0; count < keys; count++)
        asker.ask({ ...put(), lifetime: { kind: "lease", leaseId } });
    }
  }
  const { machine } = asker.bench;
  const { revision } = machine;
  machine.apply(slot(asker.bench.slot), { ...batch(5000), clusterVersion });
  return machine.revision - revision;
}

t.test("each expiring lease with keys takes a revision of its own", async (t) => {
  t.equal(revisionsFor(CLUSTER_0_8, [3, 1, 0, 2]), 3);
  t.equal(revisionsFor(CLUSTER_0_8, ["ttl", "ttl", 2, "ttl", "ttl"]), 3);
});

t.test("before the upgrade is finished, all due expirations share one revision", async (t) => {
  t.equal(revisionsFor(CLUSTER_0_6, ["ttl", 3, 1, "ttl"]), 1);
});
