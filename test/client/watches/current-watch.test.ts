import t from "tap";
import { text } from "../../../src/client/text.ts";
import { awaitMoves } from "../../../src/lab/shards/recovery.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

for (const isSharded of [false, true])
  t.test(
    `a watch with now reports what differs after a compaction${isSharded ? ", with shards" : ""}`,
    async (t) => {
      const { cluster, client, ended, leader } = virtualCluster(1);
      if (isSharded) await ended(client.shards.spread("a/", 2)).then(() => awaitMoves(cluster));
      for (const key of ["changed", "gone", "same"]) await ended(client.put(`a/${key}`, "1"));
      const events = client.watch({ prefix: "a/", now: true })[Symbol.asyncIterator]();
      const next = async (count: number) => {
        const seen = [];
        while (seen.length < count) {
          const { value } = await ended(events.next());
          if (value && value.kind !== "progress")
            seen.push(`${text(value.key)}=${text(value)}${value.initial ? " initial" : ""}`);
        }
        return seen;
      };
      t.same(await next(3), ["a/changed=1 initial", "a/gone=1 initial", "a/same=1 initial"]);
      for (const value of ["2", "3"]) await ended(client.put("a/changed", value));
      await ended(client.delete("a/gone"));
      for (const { writes, state } of leader().groups) writes.order.compactTo(state.machine.revision);
      await ended(client.count({ prefix: "a/" }));
      await cluster.runFor(2000);
      t.same(await next(2), ["a/changed=3", "a/gone=undefined"]);
      await ended(client.put("a/new", "4"));
      t.same(await next(1), ["a/new=4"]);
      await client[Symbol.asyncDispose]();
      await t.rejects(ended(events.next()), /the client was closed/);
    },
  );

t.test("after its listing, a watch with now has a cursor for each change", async (t) => {
  const { client, ended } = virtualCluster(1);
  await ended(client.put("a/0", ""));
  const watch = client.watch({ prefix: "a/", now: true });
  const events = watch[Symbol.asyncIterator]();
  await ended(events.next());
  await ended(client.putAll(["a/1", "a/2", "a/3"].map((key) => [key, ""])));
  for (const next of ["a/2", "a/3"]) {
    await ended(events.next());
    const resumed = client.watch({ prefix: "a/", cursor: watch.cursor ?? "" });
    t.match((await ended(resumed[Symbol.asyncIterator]().next())).value, { key: Buffer.from(next) });
  }
});

t.test("an absent key yields only the readiness signal", async (t) => {
  const { client, ended } = virtualCluster(1);
  const events = client.watch({ key: "a", now: true, progress: true })[Symbol.asyncIterator]();
  t.strictSame((await ended(events.next())).value, { kind: "progress", revision: 0, ready: true });
  t.strictSame((await ended(events.next())).value, { kind: "progress", revision: 0 });
});

t.test(
  "a watch waits out an outage at its start, unless it would skip changes or is told not to",
  async (t) => {
    const { cluster, client, ended, node } = virtualCluster(1);
    const first = (watch: AsyncIterable<unknown>) => watch[Symbol.asyncIterator]().next();
    const now = { key: "a", now: true };
    const outage = { name: "KvdError", failure: { retryable: true } };
    await cluster.runFor(1000);
    node(1).host.pause();
    await t.rejects(ended(first(client.watch(now))), outage, "the client has never connected");
    node(1).host.resume();
    await ended(client.put("a", "1"));
    let outages = 0;
    const listing = client.watch({ ...now, timeoutMs: 1000, onOutage: () => outages++ });
    await ended(listing.started);
    node(1).host.pause();
    const waiting = [listing, client.watch(now), client.watch({ key: "a", from: 1 })].map(first);
    const onOutage = (error: Error): never => {
      throw error;
    };
    for (const options of [{ key: "a" }, { ...now, timeoutMs: 1000 }, { ...now, onOutage }])
      await t.rejects(ended(first(client.watch(options))), outage);
    await cluster.runFor(1000);
    node(1).host.resume();
    for (const event of waiting) t.match(await ended(event), { value: { kind: "put", endsRevision: true } });
    t.equal(outages, 1);
    client.close();
    await t.rejects(ended(first(client.watch(now))), /closed/);
  },
);
