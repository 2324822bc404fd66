import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import type { Leadership } from "../../../src/client/locks/leadership.ts";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

function oneNode() {
  const made = virtualCluster(1);
  // The model of this cluster knows no leases.
  made.cluster.ledger.onChosen = () => undefined;
  return made;
}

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
    const next = client.lock("office", { timeoutMs: 3000 });
    await ended(held.proclaim("b"));
    await cluster.runFor(500);
    t.notOk(held.lost.aborted);
    await ended(end(client, held));
    t.ok((await ended(next)).isHeld);
    t.same([held.lost.aborted, held.isHeld], [true, false]);
  });

t.test("closing a client loses what it still holds, but not what was released", async (t) => {
  const { client, ended } = oneNode();
  const [kept, released] = await ended(Promise.all([client.lock("a"), client.lock("b")]));
  await ended(released[Symbol.asyncDispose]());
  t.equal((await ended(client.lockHolder("b"))).holder, undefined);
  client.close();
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
  t.match(held.lost.reason, { message: /another lease has its id/ });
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
  t.match(first.lost.reason, { message: /another lease has its id/ });
  t.ok(second.isHeld);
});

t.test("of many tries one wins, and the others never stand in the queue", async (t) => {
  const { client, ended } = oneNode();
  const { token } = await ended(client.lock("job/below"));
  const tries = await ended(Promise.all(Array.from({ length: 20 }, () => client.tryLock("job"))));
  const { leaseId } = await ended(client.grantLease({ ttlMs: 9000 }));
  t.equal(await ended(client.claimLock("job", leaseId)), undefined);
  t.equal(tries.filter(Boolean).length, 1);
  t.equal((await ended(client.get("job"))).revision, token + 1);
});

t.test("a holder that may not watch its key loses the lock, and lets its lease expire", async (t) => {
  const { client, ended } = oneNode();
  const refusal = new KvdError(failure("forbidden", "not_applied", "the rights have changed"));
  const refusing = t.capture(client, "watch", () => {
    throw refusal;
  });
  const held = await ended(client.lock("job", { ttlMs: 5000 }));
  t.equal(held.lost.reason, refusal);
  t.notOk(held.isHeld);
  refusing.restore();
  t.ok((await ended(client.lock("job", { timeoutMs: 20_000 }))).isHeld);
});

t.test("of many tries one wins also where a range cannot be compared", async (t) => {
  const { client, ended } = oneNode();
  t.capture(client, "txn", () =>
    Promise.reject(new KvdError(failure("too_large", "not_applied", "too many keys"))),
  );
  const tries = await ended(Promise.all([1, 2, 3].map(() => client.tryLock("job"))));
  t.equal(tries.filter(Boolean).length, 1);
  t.equal((await ended(client.range())).items.length, 1, "the others have left the queue");
});
