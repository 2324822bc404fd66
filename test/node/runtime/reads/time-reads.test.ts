import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import type { WatchEvent } from "../../../../src/client/replies.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { slot } from "../../../../src/core/base/ids.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const HOUR_MS = 3_600_000;

/** A cluster in virtual time whose nodes have the same wall clock. */
async function timedCluster() {
  const parts = virtualCluster(3);
  const { cluster, client, ended, node } = parts;
  for (const { host } of cluster.members) host.jumpWallClock(node(1).host.wallMs() - host.wallMs());
  await ended(client.floor());
  await cluster.runFor(1000);
  /** Returns the time of the change, and lets a little time pass. */
  async function put(key: string, value: string): Promise<Date> {
    await ended(client.put(key, value));
    const { value: change } = await ended(client.history(key).next());
    await cluster.runFor(10);
    return present(change?.time, "a change has a time");
  }
  async function valueAt(key: string, at: Date, reader = client): Promise<string | undefined> {
    const { record } = await ended(reader.get(key, { at }));
    return record && keyText(record.value);
  }
  return { ...parts, put, valueAt };
}

const later = (time: Date, byMs: number): Date => new Date(time.getTime() + byMs);

t.test("every kind of read takes a time", async (t) => {
  const { client, ended, put, valueAt } = await timedCluster();
  const first = await put("a", "1");
  const second = await put("b", "2");
  await put("a", "3");
  t.same(
    [await valueAt("a", later(first, -1)), await valueAt("a", first), await valueAt("a", second)],
    [undefined, "1", "1"],
  );
  t.match(await ended(client.revisionAt(later(first, -1))), { revision: 0 });
  t.same(await ended(client.revisionAt(later(second, 1), { prefix: "a" })), { revision: 2, time: second });
  t.equal((await ended(client.range({ at: first }))).items.length, 1);
  t.equal((await ended(client.count({ at: second, consistency: "stale" }))).count, 2);
  t.equal((await ended(client.history("a", { at: second }).next())).value?.revision, 1);
  t.equal((await ended(client.changes({ at: first }))).next, 2);
  const events = client.watch({ at: first })[Symbol.asyncIterator]();
  t.match((await ended(events.next())).value, { revision: 2, time: second, author: { kind: "anonymous" } });
  await events.return();
  await t.rejects(client.get("a", { at: first, revision: 1 }), /at and revision are mutually exclusive/);
  await t.rejects(client.get("a", { at: new Date("soon") }), /at is an invalid Date/);
  await t.rejects(client.revisionAt("10m" as never), /expected a Date/);

  await ended(client.compact(2));
  t.equal(await valueAt("b", second), "2", "the last compacted revision can be read by its time");
  await t.rejects(valueAt("a", later(second, -1)), {
    failure: { code: "compacted", oldest: 3 },
    message: `the history starts at ${second.toISOString()}`,
  });
  await t.rejects(valueAt("a", later(second, HOUR_MS)), {
    failure: { code: "bad_request" },
    message: /in the future/,
  });
});

t.test("the answer for a time stays true under a new leader whose clock is behind", async (t) => {
  const { cluster, client, ended, leader, put, valueAt } = await timedCluster();
  await put("a", "1");
  await cluster.runFor(20_000);
  const old = leader();
  const follower = present(
    cluster.members.find((one) => one !== old),
    "there is a follower",
  );
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const reader = new Client({ endpoints: [follower.address], onlyEndpoints: true }, cluster.seams(host));
  const soon = new Date(old.host.wallMs() + 500);
  t.equal(
    await valueAt("a", soon, reader),
    "1",
    "an idle cluster's follower answers once that time has come",
  );
  for (const one of cluster.members) one.host.jumpWallClock(-30_000);
  await ended(client.operator.handOver(follower.name));
  t.ok((await put("a", "2")) > soon);
  t.equal(await valueAt("a", soon), "1");
});

