import { inspect } from "node:util";
import t from "tap";
import { z } from "zod";
import type { KvdError } from "../../../src/core/base/errors.ts";
import { awaitMoves } from "../../../src/lab/shards/recovery.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

const schema = z.object({ workers: z.coerce.number().int(), db: z.object({ host: z.string() }).optional() });
const asItIs = (input: unknown) => input;

t.test(
  "an invalid change is reported, and leaves the last good value, however fast the changes come",
  async (t) => {
    const { client, ended, cluster } = virtualCluster(1);
    await ended(
      client.putAll([
        ["app/workers", "4"],
        ["app/db/host", "a"],
        ["apple", "x"],
      ]),
    );
    const errors: KvdError[] = [];
    const live = await ended(client.live({ prefix: "app/", schema, onError: (error) => errors.push(error) }));
    const typed: number = live.value.workers;
    t.strictSame([typed, live.value.db, live.revision], [4, { host: "a" }, 1]);
    const [good] = await ended(
      Promise.all([client.put("app/workers", "5"), client.put("app/workers", "five")]),
    );
    await cluster.runFor(100);
    t.strictSame([live.value.workers, live.revision, live.isCurrent], [5, good.revision, true]);
    t.match(errors, [
      {
        message: /^'app\/' is invalid at revision 3: the schema rejects workers; /,
        failure: { code: "bad_value" },
      },
    ]);
    t.equal(live.error, errors[0]);
    await t.rejects(
      ended(client.live({ prefix: "app/", schema })),
      /invalid at revision 3/,
      "as a first value",
    );
    await ended(client.put("app/workers", "6"));
    await cluster.runFor(100);
    t.strictSame([live.value.workers, live.error], [6, undefined]);
  },
);

t.test("a key is JSON, a prefix is nested text, and no name is special", async (t) => {
  const { client, ended } = virtualCluster(1);
  const read = async (options: object) => (await ended(client.live({ schema: asItIs, ...options }))).value;
  t.strictSame([await read({ key: "k" }), await read({ prefix: "p/" })], [undefined, {}]);
  await ended(
    client.putAll([
      ["k", "[1]"],
      ["p/__proto__/x", "1.10"],
      ["p/toString", "2"],
      ["q/a", "1"],
      ["q/a/b", "2"],
    ]),
  );
  t.strictSame([await read({ key: "k" }), await read({ key: "k", format: "text" })], [[1], "[1]"]);
  t.equal(JSON.stringify(await read({ prefix: "p/" })), '{"__proto__":{"x":"1.10"},"toString":"2"}');
  t.equal(
    JSON.stringify(await read({ prefix: "p/", format: "json" })),
    '{"__proto__":{"x":1.1},"toString":2}',
  );
  t.notOk("x" in {});
  await ended(client.put("b/der", Uint8Array.of(255)));
  t.strictSame(await read({ prefix: "b/" }), { der: Uint8Array.of(255) });
  await t.rejects(read({ prefix: "q/" }), /a is both a key and a folder/);
  await t.rejects(read({ prefix: "q" }), /end it with a separator/);
  await t.rejects(read({}), /either a key or a prefix/);
  await t.rejects(read({ key: "k", schema: {} }), /expected a Standard Schema/);
  const rejecting = { key: "k", schema: async () => Promise.reject(new Error("no")), showValues: true };
  await t.rejects(read(rejecting), /revision 2: no$/);
});

t.test("a loop gets each value whole, is not woken by an equal one, and ends on close", async (t) => {
  const { client, ended, cluster } = virtualCluster(1);
  const live = await ended(client.live({ prefix: "a/", schema: asItIs }));
  const seen: unknown[] = [];
  const loop = (async () => {
    for await (const value of live) seen.push(value);
  })();
  for (const value of ["1", "1", "2"]) {
    await ended(
      client.putAll([
        ["a/x", value],
        ["a/y", value],
      ]),
    );
    await cluster.runFor(6000);
  }
  live.close();
  await loop;
  t.strictSame(seen, [{}, { x: "1", y: "1" }, { x: "2", y: "2" }]);
  t.equal(live.isCurrent, false);
});

t.test("without a quorum, a live value says so, and starts only if that is allowed", async (t) => {
  const { client, ended, cluster, node } = virtualCluster(3);
  await ended(client.put("k", "1", { timeoutMs: 30_000 }));
  const errors: KvdError[] = [];
  const options = { key: "k", schema: z.number(), onError: (error: KvdError) => errors.push(error) };
  const running = await ended(client.live({ ...options, timeoutMs: 120_000 }));
  await cluster.runFor(1000);
  await ended(client.put("other", ""));
  for (const id of [1, 2]) node(id).host.pause();
  await cluster.runFor(11_000);
  t.equal(running.isCurrent, false, "whatever the timeout for the start is");
  await cluster.runFor(19_000);
  t.strictSame(
    [running.isCurrent, running.value, errors.map(({ failure }) => failure.retryable)],
    [false, 1, [true]],
  );
  t.match(await ended(client.live(options)).catch((error) => error), { failure: { retryable: true } });
  const stale = await ended(client.live({ ...options, allowStale: true }));
  await cluster.runFor(1000);
  t.strictSame([stale.isCurrent, stale.value], [false, 1]);
  for (const id of [1, 2]) node(id).host.resume();
  await ended(client.put("other", "", { timeoutMs: 30_000 }));
  await cluster.runFor(2000);
  t.equal(running.isCurrent, true, "the end of an outage does not wait for a change");
  await ended(client.put("k", "2", { timeoutMs: 30_000 }));
  await cluster.runFor(10_000);
  for (const live of [running, stale]) t.strictSame([live.isCurrent, live.value], [true, 2]);
});

