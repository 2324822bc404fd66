import t, { type Test } from "tap";
import { bytesOf } from "../../../../src/client/arguments/key-bytes.ts";
import type { Client } from "../../../../src/client/client.ts";
import { win } from "../../../../src/gateway/etcd/services/queue.ts";
import { sharedEtcdApi } from "../../../framework/etcd/shared-etcd-api.ts";
import { textOf } from "../../../framework/etcd/watcher.ts";
import { SimulatedEtcdApi } from "./simulated-etcd-api.ts";

const name = bytesOf("job");
const keyOf = (lease: bigint): string => `job/${lease.toString(16)}`;

async function grant(client: Client, leaseId: number): Promise<bigint> {
  return BigInt((await client.grantLease({ ttlMs: 600_000, leaseId })).leaseId);
}

/** Runs `cause`, and waits until a key with the prefix is put or deleted. */
async function changeOf<Result>(
  client: Client,
  prefix: string,
  cause: () => Result,
): Promise<{ result: Result }> {
  const watch = client.watch({ prefix });
  await watch.started;
  const result = cause();
  for await (const _ of watch) break;
  return { result };
}

t.test("a lock goes to the oldest key of its name, whoever wrote it", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const [first, second] = [await grant(client, 0xbb), await grant(client, 0xaa)];
  // Go's mutex writes such a key itself.
  await client.put("job/ff", "");
  const queue = (lease: bigint) =>
    changeOf(client, keyOf(lease), () => etcd.call("Lock.Lock", { name, lease }));
  const [{ result: firstLock }, { result: secondLock }] = [await queue(first), await queue(second)];
  const released = await client.delete("job/ff");
  const held = await firstLock;
  t.same([textOf(held.key), held.header?.revision], ["job/bb", released.revision]);
  t.same((await etcd.call("Lock.Lock", { name, lease: first })).key, held.key, "its holder gets it again");
  const { header } = await etcd.call("Lock.Unlock", { key: held.key });
  t.equal((await secondLock).header?.revision, header?.revision);
});

t.test("a waiter that leaves gives up its place, and one whose lease has ended gets no lock", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const lease = await grant(client, 0xcc);
  const { key } = await etcd.call("Lock.Lock", { name });
  t.match(await client.get(key), { record: { leaseId: Number.parseInt(textOf(key).slice(4), 16) } });
  const leaving = new AbortController();
  const wait = (options: object, prefix = keyOf(lease)) =>
    changeOf(client, prefix, () => etcd.call("Lock.Lock", { name, lease }, options).catch((error) => error));
  await wait({ signal: leaving.signal });
  await changeOf(client, keyOf(lease), () => leaving.abort());
  t.equal((await client.get(keyOf(lease))).record, undefined);
  const { result } = await wait({}, `${keyOf(lease)}.`);
  await client.revokeLease(Number(lease));
  await etcd.call("Lock.Unlock", { key });
  t.match(await result, { message: "mutex: session is expired" });
  for (const unknown of [lease, 2n ** 60n])
    await t.rejects(etcd.call("Lock.Lock", { name, lease: unknown }), { code: "NotFound" });
});

t.test("an observer sees each leader and each value that it proclaims", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const [first, second] = [await grant(client, 0xd2), await grant(client, 0xd1)];
  await t.rejects(etcd.call("Election.Leader", { name }), { message: "election: no leader" });
  const observing = etcd.stream("Election.Observe");
  observing.send({ name });
  observing.end();
  const responses = observing[Symbol.asyncIterator]();
  const observed = async (): Promise<string> => textOf((await responses.next()).value?.kv?.value);
  const campaign = (lease: bigint, value: string) =>
    etcd.call("Election.Campaign", { name, lease, value: bytesOf(value) });
  const { leader } = await campaign(first, "one");
  t.equal(await observed(), "one");
  const { result: successor } = await changeOf(client, keyOf(second), () => campaign(second, "next"));
  await etcd.call("Election.Proclaim", { leader, value: bytesOf("two") });
  t.equal(await observed(), "two");
  t.same((await campaign(first, "three")).leader, leader, "a second campaign only changes the value");
  t.equal(await observed(), "three");
  t.match((await etcd.call("Election.Leader", { name })).kv, {
    createRevision: leader?.rev,
    lease: first,
    version: 3,
  });
  await etcd.call("Election.Resign", { leader });
  t.equal(await observed(), "next");
  t.equal(textOf((await successor).leader?.key), keyOf(second));
  await t.rejects(etcd.call("Election.Proclaim", { leader }), { message: "election: not leader" });
  await t.rejects(etcd.call("Election.Resign", {}), { message: '"leader" field must be provided' });
});

