import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { KEY_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { deleteBytes } from "../../../../src/node/runtime/space/delete-size.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { failureOf } from "../../../framework/simulation/slow-cluster.ts";
import { smallDisks } from "../../../framework/simulation/small-disks.ts";
import { clearPrefix, put, setUp } from "../../../framework/storage/disk-machine.ts";

const MIB = 2 ** 20;
const RESERVE = 4 * MIB;
/** Deleting them all is estimated at 13 MB, and a quarter of that lasts. */
const KEYS = 1000;
const NAMES = Array.from({ length: KEYS }, (_, index) => `a/${1000 + index}`.padEnd(1000, "-"));

async function filled(size: number, ttlMs?: number) {
  const world = smallDisks(size, RESERVE);
  const { members, runFor, client, ended, leader } = world;
  const leaseId = (await ended(client.grantLease({ ttlMs: ttlMs ?? 3_600_000 }))).leaseId;
  for (let at = 0; at < KEYS; at += 250)
    await ended(
      client.txn({
        do: NAMES.slice(at, at + 250).map((key) => ({ put: key, value: "old", ...(ttlMs && { leaseId }) })),
      }),
    );
  // Free pages would count as free space.
  await ended(Promise.all(members.map(({ address }) => client.operator.shrink(address))));
  return {
    ...world,
    leaseId,
    keyCount: () => leader().groups[0]?.state.machine.keyCount,
    context: () => present(leader().groups[0], "a node has the root group").context,
    /** Keeps the leader's batches in flight for twice this time. */
    slowDown(byMs: number): void {
      for (const from of members) for (const to of members) world.network.slowDown(from.name, to.name, byMs);
    },
    alarms: () => leader().status()?.alarms.join("\n"),
    compact: () => ended(client.compact(leader().status()?.revision ?? 0)),
    fill(leftBytes: number, some = members): Promise<unknown> {
      for (const { storage } of some) storage.fill(leftBytes);
      return runFor(2000);
    },
  };
}

t.test("a delete that does not fit on some member is refused, and passes once it does", async (t) => {
  const { members, runFor, client, ended, leader, leaseId, keyCount, fill } = await filled(3, 3_600_000);
  const follower = members.filter((member) => member !== leader()).slice(0, 1);
  const deletes = {
    "an expected count": () => client.deleteRange({ prefix: "a/", expectedCount: KEYS }),
    "a limit": () => client.deleteRange({ prefix: "a/", limit: KEYS }),
    "a whole range": () => client.deleteRange({ prefix: "a/" }),
    "a range in a transaction": () => client.txn({ do: [{ deleteRange: { start: "a/", end: "a0" } }] }),
    "keys in a transaction": () => client.txn({ do: NAMES.map((key) => ({ delete: key })) }),
    "a lease": () => client.revokeLease(leaseId),
  };
  for (const tight of [follower, [leader()]]) {
    await fill(1.5 * RESERVE, tight);
    for (const [name, remove] of Object.entries(deletes)) {
      const refusal = { code: "no_space", outcome: "not_applied", message: `${tight[0]?.name} can spare` };
      t.match(await ended(failureOf(remove())), refusal, name);
    }
    t.equal(keyCount(), KEYS);
    await fill(2 ** 40);
  }
  await fill(RESERVE + 20 * MIB);
  const identity = { client: new Uint8Array(16).fill(7), sequence: 1, repeatableMs: 60_000 };
  const remove = () => ended(client.deleteRange({ prefix: "a/", limit: 600, identity }));
  const { revision } = await remove();
  await runFor(6000);
  await fill(RESERVE);
  t.match(await remove(), { count: 600, revision }, "a retry gets the first result");
});

t.test("one full follower does not stop small deletes, and an exhausted one stops none", async (t) => {
  const { members, client, ended, leader, keyCount, fill } = await filled(3);
  const follower = members.filter((member) => member !== leader()).slice(0, 1);
  await fill(0.33 * RESERVE, follower);
  for (const key of NAMES.slice(0, 40)) await ended(client.delete(key));
  await fill(0.1 * RESERVE, follower);
  await ended(client.deleteRange({ prefix: "a/", expectedCount: KEYS - 40 }));
  t.equal(keyCount(), 0);
});

t.test("deletes that each fit cannot use up the reserve together", async (t) => {
  const { members, runFor, client, ended, fill, compact } = await filled(3);
  await fill(0.45 * RESERVE);
  await ended(
    Promise.all(NAMES.slice(0, 400).map((key) => failureOf(client.delete(key, { timeoutMs: 3000 })))),
  );
  await runFor(6000);
  t.ok(members.every(({ groups }) => groups[0]?.disk.storesEntries));
  await compact();
  await runFor(2000);
  t.match(await ended(client.deleteRange({ prefix: "a/", limit: 10 })), { count: 10 });
});

t.test("a range delete takes shorter steps only if it does not fit in one", async (t) => {
  for (const [freeBytes, isWhole] of [
    [RESERVE + 8 * MIB, false],
    [RESERVE + 20 * MIB, true],
  ] as const) {
    const { runFor, client, ended, keyCount, fill } = await filled(1);
    await fill(freeBytes);
    const identity = { client: new Uint8Array(16).fill(7), sequence: 1, repeatableMs: 60_000 };
    const remove = () => ended(client.deleteRange({ prefix: "a/", identity, timeoutMs: 1000 }));
    const { revision } = await remove();
    await runFor(10_000);
    t.equal(keyCount(), 0);
    t.match(await remove(), { count: KEYS, revision }, "a retry gets the first result");
    t.equal((await ended(client.put("b", ""))).revision === revision + 1, isWhole);
  }
});

t.test("on a full disk, a range delete goes on with each compaction", async (t) => {
  for (const size of [1, 3]) {
    const { runFor, client, ended, leader, keyCount, alarms, fill, compact } = await filled(size);
    await fill(0.27 * RESERVE);
    await ended(client.deleteRange({ prefix: "a/10", timeoutMs: 1000 }));
    // The history of a simulated node ages within seconds, which would do what the compactions below are to do.
    await runFor(1000);
    const before = leader().status()?.chosen ?? 0;
    await runFor(2000);
    t.ok((leader().status()?.chosen ?? 0) - before < 5, "the log does not grow meanwhile");
    t.match(alarms(), /no room to finish a range delete/);
    for (let round = 0; round < 6 && keyCount() !== KEYS - 100; round++) {
      await compact();
      await runFor(500);
    }
    t.equal(keyCount(), KEYS - 100);
    t.notMatch(alarms(), /range delete/);
  }
});

t.test("a lease whose end does not fit keeps its keys until it does, and writes continue", async (t) => {
  const { runFor, client, ended, leader, leaseId, keyCount, alarms, fill } = await filled(3, 15_000);
  await ended(client.put("brief", "", { ttlMs: 5000 }));
  await fill(1.5 * RESERVE);
  await runFor(10_000);
  const before = leader().status()?.chosen ?? 0;
  await runFor(5000);
  t.ok((leader().status()?.chosen ?? 0) - before < 5, "the log does not grow meanwhile");
  await ended(client.put("b", ""));
  t.equal(keyCount(), KEYS + 1, "what was due before the lease has expired");
  t.match(alarms(), new RegExp(`no room to expire keys.* lease ${leaseId} `));
  await fill(RESERVE + 20 * MIB);
  t.equal(keyCount(), 1);
  t.notMatch(alarms(), /expire/);
});

t.test("a renewal overtakes the deletes that wait to be measured", async (t) => {
  const { runFor, client, ended, fill, slowDown } = await filled(3);
  await fill(RESERVE + 100 * MIB);
  const { leaseId } = await ended(client.grantLease({ ttlMs: 3000 }));
  await runFor(2700);
  slowDown(200);
  const deletes = [];
  for (const prefix of ["a/10", "a/11"]) {
    deletes.push(client.deleteRange({ prefix }));
    await runFor(20);
  }
  t.equal(await ended(failureOf(client.keepLeaseAlive(leaseId))), undefined);
  for (const remove of deletes) t.match(await ended(remove), { count: 100 });
});

t.test("a large delete waits for the members' reports instead of being refused", async (t) => {
  const { runFor, client, ended, context, keyCount } = await filled(3);
  const refusals = t.capture(context().replies, "refuse", context().replies.refuse);
  const reports = t.capture(context().memberSpace, "onReport");
  await runFor(3000);
  const removed = client.deleteRange({ prefix: "a/" });
  await runFor(200);
  t.equal(keyCount(), KEYS);
  reports.restore();
  t.match(await ended(removed), { count: KEYS });
  t.equal(refusals().length, 0);
});

t.test("batches in flight are charged once for the same expiries", async (t) => {
  const { runFor, client, ended, context, keyCount, fill, slowDown } = await filled(3, 15_000);
  await fill(RESERVE + 60 * MIB);
  const refusals = t.capture(context().replies, "refuse", context().replies.refuse);
  await runFor((context().state.machine.expiries.first?.atMs ?? 0) - context().time.timeMs - 20);
  slowDown(100);
  const calls: Promise<unknown>[] = [];
  for (let index = 0; index < 20; index++) {
    calls.push(client.put(`b/${index}`, ""));
    await runFor(5);
  }
  calls.push(client.delete("lock"), client.deleteRange({ prefix: "a/" }));
  await ended(Promise.all(calls));
  t.same([keyCount(), refusals().length], [20, 0]);
});

t.test("the estimate covers what deleting the longest keys takes on a real disk", async (t) => {
  const { storage, state, write } = await setUp(t, undefined, CLUSTER_LATEST);
  const key = (index: number) => text(`k${(index * 7919) % KEYS}`.padEnd(KEY_BYTES_MAX, "-"));
  const puts = Array.from({ length: KEYS }, (_, index) => ({ ...put(index, 1), key: key(index) }));
  for (let at = 0; at < KEYS; at += 250) await write(...puts.slice(at, at + 250));
  await write(clearPrefix("k", KEYS / 2));
  const fileBytes = () => state.bytes() + (state.space?.spareBytes ?? 0);
  const before = fileBytes();
  await write();
  t.same([...state.heads(text("k"), undefined)], []);
  t.ok(fileBytes() - before < deleteBytes(KEYS / 2, (KEYS / 2) * KEY_BYTES_MAX));
  await storage.close();
});