t.test("one frozen node is no outage", async (t) => {
  const { client, ended, cluster, node } = virtualCluster(3);
  await ended(client.put("k", "1", { timeoutMs: 30_000 }));
  const errors: KvdError[] = [];
  await ended(client.live({ key: "k", schema: z.number(), onError: (error) => errors.push(error) }));
  // The freezes begin at different stages of a long poll.
  for (let round = 0; round < 15; round++) {
    await cluster.runFor(10_000 + 700 * round);
    node(1 + (round % 3)).host.pause();
    await cluster.runFor(13_000);
    node(1 + (round % 3)).host.resume();
  }
  t.strictSame(errors, []);
});

t.test("a change to one key does not read the others again", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.putAll(Array.from({ length: 50 }, (_, at) => [`a/${at}`, "old"] as const)));
  const live = await world.resolve(client.live({ prefix: "a/", schema: z.record(z.string(), z.string()) }));
  const lists = () => nodes.flatMap(({ received }) => received).filter(({ kind }) => kind === "range").length;
  t.equal(lists(), 1);
  await world.resolve(client.put("a/7", "new"));
  await world.run(100);
  t.strictSame([live.value["7"], lists()], ["new", 1]);
  client.close();
  await world.run(100);
  await t.rejects(live[Symbol.asyncIterator]().next(), /client was closed/);
});

t.test("a lock in the prefix is no part of the value", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a/job", "1"));
  await world.resolve(client.lock("a/job"));
  const live = await world.resolve(client.live({ prefix: "a/", format: "json", schema: asItIs }));
  await world.resolve(client.lock("a/other"));
  await world.run(100);
  t.strictSame([live.value, live.error], [{ job: 1 }, undefined]);
  client.close();
});

t.test("timers run while a backlog is validated", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  const order: string[] = [];
  const slow = (value: unknown) => {
    world.stall(20);
    order.push("state");
    world.after(0, () => order.push("timer"));
    return value;
  };
  await world.resolve(client.live({ key: "k", schema: slow }));
  await world.resolve(Promise.all(["1", "2", "3", "4"].map((value) => client.put("k", value))));
  await world.run(500);
  t.equal(order.join(), Array(5).fill("state,timer").join());
  client.close();
});

t.test("an error has no value, even in its cause, unless that is asked for", async (t) => {
  const { client, ended } = virtualCluster(1);
  await ended(client.put("a/keys", "[s3cret]"));
  for (const keys of [
    z.string().transform((text) => JSON.parse(text)),
    z.string().refine(() => false, { error: ({ input }) => `${input}` }),
  ])
    for (const showValues of [false, true]) {
      const error = await ended(client.live({ prefix: "a/", schema: z.object({ keys }), showValues })).catch(
        asItIs,
      );
      t.match(error, { failure: { code: "bad_value" } });
      t.equal(inspect(error, { depth: 9, showHidden: true }).includes("s3cret"), showValues);
    }
});

t.test("an async check of zod runs once, so that no promise of it is abandoned", async (t) => {
  const { client, ended } = virtualCluster(1);
  const failing = z.unknown().transform(() => Promise.reject(new Error("no")));
  // As in zod 4.0 to 4.6.
  const old = Object.create(failing, {
    "~standard": { value: { validate: () => t.fail("validate was called") } },
  });
  await t.rejects(ended(client.live({ key: "k", schema: old })), /the schema threw an error/);
});

t.test("a live value is not current while one of its groups is down", async (t) => {
  const { client, ended, cluster, node } = virtualCluster(5);
  await ended(client.shards.spread("a/t/", 1, { timeoutMs: 30_000 }));
  await awaitMoves(cluster);
  await ended(client.put("a/t/{1}", "1", { timeoutMs: 30_000 }));
  const errors: KvdError[] = [];
  const live = await ended(
    client.live({ prefix: "a/", schema: asItIs, onError: (error) => errors.push(error) }),
  );
  const victims = [1, 2, 3, 4, 5]
    .map(node)
    .filter(({ groups }) => [...groups].length > 1)
    .slice(-2);
  for (const { host } of victims) host.pause();
  await cluster.runFor(12_000);
  await ended(client.put("a/root", "2", { timeoutMs: 30_000 }));
  for (let sample = 0; sample < 20; sample++) {
    await cluster.runFor(500);
    t.equal(live.isCurrent, false);
  }
  t.strictSame([live.value, errors.length], [{ root: "2", t: { "{1}": "1" } }, 1]);
  for (const { host } of victims) host.resume();
  await cluster.runFor(20_000, () => live.isCurrent);
  t.equal(live.isCurrent, true);
});
