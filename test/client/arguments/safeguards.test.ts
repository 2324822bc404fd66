import t from "tap";
import type { PutOptions } from "../../../src/client/options.ts";
import { text } from "../../../src/client/text.ts";
import { withSharedCluster } from "../../framework/clusters/shared-cluster.ts";

const NONE = undefined as never;
const refusal = (name: string) => ({
  name: "KvdError",
  failure: { code: "bad_request", outcome: "not_applied", message: new RegExp(`${name} is undefined`) },
});

t.test("the compiler and the client both refuse an undefined safeguard", (t) =>
  withSharedCluster(async (_, client) => {
    const all: PutOptions[] = [
      // @ts-expect-error
      { ifRevision: undefined },
      // @ts-expect-error
      { fence: undefined },
      // @ts-expect-error
      { leaseId: undefined },
    ];
    for (const options of all)
      await t.rejects(client.put("a", "1", options), refusal(`${Object.keys(options)}`));
  }),
);

t.test(
  "an undefined option is accepted if the write is protected in another way, or needs no protection",
  (t) =>
    withSharedCluster(async (_, client) => {
      await client.put("a", "1", { ifAbsent: true, ifRevision: NONE });
      await client.put("b", "1", { ifRevision: 0, ifValue: NONE });
      await client.put("c", "1", { ttlMs: 60_000, leaseId: NONE, timeoutMs: NONE, previous: NONE });
      await client.txn({ do: [{ range: { start: "a", end: NONE }, limit: NONE }] });
      await client.revokeLease((await client.grantLease({ ttlMs: 60_000, leaseId: NONE })).leaseId);
      t.match(await client.count({ prefix: NONE }), { count: 3 });
      t.match(await client.deleteRange({ prefix: "a", end: NONE }), { count: 1 });
      t.match(await client.deleteRange({ start: "b" }), { count: 2 });
    }),
);

t.test("every write refuses an undefined safeguard, and changes nothing", (t) =>
  withSharedCluster(async (_, client) => {
    const { revision } = await client.put("a", "1");
    const verifier = new Uint8Array(32);
    const writes: [string, Promise<unknown>][] = [
      ["ifRevision", client.put("a", "2", { ifRevision: NONE, ifAbsent: false })],
      ["leaseId", client.putJson("a", 2, { leaseId: NONE })],
      ["fence", client.updateJson("a", () => 2, { fence: NONE })],
      ["fence", client.modify("a", { op: "incr" }, { ttlMs: 60_000, fence: NONE })],
      ["ttlMs", client.modify("a", { op: "incr" }, { ttlMs: NONE })],
      ["argument", client.modify("a", { op: "incr", argument: NONE })],
      ["fence", client.touch("a", 60_000, { fence: NONE })],
      ["ttlMs", client.putAll([["a", "2", { ttlMs: NONE }]])],
      ["is", client.txn({ if: [{ key: "a", value: "1", is: NONE }], do: [{ delete: "a" }] })],
      ["if", client.txn({ if: NONE, do: [{ delete: "a" }] })],
      ["leaseId", client.txn({ do: [{ txn: { do: [{ put: "a", value: "2", leaseId: NONE }] } }] })],
      ["start", client.txn({ do: [{ deleteRange: { start: NONE, end: "b" } }] })],
      ["ifValue", client.delete("a", { ifValue: NONE })],
      ["expectedCount", client.deleteRange({ prefix: "a", expectedCount: NONE })],
      ["end", client.deleteRange({ start: "a", end: NONE })],
      ["keepNew", client.restore({ prefix: "a", from: revision, keepNew: NONE })],
      ["prefix", client.createPrincipal("p", { role: "read-write", prefix: NONE, verifier })],
    ];
    await Promise.all(writes.map(([name, write]) => t.rejects(write, refusal(name), name)));
    t.match(await client.get("a"), { revision, timeLeftMs: undefined });
  }),
);

t.test("a number that is passed as text is a type error", (t) =>
  withSharedCluster(async (_, client) => {
    const text = "60000" as never;
    await t.rejects(client.put("a", "1", { ttlMs: text }), /ttlMs is of type string/);
    await t.rejects(client.put("a", "1", { leaseId: text }), /leaseId is of type string/);
    await t.rejects(client.touch("a", text), /ttlMs is of type string/);
    await t.rejects(client.lock("a", { ttlMs: text }), /ttlMs is of type string/);
  }),
);

