import t from "tap";
import { droppedSafeguards } from "../../../src/client/arguments/safeguards.ts";
import type { PutOptions } from "../../../src/client/options.ts";
import { withSharedCluster } from "../../framework/clusters/shared-cluster.ts";

const NONE = undefined as never;

t.test("the compiler keeps undefined safeguards out of kvd's own code", async (t) => {
  const all: PutOptions[] = [
    // @ts-expect-error
    { ifRevision: undefined },
    // @ts-expect-error
    { fence: undefined },
    // @ts-expect-error
    { leaseId: undefined },
  ];
  t.equal(all.flatMap(droppedSafeguards).length, 3);
});

t.test("a write that is protected in another way causes no warning", async (t) => {
  const safe = [
    { ifAbsent: true, ifRevision: NONE },
    { ifRevision: 0, ifValue: NONE },
    { ttlMs: 5000, leaseId: NONE },
    { prefix: "", end: NONE },
    { timeoutMs: NONE },
  ];
  t.same(safe.flatMap(droppedSafeguards), []);
});

t.test("every write warns once for each call site, and still succeeds", (t) =>
  withSharedCluster(async (_, client) => {
    const warnings = t.capture(process, "emitWarning");
    for (let round = 0; round < 2; round++) {
      await client.put("a", "1", { ifRevision: NONE });
      await client.put("a", "1", { ifRevision: NONE, ifAbsent: false });
      await client.putJson("a", 1, { leaseId: NONE });
      await client.updateJson("a", () => 2, { fence: NONE });
      await client.modify("a", { op: "incr" }, { ttlMs: 60_000, fence: NONE });
      await client.touch("a", 60_000, { fence: NONE });
      await client.putAll([["a", "1", { ttlMs: NONE }]]);
      await client.txn({ if: NONE, do: [{ txn: { do: [{ put: "a", value: "1", leaseId: NONE }] } }] });
      await client.delete("a", { ifValue: NONE });
      await client.deleteRange({ prefix: "a", expectedCount: NONE });
      await client.deleteRange({ start: "y", end: NONE });
      await client.txn({ do: [{ deleteRange: { start: NONE, end: "b" } }] });
      const { revision } = await client.put("a", "1");
      await client.restore({ prefix: "a", from: revision, keepNew: NONE, seen: NONE });
      const leadership = await client.campaign("office", "me");
      await leadership.proclaim("still me");
      await leadership.resign();
    }
    t.same(
      warnings
        .args()
        .map(([text]) =>
          `${text}`.replace(/^kvd: (\w+).*safeguards\.test.*?: (\w+) is undefined.*/, "$1 $2"),
        ),
      [
        "put ifRevision",
        "put ifRevision",
        "putJson leaseId",
        "updateJson fence",
        "modify fence",
        "touch fence",
        "putAll ttlMs",
        "txn if",
        "txn leaseId",
        "delete ifValue",
        "deleteRange expectedCount",
        "deleteRange end",
        "txn start",
        "restore seen",
        "restore keepNew",
      ],
    );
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

t.test("with --throw-deprecation, an unguarded write is never sent", (t) =>
  withSharedCluster(async (_, client) => {
    await client.put("a", "1");
    t.capture(process, "emitWarning");
    t.intercept(process, "throwDeprecation", { value: true });
    const options = { fence: NONE };
    for (let round = 0; round < 2; round++) {
      const writes: Promise<unknown>[] = [
        client.put("a", "2", options),
        client.putAll([["a", "2"]], options),
        client.delete("a", options),
        client.modify("a", { op: "incr" }, options),
      ];
      await Promise.all(writes.map((write) => t.rejects(write, { code: "KVD_UNDEFINED_OPTION" })));
    }
    t.match(await client.put("a", "3"), { version: 2 });
  }),
);

t.test("a callback that is never called causes a warning", (t) =>
  withSharedCluster(async (_, client) => {
    const emitted = t.capture(process, "emitWarning");
    const call = (target: object, method: string, ...args: unknown[]): object =>
      Reflect.apply(Reflect.get(target, method), target, [...args, () => t.fail("it was called")]) as object;
    await client.updateJson("a", () => 1);
    await (await client.lock("job", {})).release();
    t.same(emitted(), []);
    call(call(client, "watch", { key: "a" }), "close");
    await call(await call(client, "lock", "job", {}), "release");
    await call(client, "put", "a", "1", {});
    await call(client.operator, "members", {});
    t.match(
      emitted().map(({ args }) => args[0]),
      ["watch", "close", "lock", "release", "put", "members"].map(
        (method) => new RegExp(`^kvd: ${method}\\(\\) at .*safeguards.test.*never called`),
      ),
    );
  }),
);
