import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import type { Watch } from "../../../../src/client/watches/watch.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const KEYS = 100;
const PATIENT = { timeoutMs: 30_000 };
const keyAt = (index: number): string => `a/${String(index).padStart(3, "0")}`;

/** Nodes that have begun to delete the prefix `a/`, a few keys at a time. The caller has got no answer yet. */
async function deleting(stepKeys = 2, nodes = 3) {
  const world = virtualCluster(nodes);
  const { cluster, client, ended } = world;
  const entries = Array.from({ length: KEYS }, (_, index) => [keyAt(index), "old"] as const);
  const { revision } = await ended(client.putAll([...entries, ["b", "other"]], PATIENT));
  await cluster.runFor(2_000);
  const caller = new AbortController();
  const reply = client.deleteRange({ prefix: "a/", stepKeys, signal: caller.signal, ...PATIENT });
  reply.catch(() => undefined);
  // Every node has taken three steps, so a stale read meets the delete too.
  const hasBegun = () => cluster.members.every((member) => (member.status()?.revision ?? 0) > revision + 3);
  for (let waitedMs = 0; waitedMs < 1_000 && !hasBegun(); waitedMs++) await cluster.runFor(1);
  return { ...world, revision, reply, caller };
}

async function keysOf(
  client: Client,
  options: { readonly revision?: number; readonly at?: Date } = {},
): Promise<string[]> {
  const { items } = await client.range({ prefix: "", ...options, ...PATIENT });
  return items.map(({ key }) => `${Buffer.from(key)}`);
}

t.test("no request sees a key of a delete under way, and keys that are written meanwhile stay", async (t) => {
  const { client, ended, leader, revision, reply } = await deleting();
  const reached = leader().status()?.revision ?? 0;
  t.ok(reached + 10 < revision + KEYS / 2, "more than ten steps are left");
  const [put, got, keys] = await ended(
    Promise.all([
      client.put(keyAt(90), "new", { ifRevision: 0, ...PATIENT }),
      client.get(keyAt(80), PATIENT),
      keysOf(client),
    ]),
  );
  t.match(put, { version: 1 });
  t.ok(put.revision < reached + 10, "the put did not wait for the delete");
  t.equal(got.record, undefined);
  t.same(keys, [keyAt(90), "b"]);
  const deleted = await ended(reply);
  t.match(deleted, { count: KEYS, before: revision, revision: revision + 1 });
  t.same(await ended(keysOf(client, { revision: put.revision })), [keyAt(90), "b"]);
});

t.test("on a lone node too, a write comes between the steps", async (t) => {
  const { client, ended, leader, revision } = await deleting(1, 1);
  const reached = leader().status()?.revision ?? 0;
  t.ok(reached + 20 < revision + KEYS, "more than twenty steps are left");
  const put = await ended(client.put("b", "new", PATIENT));
  t.ok(put.revision < reached + 20, `the put came after ${put.revision - reached} steps`);
});

t.test("the cluster finishes a delete although its caller and its leader have died", async (t) => {
  const { client, ended, leader, caller } = await deleting();
  caller.abort();
  leader().kill();
  await ended(client.put(keyAt(99), "new", PATIENT));
  t.same(await ended(keysOf(client)), [keyAt(99), "b"]);
});

t.test("a write over the range comes after the whole delete", async (t) => {
  const { client, ended } = await deleting();
  t.match(await ended(client.txn({ do: [{ deletePrefix: "a/" }] }, PATIENT)), { answers: [{ count: 0 }] });
});

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** What the readers of the past say of the delete's own revision, and of one between its steps. */
async function pastOf(client: Client, filled: number) {
  const [first, between] = [filled + 1, filled + 3];
  const range = { prefix: "a/", ...PATIENT };
  const differences = async (from: number, to: number) =>
    (await all(await client.diff({ ...range, from, to }))).map(({ kind, revision }) => `${kind} ${revision}`);
  const [keys, { count }, { record }, history, taken, later] = await Promise.all([
    keysOf(client, { revision: first }),
    client.count({ ...range, revision: between }),
    client.get(keyAt(KEYS - 1), { revision: between, ...PATIENT }),
    all(client.history(keyAt(KEYS - 1), PATIENT)),
    differences(filled, between),
    differences(first, between),
  ]);
  return { keys, count, record, history: history.map(({ revision }) => revision), taken, later };
}

t.test(
  "the past has the whole delete at its first revision: meanwhile, afterwards, and after a restart",
  async (t) => {
    const { client, cluster, ended, revision } = await deleting();
    const right = {
      keys: ["b"],
      count: 0,
      record: undefined,
      history: [revision + 1, revision],
      taken: Array.from({ length: KEYS }, () => `deleted ${revision + 1}`),
      later: [],
    };
    t.strictSame(await ended(pastOf(client, revision)), right);
    t.strictSame(await ended(pastOf(client, revision)), right);
    await cluster.runFor(3_000);
    for (const member of cluster.members) member.kill();
    for (const member of cluster.members) member.start();
    t.strictSame(await ended(pastOf(client, revision)), right);
    const [first] = await ended(all(client.history(keyAt(0), PATIENT)));
    const [last] = await ended(all(client.history(keyAt(KEYS - 1), PATIENT)));
    t.same(last?.time, first?.time);
    t.same(await ended(keysOf(client, { at: present(first?.time, "a change has a time") })), ["b"]);
    t.equal((await ended(client.count({ prefix: "a/", revision, ...PATIENT }))).count, KEYS);
  },
);

t.test("a restore that begins during the delete brings all keys back", async (t) => {
  const { client, ended, revision } = await deleting();
  const restore = await ended(client.restore({ prefix: "a/", from: revision, ifAbsent: true, ...PATIENT }));
  await ended(all(restore.apply()));
  t.equal((await ended(client.count({ prefix: "a/", ...PATIENT }))).count, KEYS);
});

t.test(
  "a watch from now gets nothing of the delete, and an earlier one learns when each key went",
  async (t) => {
    const { client, ended, revision } = await deleting();
    const [earlier, fromNow] = [{ from: revision + 1 }, {}].map((from) =>
      client.watch({ prefix: "a/", ...from, ...PATIENT }),
    ) as [Watch, Watch];
    await ended(fromNow.started);
    await ended(client.put("a/new", "v", PATIENT));
    const until = async (watch: Watch): Promise<number[]> => {
      const instants: number[] = [];
      for await (const event of watch) {
        if (event.kind !== "delete") break;
        instants.push(event.effective?.revision ?? event.revision);
      }
      return instants;
    };
    t.same(await ended(until(fromNow)), []);
    t.same(await ended(until(earlier)), new Array(KEYS).fill(revision + 1));
  },
);

t.test("a read of other keys, or of the time before the delete, does not wait", async (t) => {
  const { client, ended, leader, revision } = await deleting();
  const reads = Promise.all([keysOf(client, { revision }), client.count({ prefix: "b", ...PATIENT })]);
  const unfinished = () => leader().groups[0]?.state.machine.clearings.length;
  t.same(await ended(reads.then(([before, other]) => [before.length, other.count, unfinished()])), [
    KEYS + 1,
    1,
    1,
  ]);
});

t.test("a read that runs out of time says that it has waited for the delete", async (t) => {
  const { client, ended } = await deleting(1);
  const failed = await ended(client.count({ prefix: "a/", timeoutMs: 40 }).catch((error: unknown) => error));
  t.match(failed, {
    failure: { code: "behind", message: /still removing the keys of a large range delete/ },
  });
});
