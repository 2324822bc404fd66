import t, { type Test } from "tap";
import type { Lock } from "../../../src/client/locks/lock.ts";
import { text } from "../../../src/client/text.ts";
import { KeyedCluster } from "../../framework/simulation/keyed-cluster.ts";

function setUp(t: Test) {
  const cluster = new KeyedCluster({}, { isPlain: true });
  const client = cluster.admin;
  t.teardown(() => client.close());
  const ended = cluster.ended.bind(cluster);
  const grant = async () => (await ended(client.grantLease({ ttlMs: 600_000 }))).leaseId;
  const waiters = async () => (await ended(client.lockHolder("job"))).waiters;
  /** Starts a call, and lets it reach the queue. */
  const begun = async <Answer>(call: Promise<Answer>) => {
    call.catch(() => undefined);
    await cluster.runFor(100);
    return { call };
  };
  const outage = async (ms: number) => {
    for (const index of [0, 1, 2]) cluster.kill(index);
    await cluster.runFor(ms);
  };
  const recover = () => {
    for (const index of [0, 1, 2]) cluster.start(index);
  };
  return { cluster, client, ended, grant, waiters, begun, outage, recover };
}

t.test("the lock goes round in order of arrival, and the queue says who waits", async (t) => {
  const { cluster, client, ended, begun } = setUp(t);
  const got: Lock[] = [];
  await ended(client.lockHolder("job"));
  for (const value of "abcde") await begun(client.lock("job", { value }).then((lock) => got.push(lock)));
  for (const [index, left] of ["abcde", "bcde", "cde", "de", "e"].entries()) {
    const { holder, waiting } = await ended(client.lockHolder("job"));
    t.same([[holder!, ...waiting].map(({ value }) => text(value)).join(""), got.length], [left, index + 1]);
    t.equal(got[index]?.token, holder?.token);
    await ended(got[index]!.release());
    await cluster.runFor(100);
  }
  t.same((await ended(client.range())).items, []);
});

t.test("joining and handing over send as many bytes with 200 contenders as with 10", async (t) => {
  const { cluster, client, ended, begun } = setUp(t);
  const largest: number[] = [];
  for (const count of [10, 200]) {
    const name = `job${count}`;
    const first = await ended(client.lock(name, { ttlMs: 600_000 }));
    const { call: second } = await begun(client.lock(name, { ttlMs: 600_000 }));
    for (let at = 2; at < count; at++) client.lock(name, { ttlMs: 600_000 }).catch(() => undefined);
    await cluster.runFor(500);
    cluster.sent.length = 0;
    await begun(client.lock(name, { ttlMs: 600_000 }));
    await ended(first.release());
    await ended(second);
    largest.push(Math.max(...cluster.sent));
  }
  t.ok(largest[1]! < 1.2 * largest[0]!, `the largest messages have ${largest} bytes`);
});

t.test("when a waiter gives up, it leaves no key, and its successor waits for the holder", async (t) => {
  const { cluster, client, ended, waiters, begun } = setUp(t);
  const first = await ended(client.lock("job"));
  const giveUp = new AbortController();
  const second = await begun(client.lock("job", { signal: giveUp.signal }));
  const third = await begun(client.lock("job"));
  giveUp.abort();
  t.equal(await cluster.codeOf(second.call), "timeout");
  t.equal(await cluster.codeOf(client.lock("job", { timeoutMs: 500 })), "timeout");
  t.same([await waiters(), (await ended(client.leases())).leases.length], [1, 2]);
  await ended(first.release());
  t.ok((await ended(third.call)).isHeld);
});

t.test("other keys and other locks below the name are none of its business", async (t) => {
  const { client, ended, grant, waiters } = setUp(t);
  await ended(client.lock("job/inner"));
  await ended(client.put("job/0", ""));
  await ended(client.put("job/00000000000000ff", "", { leaseId: await grant() }));
  t.ok((await ended(client.tryLock("job")))?.isHeld);
  t.equal(await waiters(), 0);
});

t.test("a place that was lost with its lease is taken again at the end of the queue", async (t) => {
  const { cluster, client, ended, begun } = setUp(t);
  const first = await ended(client.lock("job"));
  const second = await begun(client.lock("job"));
  const [{ leaseId } = { leaseId: 0 }] = (await ended(client.lockHolder("job"))).waiting;
  await ended(client.revokeLease(leaseId));
  await cluster.runFor(6_000);
  await ended(first.release());
  t.ok((await ended(second.call)).leaseId > leaseId);
});

