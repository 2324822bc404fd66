import t, { type Test } from "tap";
import { bytesOf } from "../../../../src/client/arguments/key-bytes.ts";
import type { Client } from "../../../../src/client/client.ts";
import { Queue, unlock } from "../../../../src/gateway/etcd/services/queue.ts";
import { sharedEtcdApi } from "../../../framework/etcd/shared-etcd-api.ts";
import { textOf } from "../../../framework/etcd/watcher.ts";
import { SimulatedEtcdApi } from "./simulated-etcd-api.ts";

const name = bytesOf("job");
const keyOf = (lease: bigint): string => `job/${lease.toString(16)}`;

async function grant(client: Client, leaseId: number): Promise<bigint> {
  return BigInt((await client.grantLease({ ttlMs: 600_000, leaseId })).leaseId);
}

/** Runs `cause`, and waits until the key is put or deleted. */
async function changeOf<Result>(
  client: Client,
  key: string,
  cause: () => Result,
): Promise<{ result: Result }> {
  const watch = client.watch({ key });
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
  const wait = (options = {}) =>
    changeOf(client, keyOf(lease), () =>
      etcd.call("Lock.Lock", { name, lease }, options).catch((error) => error),
    );
  await wait({ signal: leaving.signal });
  await changeOf(client, keyOf(lease), () => leaving.abort());
  t.equal((await client.get(keyOf(lease))).record, undefined);
  const { result } = await wait();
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

/** A queue in virtual time, with the leases 1 and 2. */
async function simulatedQueue(t: Test) {
  const api = await SimulatedEtcdApi.with(t);
  for (const ID of [1n, 2n]) await api.ask("Lease.LeaseGrant", { ID, TTL: 600 });
  const { clock, timers } = api.cluster.seams();
  const queueOf = (call = api.call()) => new Queue(name, { port: api.gateway.port, clock, timers }, call);
  /** Starts a call that stalls after its read number `step`. `finish` resumes it, and waits for its end. */
  const abandoned = async (step: number, start: (call: ReturnType<typeof api.call>) => Promise<unknown>) => {
    const canceled = new AbortController();
    let [reads, resume] = [0, (): void => undefined];
    const resumed = new Promise<void>((resolve, reject) => {
      resume = step === 0 ? resolve : () => reject(new Error("canceled"));
    });
    api.afterRead = () => (reads++ === step ? resumed : undefined);
    const call = start({ ...api.call(), signal: canceled.signal }).catch(String);
    await api.cluster.runFor(100);
    canceled.abort();
    return () => {
      resume();
      return api.wait(call);
    };
  };
  return { api, queueOf, abandoned };
}

for (const step of [0, 1]) {
  t.test(`a call that is canceled at read ${step} does not release what another call acquired`, async (t) => {
    const { api, queueOf, abandoned } = await simulatedQueue(t);
    for (const order of ["before", "after"]) {
      const win = () => api.wait(queueOf().win(1n, bytesOf("me")));
      if (order === "after") await win();
      const finish = await abandoned(step, (call) => queueOf(call).win(1n, bytesOf("me")));
      if (order === "before") await win();
      await finish();
      t.same(await api.contents(), ["job/1=me"], order);
      await api.wait(unlock(bytesOf("job/1"), api.call()));
    }
  });

  t.test(`a waiter that is canceled at read ${step} leaves its retry in the queue`, async (t) => {
    const { api, queueOf, abandoned } = await simulatedQueue(t);
    const { key } = await api.wait(queueOf().win(2n));
    const finish = await abandoned(step, (call) => queueOf(call).win(1n));
    const retry = queueOf().win(1n);
    await api.cluster.runFor(100);
    await finish();
    await api.wait(unlock(key, api.call()));
    t.match(await api.wait(retry), { lease: 1n });
  });
}

t.test("a waiter leaves the queue if its retry is canceled too", async (t) => {
  const { api, queueOf, abandoned } = await simulatedQueue(t);
  await api.wait(queueOf().win(2n));
  const first = await abandoned(1, (call) => queueOf(call).win(1n));
  const second = await abandoned(1, (call) => queueOf(call).win(1n));
  await first();
  await second();
  t.same(await api.contents(), ["job/2="]);
});

t.test("a canceled unlock does not release a later acquisition", async (t) => {
  const { api, queueOf, abandoned } = await simulatedQueue(t);
  const { key } = await api.wait(queueOf().win(1n));
  const finish = await abandoned(0, (call) => unlock(key, call));
  await api.wait(unlock(key, api.call()));
  await api.wait(queueOf().win(1n));
  await finish();
  t.same(await api.contents(), ["job/1="]);
});

t.test("a call whose deadline passes while it joins the queue leaves no key", async (t) => {
  const { api, queueOf } = await simulatedQueue(t);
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
  const ended = queueOf(call).win(1n).catch(String);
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
  const { api, queueOf } = await simulatedQueue(t);
  const canceled = new AbortController();
  let reads = 0;
  api.afterRead = () => void (++reads === 2 && canceled.abort());
  await t.rejects(api.wait(queueOf({ ...api.call(), signal: canceled.signal }).win(1n)), /canceled/);
  t.same(await api.contents(), []);
});
