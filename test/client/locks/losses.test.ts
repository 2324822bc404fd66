import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import type { Leadership } from "../../../src/client/locks/leadership.ts";
import type { WatchOptions } from "../../../src/client/options.ts";
import { Watches } from "../../../src/client/watches/watches.ts";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

function oneNode() {
  const made = virtualCluster(1);
  // The model of this cluster knows no leases.
  made.cluster.ledger.onChosen = () => undefined;
  return made;
}

const FENCED = { message: /not held any more/, failure: { code: "fenced" } };

const ENDS: Record<string, (client: Client, held: Leadership) => Promise<unknown>> = {
  "its key is deleted": (client, { key }) => client.delete(key),
  "its key is overwritten": (client, { key }) => client.put(key, "by hand"),
  "its key gets another lease": async (client, { key }) =>
    client.put(key, "", { leaseId: (await client.grantLease({ ttlMs: 60_000 })).leaseId }),
  "its lease is revoked": (client, { leaseId }) => client.revokeLease(leaseId),
};

for (const [name, end] of Object.entries(ENDS))
  t.test(`a leader and its successor learn that ${name}`, async (t) => {
    const { cluster, client, ended } = oneNode();
    const held = await ended(client.campaign("office", "a", { ttlMs: 60_000 }));
    await ended(client.operator.finishUpgrade());
    const next = client.lock("office", { timeoutMs: 3000 });
    await ended(held.proclaim("b"));
    await cluster.runFor(500);
    t.notOk(held.lost.aborted);
    await ended(end(client, held));
    t.ok((await ended(next)).isHeld);
    t.same([held.lost.aborted, held.isHeld], [true, false]);
    // The library does not recognize a copy, so this is the cluster's answer.
    await t.rejects(ended(client.put("state", "", { fence: { ...held.fence } })), FENCED);
  });

t.test("a closed client holds nothing, and reports each loss only when the lease runs out", async (t) => {
  const { cluster, client, ended } = oneNode();
  const [kept, released] = await ended(Promise.all([client.lock("a"), client.lock("b")]));
  await ended(released[Symbol.asyncDispose]());
  t.equal((await ended(client.lockHolder("b"))).holder, undefined);
  const { leaseId } = await ended(client.grantLease({ ttlMs: 15_000 }));
  const lease = await ended(client.holdLease(leaseId));
  const waiters: Promise<unknown>[] = [client.lock("a"), client.claimLock("a", leaseId, { waitMs: 50_000 })];
  await cluster.runFor(500);
  client.close();
  t.same([kept.isHeld, lease.isHeld, kept.heldForMs], [false, false, 0]);
  await ended(Promise.all(waiters.map((waiter) => t.rejects(waiter, /closed/))));
  await cluster.runFor(5000);
  t.same([kept.lost.aborted, lease.lost.aborted], [false, false]);
  await cluster.runFor(10_000);
  t.ok(lease.lost.aborted);
  t.match(kept.lost.reason, { message: /client was closed/ });
  t.notOk(released.lost.aborted);
  await t.resolves(ended(kept[Symbol.asyncDispose]()));
});

t.test("a holder learns that another lease has got its id", async (t) => {
  const { cluster, client, ended } = oneNode();
  const { leaseId } = await ended(client.grantLease({ ttlMs: 9000 }));
  const held = await ended(client.holdLease(leaseId));
  await ended(client.revokeLease(leaseId));
  await ended(client.grantLease({ leaseId, ttlMs: 5000 }));
  await cluster.runFor(3500);
  t.match(held.lost.reason, { message: /its id was reused/ });
});

t.test("a holder learns of that also if the other lease has the same TTL", async (t) => {
  const { cluster, client, ended } = oneNode();
  const lease = { leaseId: 42, ttlMs: 9000 };
  await ended(client.grantLease(lease));
  const first = await ended(client.holdLease(42));
  await ended(client.put("instance", "", { leaseId: 42 }));
  await ended(client.revokeLease(42));
  await ended(client.grantLease(lease));
  const second = await ended(client.holdLease(42));
  await cluster.runFor(3500);
  t.match(first.lost.reason, { message: /its id was reused/ });
  t.ok(second.isHeld);
});