t.test("a waiter keeps its place through an outage that its lease survives", async (t) => {
  const { client, ended, begun, outage, recover } = setUp(t);
  const first = await ended(client.lock("job", { ttlMs: 120_000 }));
  const second = await begun(client.lock("job", { ttlMs: 120_000 }));
  const { waiting } = await ended(client.lockHolder("job"));
  await outage(25_000);
  recover();
  await ended(first.release());
  t.equal((await ended(second.call)).leaseId, waiting[0]?.leaseId);
});

t.test("waiters outlast their leases in an outage, unless they time out, abort or close", async (t) => {
  const { cluster, client, ended, begun, outage, recover } = setUp(t);
  const ttl = { ttlMs: 2_000 };
  const holder = await ended(client.lock("job", ttl));
  const [giveUp, closing] = [new AbortController(), cluster.client({})];
  const patient = await begun(client.lock("job", ttl));
  const others = [
    await begun(client.lock("job", { ...ttl, timeoutMs: 8_000 })),
    await begun(client.lock("job", { ...ttl, signal: giveUp.signal })),
    await begun(closing.lock("job", ttl)),
  ];
  await outage(10_000);
  t.not(await cluster.codeOf(client.lock("job")), "done", "a failed first contact is reported");
  giveUp.abort();
  closing.close();
  const codes = [];
  for (const { call } of others) codes.push(await cluster.codeOf(call));
  t.match(codes, ["timeout", "timeout", /^(?!done)/]);
  t.ok(holder.lost.aborted);
  recover();
  t.ok((await ended(patient.call)).isHeld);
});

t.test("an unconfirmed lock is lost in time, but no loss is reported after a release", async (t) => {
  const { client, ended, outage } = setUp(t);
  const other = await ended(client.lock("other", { ttlMs: 1_000 }));
  await ended(other.release());
  const lost = await ended(client.lock("job", { ttlMs: 1_000 }));
  await outage(980);
  t.same([lost.isHeld, lost.lost.aborted, other.lost.aborted], [false, true, false]);
});

t.test("a lock needs a name, and is not requested once the caller has given up", async (t) => {
  const { cluster, client, ended } = setUp(t);
  t.equal(await cluster.codeOf(client.lock("")), "bad_request");
  t.equal(await cluster.codeOf(client.lock("job", { signal: AbortSignal.abort() })), "timeout");
  t.same((await ended(client.leases())).leases, []);
});

t.test("a claim keeps its place when it is repeated, and leaves when its last wait ends", async (t) => {
  const { cluster, client, ended, grant, waiters, begun } = setUp(t);
  const [mine, rival] = [await grant(), await grant()];
  const held = await ended(client.claimLock("job", rival));
  t.equal((await ended(client.claimLock("job", rival)))?.token, held?.token);
  const giveUp = new AbortController();
  const first = await begun(client.claimLock("job", mine, { waitMs: 50_000, signal: giveUp.signal }));
  const retry = await begun(client.claimLock("job", mine, { waitMs: 1_000 }));
  giveUp.abort();
  t.equal(await cluster.codeOf(first.call), "timeout");
  t.equal(await waiters(), 1, "the retry stays");
  t.equal(await ended(retry.call), undefined);
  t.equal(await waiters(), 0);
});

t.test("a claim fails at once when its lease ends, also without a wait", async (t) => {
  const { cluster, client, ended, grant, begun } = setUp(t);
  const mine = await grant();
  await ended(client.lock("job"));
  const waiting = await begun(client.claimLock("job", mine, { waitMs: 600_000 }));
  await ended(client.revokeLease(mine));
  t.equal(await cluster.codeOf(waiting.call), "lease_not_found");
  t.equal(await cluster.codeOf(client.claimLock("job", mine)), "lease_not_found");
});

t.test("a restore does not bring back a released lock, whichever interface held it", async (t) => {
  const { client, ended, grant } = setUp(t);
  const leaseId = await grant();
  const keys = [
    `a/${leaseId.toString(16)}`,
    `b/${leaseId.toString(16)}.5`,
    `c/${leaseId.toString(16).padStart(16, "0")}`,
  ];
  const { revision } = await ended(
    client.putAll([...keys, "plain"].map((key) => [key, "", { leaseId }] as const)),
  );
  await ended(client.deleteRange({ prefix: "" }));
  const restore = async () => {
    for await (const _ of (await client.restore({ prefix: "", from: revision })).apply());
  };
  await ended(restore());
  t.same(
    (await ended(client.range())).items.map(({ key }) => text(key)),
    ["plain"],
  );
});