t.test(
  "after a leader whose clock was far ahead, time stands still until a reset, and reads by it say so",
  async (t) => {
    const { client, ended, leader, put, valueAt } = await timedCluster();
    const [first, second] = [await put("a", "1"), await put("a", "2")];
    leader().host.jumpWallClock(HOUR_MS);
    const wrong = await put("a", "3");
    leader().host.jumpWallClock(-HOUR_MS);
    t.same(await put("a", "4"), wrong);
    t.equal(await valueAt("a", first), "1");
    await t.rejects(valueAt("a", later(second, 100)), /a clock is or was wrong.*specify a revision/);
    await ended(client.compact(3));
    await t.rejects(
      valueAt("a", second),
      /a clock is or was wrong/,
      "also when the right times are compacted",
    );

    t.equal(await ended(client.operator.resetTime()), 4);
    const right = await put("a", "5");
    t.ok(right > second && right < later(second, HOUR_MS / 2));
    t.same([await valueAt("a", later(right, -1)), await valueAt("a", right)], ["4", "5"]);
    await t.rejects(valueAt("a", second), {
      failure: { code: "compacted", oldest: 5 },
      message: /too far in the past/,
    });
  },
);

t.test("a sharded prefix is read by the clock, back to the last move", async (t) => {
  const { cluster, client, ended, put, valueAt } = await timedCluster();
  const keys = Array.from({ length: 8 }, (_, tag) => `p/{${tag}}`);
  const beforeMove = await put("p/{0}", "early");
  await ended(client.shards.spread("p/", 2));
  await awaitMoves(cluster);
  for (const key of keys) await put(key, "old");
  const at = await put("home", "old");
  for (const key of keys) await put(key, "new");
  const { items } = await ended(client.range({ at }));
  t.same(
    items.map(({ record }) => keyText(record.value)),
    Array(9).fill("old"),
  );
  t.equal((await ended(client.count({ prefix: "p/", at }))).count, 8);
  const { revision } = await ended(client.revisionAt(at, { key: "p/{3}" }));
  t.equal(keyText((await ended(client.get("p/{3}", { revision }))).record!.value), "old");
  await t.rejects(ended(client.revisionAt(at, { prefix: "p/" })), {
    failure: { code: "cross_shard" },
    message: /several tags/,
  });
  await t.rejects(valueAt("p/{0}", beforeMove), {
    failure: { code: "compacted" },
    message: /moved to another group/,
  });
  const events = client.watch({ prefix: "p/", at })[Symbol.asyncIterator]();
  const told: string[] = [];
  while (told.length < keys.length) {
    const event = (await ended(events.next())).value as Extract<WatchEvent, { kind: "put" }>;
    told.push(`${keyText(event.key)} ${keyText(event.record.value)}`);
  }
  await events.return();
  t.same(
    told.sort(),
    keys.map((key) => `${key} new`),
  );

  const last = await put("p/{0}", "last");
  for (const { host } of cluster.members) host.jumpWallClock(-30_000);
  await ended(client.shards.spread("p/", 0));
  await awaitMoves(cluster);
  t.ok((await put("p/{0}", "moved")) >= last, "a key's time does not fall when it moves");
});

const UNKNOWN = /cannot be determined because a clock is or was wrong/;

t.test("a clock that was behind leaves its own times unknown, and no others", async (t) => {
  const { cluster, client, ended, leader, put, valueAt } = await timedCluster();
  const jump = (byMs: number): void => {
    for (const { host } of cluster.members) host.jumpWallClock(byMs);
  };
  const [first, last] = [await put("a", "1"), await put("a", "2")];
  await cluster.runFor(5000);
  jump(-24 * HOUR_MS);
  await put("a", "3");
  await ended(client.deleteRange({ prefix: "a" }));
  await cluster.runFor(5000);
  jump(24 * HOUR_MS);
  const right = await put("a", "4");
  // Every node knows it, also after a restart.
  const old = leader();
  old.cutPower();
  old.start();
  t.same([await valueAt("a", first), await valueAt("a", right)], ["1", "4"]);
  await t.rejects(valueAt("a", later(last, 2000)), UNKNOWN);

  const { entries } = await ended(
    client.operator.audit({ since: later(last, 4000), until: later(last, 6000) }),
  );
  t.same(
    entries.map(({ detail }) => /resumes|1 key|stands still/.exec(detail)?.[0]),
    ["resumes", "1 key", "stands still"],
    "the audit trail finds the delete at its true time, and says why",
  );
  t.same((await ended(client.operator.audit({ until: first }))).entries, []);
});