t.test("of many tries one wins, and a try for a lock that is taken writes nothing", async (t) => {
  const { client, ended } = oneNode();
  await ended(client.lock("job/below"));
  const tries = await ended(Promise.all(Array.from({ length: 20 }, () => client.tryLock("job"))));
  const { leaseId } = await ended(client.grantLease({ ttlMs: 9000 }));
  const { waiters, revision } = await ended(client.lockHolder("job"));
  t.equal(await ended(client.claimLock("job", leaseId)), undefined);
  t.same([tries.filter(Boolean).length, waiters], [1, 0]);
  t.equal((await ended(client.get("job"))).revision, revision);
});

t.test("a holder that may not watch its key loses the lock, and lets its lease expire", async (t) => {
  const { client, ended } = oneNode();
  const refusal = new KvdError(failure("forbidden", "not_applied", "the rights have changed"));
  const refusing = t.capture(Watches.prototype, "begin", () => {
    throw refusal;
  });
  const held = await ended(client.lock("job", { ttlMs: 5000 }));
  t.equal(held.lost.reason, refusal);
  t.notOk(held.isHeld);
  refusing.restore();
  t.ok((await ended(client.lock("job", { timeoutMs: 20_000 }))).isHeld);
});

t.test("a claim and a reported holder have a fence, which ends with the lock", async (t) => {
  const { client, ended } = oneNode();
  const { leaseId } = await ended(client.grantLease({ ttlMs: 60_000 }));
  const holders = [
    await ended(client.claimLock("job", leaseId)),
    (await ended(client.lockHolder("job"))).holder,
  ];
  const writes = holders.map(
    (holder) => () => ended(client.put("state", "", holder && { fence: holder.fence })),
  );
  for (const write of writes) await t.resolves(write());
  await ended(client.revokeLease(leaseId));
  for (const write of writes) await t.rejects(write(), FENCED);
});

t.test("an outage as a watch begins ends neither a lock nor the wait for it", async (t) => {
  const { cluster, client, ended, node } = oneNode();
  const { begin } = Watches.prototype;
  const failing = t.capture(Watches.prototype, "begin", function (this: Watches, options: WatchOptions) {
    node(1).host.pause();
    cluster.scheduler.after(20_000, () => node(1).host.resume());
    return begin.call(this, options);
  });
  const held = await ended(client.lock("job", { ttlMs: 120_000 }));
  failing.restore();
  await cluster.runFor(25_000);
  t.ok(held.isHeld);
  const timingOut = t.capture(Watches.prototype, "begin", () => {
    throw new KvdError(failure("unavailable", "not_applied", "no node answers"));
  });
  const next = client.lock("job");
  await cluster.runFor(1000);
  timingOut.restore();
  await ended(client.delete(held.key));
  t.ok((await ended(next)).isHeld);
  t.ok(held.lost.aborted, "the key is watched again");
});

t.test("a fence fails once its holder has given up, although the lease outlives the outage", async (t) => {
  const { cluster, client, ended, node } = oneNode();
  const { fence, token } = await ended(client.lock("job", { ttlMs: 30_000 }));
  node(1).keepDown();
  await cluster.runFor(31_000);
  node(1).release();
  t.equal((await ended(client.lockHolder("job", { timeoutMs: 20_000 }))).holder?.token, token);
  await t.rejects(ended(client.put("state", "", { fence })), FENCED);
});

t.test("a restore leaves an overwritten lock lost, and restores the other keys", async (t) => {
  const { client, ended } = oneNode();
  const { key } = await ended(client.lock("job"));
  const { revision } = await ended(client.put("job/state", "old"));
  await ended(
    client.putAll([
      [key, "busy"],
      ["job/state", "new"],
    ]),
  );
  const actions: string[] = [];
  const restore = async () => {
    for await (const { action } of (await client.restore({ prefix: "job/", from: revision })).apply())
      actions.push(action);
  };
  await ended(restore());
  t.same(actions.sort(), ["leave", "put"]);
});
