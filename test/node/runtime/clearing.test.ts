import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { virtualCluster } from "./virtual-cluster.ts";

const KEYS = 300;
const PATIENT = { timeoutMs: 30_000 };
const keyAt = (index: number): string => `a/${String(index).padStart(3, "0")}`;

/** Three nodes that have begun to delete the prefix `a/`, two keys at a time. The caller has got no answer yet. */
async function deleting() {
  const world = virtualCluster(3);
  const { cluster, client, ended } = world;
  const entries = Array.from({ length: KEYS }, (_, index) => [keyAt(index), "old"] as const);
  const { revision } = await ended(client.putAll([...entries, ["b", "other"]], PATIENT));
  await cluster.runFor(2_000);
  const caller = new AbortController();
  const reply = client.deleteRange({ prefix: "a/", stepKeys: 2, signal: caller.signal, ...PATIENT });
  reply.catch(() => undefined);
  await cluster.runFor(1_000, () =>
    world.leader().groups.some(({ state }) => state.machine.clearings.length > 0),
  );
  return { ...world, revision, reply, caller };
}

async function keysOf(client: Client, options: { readonly revision?: number } = {}): Promise<string[]> {
  const { items } = await client.range({ prefix: "", ...options, ...PATIENT });
  return items.map(({ key }) => `${Buffer.from(key)}`);
}

t.test("no request sees a key of a delete under way, and keys that are written meanwhile stay", async (t) => {
  const { client, ended, leader, revision, reply } = await deleting();
  const reached = leader().status()?.revision ?? 0;
  t.ok(reached + 10 < revision + KEYS / 2, "more than ten steps are left");
  const [put, got, keys] = await ended(
    Promise.all([
      client.put(keyAt(290), "new", { ifRevision: 0, ...PATIENT }),
      client.get(keyAt(250), PATIENT),
      keysOf(client),
    ]),
  );
  t.match(put, { version: 1 });
  t.ok(put.revision < reached + 10, "the put did not wait for the delete");
  t.equal(got.record, undefined);
  t.same(keys, [keyAt(290), "b"]);
  const deleted = await ended(reply);
  t.match(deleted, { count: KEYS, before: revision });
  t.same(await ended(keysOf(client, { revision: deleted.revision })), [keyAt(290), "b"]);
});

t.test("the cluster finishes a delete although its caller and its leader have died", async (t) => {
  const { client, ended, leader, caller } = await deleting();
  caller.abort();
  leader().kill();
  await ended(client.put(keyAt(299), "new", PATIENT));
  t.same(await ended(keysOf(client)), [keyAt(299), "b"]);
});

t.test("a write over the range comes after the whole delete", async (t) => {
  const { client, ended } = await deleting();
  t.match(await ended(client.txn({ do: [{ deletePrefix: "a/" }] }, PATIENT)), { answers: [{ count: 0 }] });
});
