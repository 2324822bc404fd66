import assert from "node:assert/strict";
import { KEY_BYTES_MAX } from "../../../src/core/base/limits.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { EtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type { Event } from "../../../src/system/etcd-protocol/messages.generated.ts";
import { Requests } from "../../framework/etcd/requests.ts";
import type { MigratingStore } from "./migrating-store.ts";

export const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const PAST_READS = 5;

/** Migrates a store to kvd and back, with random changes before each migration. Throws if a migration changes what a client can read. */
export async function randomTrip(store: MigratingStore, seed: number, changes: number): Promise<void> {
  const random = new SeededRandom(seed);
  const toEtcd = () => store.save(store.kvd.etcdUrls()).then(() => store.toEtcd());
  for (const migrate of [() => store.toKvd(seed % 2 === 0 ? "member" : "snapshot"), toEtcd]) {
    await addUser(store.client, random);
    const middle = await change(store.client, random, changes / 2);
    const revision = await change(store.client, random, changes / 2);
    const isCompacted = random.isLucky(0.5);
    if (isCompacted)
      await store.client.call("KV.Compact", { revision: middle, physical: random.isLucky(0.5) });
    const oldest = await oldestRevision(store.client, revision);
    // kvd lacks the changes of the revision at which etcd had compacted, so the next etcd must hide that one too.
    const from = oldest + Number(migrate === toEtcd && !isCompacted && oldest > 1);
    const before = await contentOf(store.client, from, revision);
    await migrate();
    assert.equal(await oldestRevision(store.client, revision), from);
    assert.deepEqual(await contentOf(store.client, from, revision), before);
  }
}

/** Returns the revision of the last change. */
async function change(client: GrpcClient, random: SeededRandom, count: number): Promise<number> {
  const requests = new Requests(random);
  const putAny = (lease = 0n) => {
    const key = random.bytes(random.pick([1, 2, 40, KEY_BYTES_MAX]));
    return client.call("KV.Put", {
      key,
      value: random.bytes(random.pick([0, 10, 300, 4000, 20_000])),
      lease,
    });
  };
  const draws: readonly (() => Promise<unknown>)[] = [
    putAny,
    async () => putAny((await client.call("Lease.LeaseGrant", { TTL: random.between(9000, 10_000) })).ID),
    () => client.call("KV.Put", requests.put()),
    () => client.call("KV.Txn", requests.txn()),
    () => client.call("KV.DeleteRange", requests.deleteRange()),
    () => client.call("Lease.LeaseGrant", requests.grant()),
    () => client.call("Lease.LeaseRevoke", { ID: requests.lease() }),
  ];
  for (let done = 0; done < count; done++) await random.pick(draws)().catch(refusal);
  // The deletes of ranges leave few keys.
  for (let done = 0; done < count / 2; done++) await random.pick(draws.slice(0, 2))();
  const last = { key: Buffer.from("last") };
  const put = await client.call("KV.Put", last);
  return (random.isLucky(0.5) ? put : await client.call("KV.DeleteRange", last)).header?.revision ?? 0;
}

async function addUser(client: GrpcClient, random: SeededRandom): Promise<void> {
  const [name, role] = [`zoe@${random.between(0, 1e9)}`, `équipe:${random.between(0, 1e9)}`];
  await client.call("Auth.RoleAdd", { name: role });
  for (const [first, rangeEnd] of [[], [0], [200]].entries()) {
    const permType = random.pick(["READ", "WRITE", "READWRITE"] as const);
    const perm = {
      permType,
      key: Uint8Array.of(first, ...random.bytes(3)),
      rangeEnd: Uint8Array.from(rangeEnd),
    };
    await client.call("Auth.RoleGrantPermission", { name: role, perm });
  }
  await client.call("Auth.UserAdd", { name, options: { noPassword: true } });
  await client.call("Auth.UserGrantRole", { user: name, role: random.pick([role, role, "root"]) });
}

async function accessOf(client: GrpcClient): Promise<object> {
  const access = new Map<string, unknown>();
  for (const name of (await client.call("Auth.UserList", {})).users)
    access.set(name, (await client.call("Auth.UserGet", { name })).roles);
  // The versions of etcd differ in what they show for root, which may do everything in all of them.
  for (const role of (await client.call("Auth.RoleList", {})).roles)
    access.set(role, role === "root" || (await client.call("Auth.RoleGet", { role })).perm);
  return access;
}

function refusal(error: unknown): undefined {
  if (!(error instanceof EtcdError) || error.code === "Unavailable" || error.code === "Internal") throw error;
}

async function contentOf(client: GrpcClient, oldest: number, last: number): Promise<object> {
  const { header, kvs } = await client.call("KV.Range", ALL_KEYS);
  const past = [];
  for (let revision = oldest; revision < last; revision += Math.ceil((last - oldest) / PAST_READS))
    past.push((await client.call("KV.Range", { ...ALL_KEYS, revision })).kvs);
  const leases = new Map<bigint, object>();
  for (const { ID } of (await client.call("Lease.LeaseLeases", {})).leases) {
    const { grantedTTL, TTL, keys } = await client.call("Lease.LeaseTimeToLive", { ID, keys: true });
    leases.set(ID, { grantedTTL, isFresh: TTL > grantedTTL / 2, keys: keys.toSorted(Buffer.compare) });
  }
  return {
    revision: header?.revision,
    kvs,
    past,
    leases,
    access: await accessOf(client),
    events: await eventsOf(client, oldest + 1, last),
  };
}

async function oldestRevision(client: GrpcClient, last: number): Promise<number> {
  let [low, high] = [1, last];
  while (low < high) {
    const revision = Math.floor((low + high) / 2);
    if (await client.call("KV.Range", { key: ALL_KEYS.key, revision }).catch(refusal)) high = revision;
    else low = revision + 1;
  }
  return low;
}

async function eventsOf(client: GrpcClient, startRevision: number, last: number): Promise<readonly Event[]> {
  const events: Event[] = [];
  const watch = client.stream("Watch.Watch", { timeoutMs: 60_000 });
  watch.send({ createRequest: { ...ALL_KEYS, startRevision, prevKv: true } });
  for await (const response of watch) {
    assert.ok(!response.canceled, `a watch can start at ${startRevision}`);
    events.push(...response.events);
    if (events.at(-1)?.kv?.modRevision === last) break;
  }
  return events;
}