t.test(
  "the times of a clock that was a little ahead stay unknown after the true time has caught up",
  async (t) => {
    const { cluster, leader, put, valueAt } = await timedCluster();
    const [first, second] = [await put("a", "1"), await put("a", "2")];
    leader().host.jumpWallClock(6000);
    await put("a", "3");
    leader().host.jumpWallClock(-6000);
    await cluster.runFor(2000);
    await t.rejects(valueAt("a", later(second, 1000)), UNKNOWN);
    await cluster.runFor(6000);
    await t.rejects(valueAt("a", later(second, 1000)), UNKNOWN);
    t.same([await valueAt("a", first), await valueAt("a", await put("a", "4"))], ["1", "4"]);
  },
);

t.test("the times of a clock that was ahead stay unknown when it jumps ahead again", async (t) => {
  const { cluster, leader, put, valueAt } = await timedCluster();
  const first = await put("a", "1");
  for (const aheadMs of [40_000, HOUR_MS]) {
    for (const byMs of [aheadMs, -aheadMs]) {
      leader().host.jumpWallClock(byMs);
      await put("a", `${byMs}`);
      await cluster.runFor(2000);
    }
  }
  t.equal(await valueAt("a", first), "1");
  await t.rejects(valueAt("a", later(first, 3000)), UNKNOWN);
});

t.test("the times that a clock skips are unknown, unless it returns before any write", async (t) => {
  const { cluster, leader, put, valueAt } = await timedCluster();
  const first = await put("a", "1");
  for (const byMs of [HOUR_MS, -HOUR_MS]) {
    leader().host.jumpWallClock(byMs);
    await cluster.runFor(3000);
  }
  t.ok((await put("a", "2")) < later(first, 60_000));
  t.equal(await valueAt("a", later(first, 1000)), "1");
  for (const { host } of cluster.members) host.jumpWallClock(HOUR_MS);
  await t.rejects(valueAt("a", later(first, HOUR_MS / 2)), UNKNOWN);
});

t.test("a group of shards knows which times its own leader's clock has made unknown", async (t) => {
  const { cluster, client, ended, put, valueAt } = await timedCluster();
  await ended(client.shards.spread("p/", 1));
  await awaitMoves(cluster);
  const [first, last] = [await put("p/{0}", "1"), await put("p/{0}", "2")];
  await cluster.runFor(5000);
  for (const { host } of cluster.members) host.jumpWallClock(-HOUR_MS);
  await put("p/{0}", "3");
  await cluster.runFor(2000);
  for (const { host } of cluster.members) host.jumpWallClock(HOUR_MS);
  const right = await put("p/{0}", "4");
  await cluster.runFor(2000);
  await t.rejects(valueAt("p/{0}", later(last, 1000)), UNKNOWN);
  t.same([await valueAt("p/{0}", first), await valueAt("p/{0}", right)], ["1", "4"]);
});

t.test(
  "while the time of changes stands still, the audit trail takes no later act for a retry",
  async (t) => {
    const { cluster, client, ended, leader, put } = await timedCluster();
    leader().host.jumpWallClock(HOUR_MS);
    await put("a", "1");
    leader().host.jumpWallClock(-HOUR_MS);
    for (let count = 0; count < 2; count++) {
      await cluster.runFor(count === 0 ? 2000 : 61_000);
      await ended(client.operator.snapshot(leader().address, { least: slot(1) }));
    }
    await cluster.runFor(2000);
    t.equal((await ended(client.operator.audit({ what: "snapshot" }))).entries.length, 2);
  },
);