t.test("each acquisition with one lease has its own key, so a late unlock ends no later one", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const lease = await grant(client, 0xe1);
  const keys: Uint8Array[] = [];
  for (const _ of [1, 2, 3]) {
    const { key } = await etcd.call("Lock.Lock", { name, lease });
    t.same((await etcd.call("Lock.Lock", { name, lease })).key, key, "a repeated call finds it");
    for (const late of keys) await etcd.call("Lock.Unlock", { key: late });
    t.equal(textOf((await client.lockHolder("job")).holder?.key), textOf(key));
    await etcd.call("Lock.Unlock", { key });
    keys.push(key);
  }
  t.equal(textOf(keys[0]), keyOf(lease));
});

t.test("the library and etcd's clients wait for each other", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  for (const ID of [0x694d_0000_0000_00a1n, -5n, 0xf1n]) {
    await etcd.call("Lease.LeaseGrant", { ID, TTL: 600 });
    // As Go's mutex does.
    await etcd.call("KV.Put", { key: bytesOf(keyOf(ID)), lease: ID });
    t.equal(await client.tryLock("job"), undefined);
    t.equal(textOf((await client.lockHolder("job")).holder?.key), keyOf(ID));
    await etcd.call("Lease.LeaseRevoke", { ID });
  }
  const lock = await client.lock("job");
  const lease = await grant(client, 0xf2);
  const { result } = await changeOf(client, keyOf(lease), () => etcd.call("Lock.Lock", { name, lease }));
  t.match(await client.lockHolder("job"), { holder: { token: lock.token }, waiting: [{ leaseId: 0xf2 }] });
  await lock.release();
  t.equal(textOf((await result).key), keyOf(lease));
});

/** A queue in virtual time, with the lease 1. */
async function simulatedQueue(t: Test) {
  const api = await SimulatedEtcdApi.with(t);
  await api.ask("Lease.LeaseGrant", { ID: 1n, TTL: 600 });
  const { clock, timers } = api.cluster.seams();
  const lock = (call: ReturnType<typeof api.call>) =>
    win({ name, lease: 1n }, { port: api.gateway.port, clock, timers }, call);
  return { api, lock };
}

t.test("a call whose deadline passes while it joins the queue leaves no key", async (t) => {
  const { api, lock } = await simulatedQueue(t);
  const canceled = new AbortController();
  const port = api.call().port.with({ timeoutMs: 100 });
  const call = {
    ...api.call(),
    port,
    options: { timeoutMs: 100, rights: undefined },
    signal: canceled.signal,
  };
  // After the first read, the node's answers stay in the stream.
  api.afterRead = () => void Object.assign(api.nodeStream, { flush() {} });
  const ended = lock(call).catch(String);
  await api.cluster.runFor(500);
  canceled.abort();
  api.afterRead = () => undefined;
  Reflect.deleteProperty(api.nodeStream, "flush");
  api.nodeStream.flush();
  t.match(await api.wait(ended), /canceled/);
  t.equal((await api.ask("KV.Range", { key: name })).header?.revision, 3, "the key was put and deleted");
  t.same(await api.contents(), []);
});

t.test("a call that is canceled as it finds the lock free does not keep it", async (t) => {
  const { api, lock } = await simulatedQueue(t);
  const canceled = new AbortController();
  let reads = 0;
  api.afterRead = () => void (++reads === 2 && canceled.abort());
  await t.rejects(api.wait(lock({ ...api.call(), signal: canceled.signal })), /canceled/);
  t.same(await api.contents(), []);
});

t.test(
  "the key of a repeated call that is canceled leaves, although its turn has come meanwhile",
  async (t) => {
    const { api, lock } = await simulatedQueue(t);
    const { admin } = api.cluster;
    await api.wait(admin.put("job/ff", ""));
    await api.wait(admin.put(keyOf(1n), "", { leaseId: 1 }));
    const canceled = new AbortController();
    const ended = lock({ ...api.call(), signal: canceled.signal }).catch(String);
    await api.cluster.runFor(500);
    Object.assign(api.nodeStream, { flush() {} });
    await api.wait(admin.delete("job/ff"));
    canceled.abort();
    Reflect.deleteProperty(api.nodeStream, "flush");
    api.nodeStream.flush();
    t.match(await api.wait(ended), /canceled/);
    t.equal((await api.wait(admin.get(keyOf(1n)))).record, undefined);
  },
);

t.test("a proclamation moves the leader's key to the lease that it names", async (t) => {
  const { etcd, client } = await sharedEtcdApi(t);
  const [old, fresh] = [await grant(client, 0xe1), await grant(client, 0xe2)];
  const { leader } = await etcd.call("Election.Campaign", { name, lease: old, value: bytesOf("a") });
  const proclaim = (lease: bigint) => etcd.call("Election.Proclaim", { leader: { ...leader!, lease } });
  const leaseOfLeader = async () => (await etcd.call("Election.Leader", { name })).kv?.lease;
  await t.rejects(proclaim(0xe3n), { message: /requested lease not found/ });
  await proclaim(fresh);
  await client.revokeLease(0xe1);
  t.equal(await leaseOfLeader(), fresh);
  await proclaim(0n);
  t.notOk([0n, fresh].includes((await leaseOfLeader()) ?? 0n), "without a lease, it gets a new one");
});
