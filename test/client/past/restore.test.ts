import t, { type Test } from "tap";
import type { Client } from "../../../src/client/client.ts";
import type { RestoreOptions } from "../../../src/client/options.ts";
import type { RestoreStep } from "../../../src/client/replies.ts";
import type { KvdError } from "../../../src/core/base/errors.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { withSharedCluster } from "../../framework/clusters/shared-cluster.ts";
import { until } from "../../framework/until.ts";

const prefix = "app/";

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const list: Item[] = [];
  for await (const item of items) list.push(item);
  return list;
}

const linesOf = async (steps: AsyncIterable<RestoreStep>) =>
  (await all(steps)).map(
    (step) => `${"reason" in step ? step.reason : step.action} ${keyText(step.difference.key)}`,
  );

const contentOf = async (client: Client) =>
  (await all(client.scan({ prefix }))).map(({ key, record }) => `${keyText(key)}=${keyText(record.value)}`);

const restored = async (client: Client, options: RestoreOptions) =>
  linesOf((await client.restore({ prefix, ...options })).apply());

const failureOf = (work: Promise<unknown>) => work.catch((error: KvdError) => error.failure);

function test(title: string, body: (t: Test, client: Client) => Promise<void>): void {
  t.test(title, { timeout: 120_000 }, (t) => withSharedCluster((_, client) => body(t, client), 1));
}

/** Makes one difference of each kind, and returns the revision before them. */
async function disturb(client: Client): Promise<number> {
  const { revision } = await client.putAll(
    ["changed", "deleted", "same"].map((name) => [prefix + name, "old"]),
  );
  await client.compact(revision);
  await client.putAll([
    ["app/changed", "new"],
    ["app/created", "new"],
    ["app/same", "old"],
    ["other", "new"],
  ]);
  await client.delete("app/deleted");
  return revision;
}

test("a restore does what its plan says, and a restore from what it saw undoes it", async (t, client) => {
  const from = await disturb(client);
  const disturbed = await contentOf(client);
  const restore = await client.restore({ prefix, from });
  const steps = ["put app/changed", "delete app/created", "put app/deleted"];
  t.strictSame(await linesOf(restore.plan()), steps);
  t.strictSame(await contentOf(client), disturbed, "the plan changes nothing");
  t.strictSame(await linesOf(restore.apply()), steps);
  t.strictSame(await contentOf(client), ["app/changed=old", "app/deleted=old", "app/same=old"]);
  t.ok((await client.get("other")).record, "a key outside the prefix stays");
  t.strictSame(await restored(client, { from }), [], "a second restore finds nothing to do");
  await restored(client, { from: restore.seen });
  t.strictSame(await contentOf(client), disturbed);
});

test("a key that changes after the plan is left", async (t, client) => {
  const restore = await client.restore({ prefix, from: await disturb(client) });
  await client.putAll(["app/created", "app/deleted", "app/same"].map((key) => [key, "later"]));
  t.strictSame(await linesOf(restore.apply()), [
    "put app/changed",
    "changed app/created",
    "changed app/deleted",
  ]);
  t.strictSame(await contentOf(client), [
    "app/changed=old",
    "app/created=later",
    "app/deleted=later",
    "app/same=later",
  ]);
});

test("keepNew deletes nothing, and ifAbsent overwrites nothing either", async (t, client) => {
  const from = await disturb(client);
  t.strictSame(await restored(client, { from, ifAbsent: true }), [
    "kept app/changed",
    "kept app/created",
    "put app/deleted",
  ]);
  t.strictSame(await restored(client, { from, keepNew: true }), ["put app/changed", "kept app/created"]);
});

test("a restore revives no key whose time or lease has ended, and breaks no lock", async (t, client) => {
  const [living, ended, ending] = [1, 2, 3];
  for (const leaseId of [living, ended, ending]) {
    await client.grantLease({ leaseId, ttlMs: 600_000 });
    await client.put(`app/lease${leaseId}`, "old", { leaseId });
  }
  await client.put("app/deleted", "old");
  await client.put("app/timed", "old", { ttlMs: 600_000 });
  const { revision: from } = await client.put("app/expired", "old", { ttlMs: 100 });
  await until("the key has expired", async () => (await client.get("app/expired")).record === undefined);
  await client.revokeLease(ended);
  await client.deleteRange({ start: "app/deleted", end: "app/m" });
  await client.put("app/lock", "new", { leaseId: living });
  await client.put("app/timed", "new", { keepTtl: true });
  const restore = await client.restore({ prefix, from, ttlMs: 60_000 });
  t.ok((await linesOf(restore.plan())).includes("put app/lease3"));
  await client.revokeLease(ending);
  t.strictSame(await linesOf(restore.apply()), [
    "put app/deleted",
    "expired app/expired",
    "put app/lease1",
    "lease_ended app/lease2",
    "lease_ended app/lease3",
    "leased app/lock",
    "put app/timed",
  ]);
  t.equal((await client.get("app/lease1")).record?.leaseId, living);
  t.ok(
    ((await client.get("app/deleted")).timeLeftMs ?? Number.NaN) <= 60_000,
    "ttlMs is for a key that comes back",
  );
  t.ok(((await client.get("app/timed")).timeLeftMs ?? 0) > 60_000, "a key that exists keeps its own");
});

test("a restore does not take a released lock for a lease that lives on", async (t, client) => {
  const lock = "app/job/0000000000000007";
  await client.grantLease({ leaseId: 7, ttlMs: 600_000 });
  await client.put("app/host", "up", { leaseId: 7 });
  const { revision: from } = await client.put(lock, "", { leaseId: 7 });
  for (const key of [lock, "app/host"]) await client.delete(key);
  t.strictSame(await restored(client, { from }), ["put app/host", `lease_ended ${lock}`]);
  t.strictSame(await contentOf(client), ["app/host=up"]);
});

