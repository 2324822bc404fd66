import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { Expiries } from "../../../../src/core/kv/expiries.ts";
import type { Member } from "../../../../src/core/paxos/membership/membership.ts";
import { EtcdUpkeep } from "../../../../src/node/runtime/writes/etcd-upkeep.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";

/** At cluster time 0 and revision 9. The leases have the ids 1, 2 and so on. */
function newLeader({ hasListener = true, compacted = 0, leaseEndsMs = [] as number[] }): EtcdUpkeep {
  const leases = leaseEndsMs.map((expiresMs, index) => ({ id: index + 1, lease: { ttlMs: 1e7, expiresMs } }));
  const expiries = new Expiries({ leases: () => leases, expiries: () => [] });
  const upkeep = new EtcdUpkeep(
    fakeContext({
      state: { machine: { revision: 9, floor: 5, compacted, expiries, clusterVersion: CLUSTER_LATEST } },
      proposals: { isEmpty: true, isFull: false, queued: 0 },
      roster: { members: [{} as Member] },
      disks: { etcdUrlOf: () => (hasListener ? "http://127.0.0.1:2379" : undefined) },
    }),
  );
  upkeep.onLeading();
  return upkeep;
}

t.test("the store leaves a revision that cannot be watched", async (t) => {
  t.equal(newLeader({ compacted: 8 }).next(), undefined);
  t.equal(newLeader({ compacted: 9 }).next()?.kind, "advance-revision");
});

t.test("a new leader renews the living leases that end soon, the most urgent first", async (t) => {
  const upkeep = newLeader({ leaseEndsMs: [9000, 0, 3_600_000, 2000] });
  for (const leaseId of [4, 1]) t.same(upkeep.next(), { kind: "lease-keep-alive", leaseId });
  t.equal(upkeep.next(), undefined);
});

t.test("a cluster without etcd listeners does none of this", async (t) => {
  const upkeep = newLeader({ hasListener: false, compacted: 9, leaseEndsMs: [2000] });
  t.equal(upkeep.next(), undefined);
});
