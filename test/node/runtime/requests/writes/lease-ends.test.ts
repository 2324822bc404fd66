import t from "tap";
import { present } from "../../../../../src/core/base/assert.ts";
import { virtualCluster } from "../../virtual-cluster.ts";

t.test("with a door, each lease that expires has a revision of its own", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  // The model of this cluster knows no leases.
  cluster.ledger.onChosen = () => undefined;
  await ended(client.put("first", ""));
  const { context, state } = present(leader().groups[0], "the leader runs");
  context.disks.doorUrlOf = () => "http://127.0.0.1:2379";
  const leases = await ended(
    Promise.all(Array.from({ length: 21 }, () => client.grantLease({ ttlMs: 3000 }))),
  );
  const ids = leases.map(({ leaseId }) => leaseId);
  await ended(
    Promise.all(
      ids.flatMap((leaseId) => ["a", "b"].map((key) => client.put(`${leaseId}/${key}`, "", { leaseId }))),
    ),
  );
  const { revision } = state.machine;
  const renewed = present(ids[0], "there are leases");
  const endMs = present(state.machine.expiries.lease(renewed), "it lives").expiresMs;
  await cluster.runFor(endMs - context.time.timeMs - 200);
  t.equal(state.machine.revision, revision, "none ends early");
  await ended(client.keepLeaseAlive(renewed));
  await cluster.runFor(1500);
  const deletes = [...state.events.events(revision + 1)];
  t.same(
    deletes.map((change) => change.revision - revision),
    Array.from({ length: 40 }, (_, at) => 1 + (at >> 1)),
  );
  t.same(new Set(deletes.map((change) => state.events.authorOf(change)?.kind)), new Set(["lease"]));
  t.equal(state.machine.expiries.keysHeld(renewed), 2);
});