test("an interrupted restore of a delete in steps is finished by another", async (t, client) => {
  const keys = Array.from({ length: 10_050 }, (_, index) => prefix + index);
  for (const part of [keys.slice(0, 10_000), keys.slice(10_000)])
    await client.putAll(part.map((key) => [key, key]));
  const content = await contentOf(client);
  const { before: from } = await client.deleteRange({ prefix, timeoutMs: 60_000 });
  const how = { from, timeoutMs: 60_000 };
  for await (const _ of (await client.restore({ prefix, ...how })).apply()) break;
  const { count } = await client.count({ prefix });
  t.ok(count > 0 && count < keys.length, `${count} keys are back`);
  t.equal((await restored(client, how)).length, keys.length - count);
  t.equal((await contentOf(client)).join(), content.join());
});

test("a source of records takes the place of the past", async (t, client) => {
  const revision = await disturb(client);
  const records = await all(client.scan({ revision }));
  await client.compact((await client.put("zebra", "new")).revision);
  const sourceOf = (items: typeof records) =>
    async function* () {
      yield* items;
    };
  const disordered = await client.restore({ prefix, from: sourceOf(records.toReversed()) });
  t.match(await failureOf(all(disordered.plan())), { code: "bad_request", message: /must be ascending/ });
  const from = sourceOf(records.map((item) => ({ ...item, timeLeftMs: 600_000 })));
  t.strictSame(await restored(client, { from }), [
    "put app/changed",
    "delete app/created",
    "put app/deleted",
  ]);
  t.strictSame(await contentOf(client), ["app/changed=old", "app/deleted=old", "app/same=old"]);
  t.ok((await client.get("app/deleted")).timeLeftMs, "the key has the TTL of its record");
});

test("a restore needs named keys, and a revision that the history has", async (t, client) => {
  const from = await disturb(client);
  t.match(await failureOf(client.restore({ from })), { code: "bad_request", message: /no keys specified/ });
  t.match(await failureOf(client.restore({ prefix, from: from + 100 })), {
    code: "bad_request",
    message: /comes after/,
  });
  await client.compact(from + 1);
  t.match(await failureOf(restored(client, { from })), { code: "compacted", outcome: "not_applied" });
});

test("a source of records undoes a mistaken TTL, whether or not the value has changed", async (t, client) => {
  const DAY_MS = 86_400_000;
  for (const name of ["gone", "going", "same", "touched"]) await client.put(prefix + name, "old");
  for (const name of ["cut", "cut-gone", "kept", "lifted", "over"])
    await client.put(prefix + name, "old", { ttlMs: name === "over" ? DAY_MS : 3 * DAY_MS });
  const records = await all(client.scan({ prefix }));
  async function* from() {
    yield* records;
  }
  await client.put("app/going", "new", { ttlMs: 600_000 });
  await client.put("app/lifted", "old");
  for (const name of ["cut", "touched"]) await client.touch(prefix + name, 600_000);
  for (const name of ["cut-gone", "gone", "over"]) await client.touch(prefix + name, 100);
  await until("three keys have expired", async () => (await client.count({ prefix })).count === 6);
  const how = { from, savedAt: new Date(Date.now() - 2 * DAY_MS) };
  await restored(client, how);
  const days = (await all(client.scan({ prefix }))).map(
    ({ key, timeLeftMs }) => `${keyText(key).slice(4)} ${timeLeftMs ? Math.round(timeLeftMs / DAY_MS) : "-"}`,
  );
  t.strictSame(days, [
    "cut 3",
    "cut-gone 3",
    "going -",
    "gone -",
    "kept 3",
    "lifted 3",
    "same -",
    "touched -",
  ]);
  t.strictSame(await restored(client, how), ["expired app/over"], "a second restore writes nothing");
});

test("a restored key expires as it would have, however it got its TTL and lost it", async (t, client) => {
  for (const name of ["deleted", "replaced", "renewed"])
    await client.put(prefix + name, "old", { ttlMs: 600_000 });
  await client.put("app/over", "old", { ttlMs: 600_000 });
  const { revision: from } = await client.putAll(
    ["touched", "timed", "ended"].map((name) => [prefix + name, "old"]),
  );
  await client.compact(from);
  await client.touch("app/touched", 600_000);
  await client.put("app/replaced", "new");
  await client.put("app/renewed", "new", { ttlMs: 6_000_000 });
  await client.put("app/timed", "new", { ttlMs: 600_000 });
  await client.txn({ do: [{ delete: "app/deleted" }, { delete: "app/touched" }] });
  await client.touch("app/over", 100);
  await client.delete("app/over");
  await client.put("app/ended", "new", { ttlMs: 100 });
  await until("the key has expired", async () => (await client.get("app/ended")).record === undefined);
  const minutesLeft = async (options: { revision?: number }) =>
    (await all(client.scan({ prefix, ...options }))).map(
      ({ key, timeLeftMs = Infinity }) => `${keyText(key).slice(4)} ${Math.ceil(timeLeftMs / 600_000) * 10}`,
    );
  t.strictSame(
    await minutesLeft({ revision: from }),
    ["deleted 10", "ended Infinity", "over 0", "renewed 10", "replaced 10", "timed Infinity", "touched 10"],
    "a list of the past has the TTLs too",
  );
  t.ok((await restored(client, { from })).includes("expired app/over"));
  t.strictSame(await minutesLeft({}), [
    "deleted 10",
    "ended Infinity",
    "renewed 100",
    "replaced 10",
    "timed Infinity",
    "touched 10",
  ]);
});
