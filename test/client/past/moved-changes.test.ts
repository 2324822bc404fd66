import t from "tap";
import { intervalOf } from "../../../src/client/arguments/key-bytes.ts";
import { Caller } from "../../../src/client/calls/caller.ts";
import { Client } from "../../../src/client/client.ts";
import type { PastPoint } from "../../../src/client/options.ts";
import { movedChanges } from "../../../src/client/past/moved-changes.ts";
import { historyAt, layoutOf, positionOf } from "../../../src/client/past/revisions.ts";
import { text } from "../../../src/client/text.ts";
import { LAB_WINDOW } from "../../../src/lab/oracles/compaction.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { failureOf } from "../../framework/simulation/slow-cluster.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

const KEYS = Array.from({ length: 12 }, (_, tag) => `s/${tag}`);
const HOUR_MS = 3_600_000;

t.intercept(LAB_WINDOW, "ageMs", { value: HOUR_MS });

function setUp() {
  const { cluster, client, ended, node } = virtualCluster(3);
  for (const { host } of cluster.members) host.jumpWallClock(node(1).host.wallMs() - host.wallMs());
  const spread = (groups: number) =>
    ended(client.shards.spread("s/", groups).then(() => client.shards.settled()));
  const now = async (): Promise<Date> => {
    await cluster.runFor(50);
    const time = new Date(node(1).host.wallMs());
    await cluster.runFor(50);
    return time;
  };
  const state = async () =>
    Object.fromEntries(
      (await ended(client.range({ prefix: "s/" }))).items.map(({ key, record }) => [
        text(key),
        text(record.value),
      ]),
    );
  const restore = (from: PastPoint, options: Partial<Parameters<Client["restore"]>[0]> = {}) =>
    ended(
      client.restore({ prefix: "s/", from, ...options }).then(async (job) => {
        const left = (await Array.fromAsync(job.apply())).filter(({ action }) => action === "leave");
        return { job, left };
      }),
    );
  return { cluster, client, ended, spread, now, state, restore };
}

t.test("a diff and a key's history reach every state, through splits and merges", async (t) => {
  const { cluster, client, ended, spread, now, state } = setUp();
  const random = new SeededRandom(1);
  const points = [];
  const values = new Map(KEYS.map((key) => [key, [] as string[]]));
  for (const groups of [2, 3, 1, 2, 0]) {
    for (const key of [...KEYS, ...KEYS].filter(() => random.isLucky(0.4))) {
      const value = `${random.between(0, 3)}`;
      if (value !== "0") await ended(client.put(key, value));
      if (value !== "0" || (await ended(client.delete(key))).deleted) values.get(key)?.unshift(value);
    }
    points.push({
      at: await now(),
      revisions: await ended(client.revisions({ prefix: "s/" })),
      earlier: await state(),
    });
    await spread(groups);
    const host = cluster.newHost(`c${points.length + 1}`);
    host.start(() => undefined);
    const newcomer = new Client(
      { endpoints: cluster.members.map(({ address }) => address) },
      cluster.seams(host),
    );
    const present = await state();
    for (const { at, revisions, earlier } of points)
      for (const from of [at, revisions]) {
        const found = await ended(client.diff({ prefix: "s/", from }).then((diff) => Array.fromAsync(diff)));
        t.strictSame(
          found.map(({ key, before, after }) => [
            text(key),
            before && text(before.value),
            after && text(after.value),
          ]),
          KEYS.toSorted().flatMap((key) =>
            earlier[key] === present[key] ? [] : [[key, earlier[key], present[key]]],
          ),
        );
      }
    for (const [key, expected] of values) {
      const changes = await ended(
        Array.fromAsync(newcomer.history(key, { consistency: groups === 0 ? "sequential" : "linearizable" })),
      );
      t.strictSame(
        changes.map((change) => (change.kind === "put" ? text(change.record.value) : "0")),
        expected,
        key,
      );
    }
  }
});

