import t from "tap";
import { bytesOf } from "../../../../src/client/arguments/key-bytes.ts";
import type { Client } from "../../../../src/client/client.ts";
import { sharedEtcdApi } from "../../../framework/etcd/shared-etcd-api.ts";
import { textOf } from "../../../framework/etcd/watcher.ts";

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