t.test("a callback that would never be called throws, and takes no lock", (t) =>
  withSharedCluster(async (_, client) => {
    const calls = [
      [client, "watch", { key: "a" }],
      [client, "lock", "job", {}],
      [client, "put", "a", "1", {}],
      [client, "updateJson", "a", () => 1, {}],
      [client.operator, "members", {}],
    ] as const;
    for (const [target, method, ...args] of calls)
      t.throws(
        () => Reflect.apply(Reflect.get(target, method), target, [...args, () => t.fail("it was called")]),
        { message: `${method}() takes no callback` },
      );
    t.match(await client.count(), { count: 0 });
    t.equal(await client.updateJson("a", () => 1), 1, "a callback that is called is accepted");
  }),
);

t.test("options after the last parameter throw, instead of being ignored", (t) =>
  withSharedCluster(async (_, client) => {
    const { revision } = await client.put("a", "1");
    const calls = [
      ["deleteRange", { prefix: "a" }, { expectedCount: 7 }],
      ["restore", { prefix: "a", from: revision - 1 }, { keepNew: true }],
      ["count", { prefix: "a" }, { revision }],
      ["put", "a", "2", { ttlMs: 60_000 }, { ifAbsent: true }],
    ] as const;
    for (const [method, ...args] of calls)
      t.throws(
        () => Reflect.apply(client[method], client, args),
        /takes all its options in one object/,
        method,
      );
    t.match(await client.get("a", {}), { revision });
  }),
);

t.test("the JSON helpers store a document exactly, or leave the key alone", (t) =>
  withSharedCluster(async (_, client) => {
    await client.put("order", '{"id":1234567890123456789,"views":1}');
    await client.updateJson<{ views: number }>("order", (order) => ({ ...order, views: 2 }));
    for (const lossy of [{ items: new Map() }, { balance: NaN }] as unknown[])
      await t.rejects(client.putJson("order", lossy), /cannot be written as JSON/);
    t.strictSame(await client.getJson("order"), { id: 1234567890123456789n, views: 2 });
    await client.put("price", "12345678901234567.89");
    await t.rejects(
      client.updateJson("price", (price) => price),
      /cannot be parsed exactly/,
    );
  }),
);

t.test("a future revision compacts nothing", (t) =>
  withSharedCluster(async (_, client) => {
    const { revision } = await client.put("a", "good");
    await client.put("a", "bad");
    await t.rejects(client.compact(Date.now()), /does not exist yet/);
    await t.rejects(client.operator.compact(revision + 2), /does not exist yet/);
    t.equal(await client.getText("a", { revision }), "good");
    t.match(await client.compact(revision + 1), { compacted: revision + 1 });
  }),
);

t.test("a number compares as a number, and text as bytes", (t) =>
  withSharedCluster(async (_, client) => {
    await client.putAll([
      ["used", "10"],
      ["word", "ten"],
    ]);
    const holds = async (key: string, is: "<" | ">" | "=", value: number | bigint | string) =>
      (await client.txn({ if: [{ key, is, value }] })).succeeded;
    t.same(
      [await holds("used", "<", 5), await holds("used", ">", 9n), await holds("used", "=", 10)],
      [false, true, true],
    );
    t.same(
      [await holds("used", "<", "5"), await holds("absent", "<", 5), await holds("word", "=", 1)],
      [true, false, false],
    );
    const guess = client.txn({ if: [{ range: {}, is: ">", value: 1 }], else: [{ delete: "used" }] });
    await t.rejects(guess, {
      name: "KvdError",
      failure: { code: "bad_value", message: /word.* is compared with a number/ },
    });
    await t.rejects(holds("used", "<", 1.5), /not a safe integer/);
    t.equal(await client.getText("used"), "10");
  }),
);

t.test("a lease lists all its keys, and its decimal id names no lease in hexadecimal", (t) =>
  withSharedCluster(async (_, client) => {
    const { leaseId } = await client.grantLease({ ttlMs: 600_000 });
    t.ok(Number.parseInt(`${leaseId}`, 16) > 100 * leaseId && leaseId > 1e12);
    const keys = Array.from({ length: 2_500 }, (_, at) => `held/${at}`).sort();
    await client.putAll(keys.map((key) => [key, "", { leaseId }]));
    t.same(
      (await client.lease(leaseId)).lease?.keys.map((key) => text(key)),
      keys,
    );
  }),
);