t.test("a restore and its undo work after a move, with the TTLs", async (t) => {
  const { client, ended, spread, state, restore } = setUp();
  await spread(1);
  await ended(
    Promise.all(KEYS.map((key, at) => client.put(key, "old", at % 2 === 0 ? { ttlMs: HOUR_MS } : {}))),
  );
  const old = await state();
  const [group] = (await ended(client.shards.view())).map.groups;
  // The replaced records must not depend on their puts.
  await ended(
    client.shards.operator(group!.id).compact(Number(await ended(client.revisions({ prefix: "s/" })))),
  );
  const { before } = await ended(client.deleteRange({ prefix: "s/" }));
  await spread(2);
  await ended(client.put("s/new", "new"));
  const { job, left } = await restore(before);
  t.strictSame([await state(), left], [old, []]);
  const { items } = await ended(client.range({ prefix: "s/" }));
  for (const { key, timeLeftMs } of items)
    t.equal(timeLeftMs !== undefined, KEYS.indexOf(text(key)) % 2 === 0, text(key));
  await spread(3);
  await restore(job.seen, { only: job.written! });
  t.strictSame(await state(), { "s/new": "new" });
});

t.test("a key that is written again with its value after the move is restored too", async (t) => {
  const { client, ended, spread, now, state, restore } = setUp();
  await ended(client.put("s/1", "good"));
  const at = await now();
  await ended(client.put("s/1", "bad"));
  await spread(1);
  await ended(client.put("s/1", "bad"));
  t.strictSame([(await restore(at)).left, await state()], [[], { "s/1": "good" }]);
});

t.test("a point whose group is gone is refused", async (t) => {
  const { cluster, client, ended, spread, now, restore } = setUp();
  await spread(1);
  await ended(client.put("s/1", "good"));
  const at = await now();
  await ended(client.delete("s/1"));
  await spread(0);
  await cluster.runFor(60_000);
  await t.rejects(restore(at), { failure: { code: "compacted" }, message: /former group was removed/ });
});

t.test("more changed keys than fit into memory are read in several passes", async (t) => {
  const { client, ended, spread, now } = setUp();
  await ended(client.put("s/first", ""));
  const at = await now();
  await ended(Promise.all(KEYS.map((key) => client.put(key, key))));
  await spread(2);
  const asked = t.capture(Caller.prototype, "ask", Caller.prototype.ask);
  await ended(client.revisions({ prefix: "s/" }));
  const caller = asked()[0]?.receiver as Caller;
  const source = { caller, shards: client.shards };
  const read = async (bytesMax: number) => {
    const layout = await layoutOf(source, intervalOf({ prefix: "s/" }), {});
    const [tenures, later] = [
      await historyAt(source, layout, at, {}),
      await historyAt(source, layout, undefined, {}),
    ];
    const changes = movedChanges(caller, tenures.flat(), { to: positionOf(later.flat()), bytesMax }, {});
    return (await Array.fromAsync(changes)).map(({ key }) => text(key));
  };
  for (const bytesMax of [1, 2000, 1e6])
    t.strictSame(await ended(read(bytesMax)), KEYS.toSorted(), `${bytesMax} bytes`);
});

// Found by seed 9339220.
t.test("a history repeats no change if its key moves while it is read", async (t) => {
  const { client, ended, spread } = setUp();
  for (const value of ["a", "b"]) await ended(client.put("s/0", value));
  const history = client.history("s/0");
  const first = await ended(history.next());
  await spread(1);
  const changes = [first.value, ...(await ended(Array.fromAsync(history)))];
  t.same(
    changes.map((change) => change?.kind === "put" && text(change.record.value)),
    ["b", "a"],
  );
});

// Found by seed 9339206.
t.test("the history of a moved key does not depend on the nodes' clocks", async (t) => {
  const { cluster, client, ended, spread } = setUp();
  await ended(client.put("s/0", "a"));
  await spread(1);
  await ended(client.put("s/0", "b"));
  for (const { host } of cluster.members) host.jumpWallClock(-HOUR_MS);
  t.equal((await ended(Array.fromAsync(client.history("s/0")))).length, 2);
});

// Found by seed 9339211.
t.test("a watch from a revision is refused only if the root group lacked its keys then", async (t) => {
  const { cluster, client, ended, spread } = setUp();
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const stale = new Client({ endpoints: cluster.members.map(({ address }) => address) }, cluster.seams(host));
  await spread(1);
  const whileSharded = (await ended(stale.put("s/0", "a"))).revision;
  await spread(0);
  const afterMerge = (await ended(client.get("s/0"))).revision;
  await spread(1);
  await ended(client.put("s/0", "b"));
  const firstChange = async (from: number) => {
    for await (const event of stale.watch({ prefix: "s/", from }))
      if (event.kind === "put") return text(event.record.value);
    return undefined;
  };
  t.equal(await ended(firstChange(afterMerge + 1)), "b");
  t.equal((await failureOf(ended(firstChange(whileSharded + 1))))?.code, "cross_shard");
});
