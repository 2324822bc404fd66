import t from "tap";
import { present } from "../../../../../src/core/base/assert.ts";
import { CLUSTER_0_8 } from "../../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP, slot } from "../../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../../src/core/kv/command.ts";
import { Machine } from "../../../../../src/core/kv/machine.ts";
import type { GroupContext } from "../../../../../src/node/runtime/group-context.ts";
import { PeerDisks } from "../../../../../src/node/runtime/members/peer-disks.ts";
import { LeaseEnds } from "../../../../../src/node/runtime/requests/writes/lease-ends.ts";
import { type Admitted, Proposals } from "../../../../../src/node/runtime/requests/writes/proposals.ts";
import { Bench } from "../../../../framework/fixtures/test-bench.ts";
import {
  batch,
  command,
  put,
  TestState,
  testCrypto,
  text,
} from "../../../../framework/fixtures/test-state.ts";
import { virtualCluster } from "../../../../framework/simulation/virtual-cluster.ts";

const renewal = (leaseId: number): Operation => ({ kind: "lease-keep-alive", leaseId });

/** A leader with an etcd listener. The leases 1, 2 and so on have one key each, and end at these times. */
function leaderWith(...endsMs: readonly number[]) {
  const bench = new Bench();
  const apply = (stampMs: number, operation: Operation) =>
    bench.one(stampMs, command(operation, { sequence: bench.slot }));
  for (const [index, endMs] of endsMs.entries()) {
    const lifetime = { kind: "lease", leaseId: index + 1 } as const;
    apply(1000, { kind: "lease-grant", leaseId: lifetime.leaseId, ttlMs: endMs - 1000 });
    apply(1000, { kind: "put", key: text(`k${index}`), value: text(""), previous: false, lifetime });
  }
  const proposals = new Proposals();
  const state = { machine: bench.machine, applied: 10 };
  const view = { chosen: 10, inFlight: 0 };
  const withEtcd = { group: ROOT_GROUP, roster: { members: [{ id: 1 }] }, disks: { etcdUrlOf: () => "url" } };
  const ends = new LeaseEnds({
    ...withEtcd,
    proposals,
    state,
    consensus: { view },
  } as unknown as GroupContext);
  const enqueue = (operation: Operation) =>
    proposals.enqueue({ command: command(operation, { sequence: 1 }), bytes: text("") } as Admitted);
  return { ends, bench, state, view, apply, enqueue };
}

t.test("leases are revoked only if several are due, with a stamp at which they still live", async (t) => {
  const { ends, apply } = leaderWith(3000, 3010, 3011);
  t.equal(ends.before(2999), undefined);
  t.equal(ends.before(3009), undefined);
  t.same(ends.before(3010), { leaseIds: [1, 2], stampMs: 2999 });
  t.match(apply(2999, { kind: "lease-revoke", leaseId: 1 }), { result: { count: 1 } });
});

t.test("no lease is revoked while an earlier slot of any leader may renew it", async (t) => {
  const { ends, state, view, apply } = leaderWith(3000, 3001, 3002);
  view.inFlight = 1;
  t.equal(ends.before(3005), "wait", "the slot is proposed");
  Object.assign(view, { inFlight: 0, chosen: 11 });
  t.equal(ends.before(3005), "wait", "it is chosen");
  apply(2990, renewal(1));
  state.applied++;
  t.same(ends.before(3005), { leaseIds: [2, 3], stampMs: 3000 });
});

t.test("writes wait for a second at most, and a renewal never until its lease ends", async (t) => {
  for (const [operation, first] of [
    [put("k", "v"), "wait"],
    [renewal(1), "wait"],
    [renewal(3), undefined],
    [renewal(4), "wait"],
    [{ kind: "touch", key: text("k"), ttlMs: 800 }, undefined],
  ] as const) {
    const { ends, view, enqueue } = leaderWith(3000, 3000, 3500, 9000);
    view.inFlight = 1;
    enqueue(operation);
    t.same([ends.before(3000), ends.before(4000)], [first, undefined]);
  }
});

t.test("no write waits once the upgrade is finished", async (t) => {
  const { ends, bench, view } = leaderWith(3000, 3001, 3002);
  bench.machine.apply(slot(bench.slot), { ...batch(1000), clusterVersion: CLUSTER_0_8 });
  view.inFlight = 1;
  t.equal(ends.before(3005), undefined);
});

t.test("the leases of a state from etcd are not due before its first batch", async (t) => {
  const { ends, bench, state } = leaderWith(3000, 3000);
  const { meta } = new TestState().recovered();
  state.machine = new Machine(bench.state, { ...bench.state.recovered(), meta }, testCrypto);
  t.equal(state.machine.expiries.keysHeld(2), 1);
  t.equal(ends.before(1e12), undefined);
});

for (const version of [CLUSTER_0_8 - 1, CLUSTER_0_8])
  t.test(
    `with an etcd listener, each lease that expires has a revision of its own, in version ${version}`,
    async (t) => {
      const { cluster, client, ended, leader } = virtualCluster(3);
      t.intercept(PeerDisks.prototype, "commonVersion", { value: version });
      // The model of this cluster knows no leases.
      cluster.ledger.onChosen = () => undefined;
      await ended(client.put("first", ""));
      const { context, state } = present(leader().groups[0], "the leader runs");
      t.equal(state.machine.clusterVersion, version);
      context.disks.etcdUrlOf = () => "http://127.0.0.1:2379";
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
    },
  );
