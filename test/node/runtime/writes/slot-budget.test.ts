import t from "tap";
import { SLOT_BYTES_MAX, VALUE_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { resultBytes } from "../../../../src/core/kv/result-memory.ts";
import { override, restoreOverrides } from "../../../framework/override.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { failureOf } from "../../../framework/simulation/slow-cluster.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const LARGE = new Uint8Array(VALUE_BYTES_MAX - 1000);
const { client, ended } = virtualCluster(1);
await ended(client.put("large", LARGE));

/** Conditions keep these from running together, but the leader cannot know that. */
const appending = (key: string, count: number) => {
  const txn = { if: [{ key, exists: false }], do: [{ modify: key, op: "append", argument: "x" } as const] };
  return client.txn({ do: Array.from({ length: count }, () => ({ txn })) });
};

t.test("a request above the budget is refused, and one below it is not", async (t) => {
  t.match(await ended(failureOf(appending("large", 17))), {
    code: "too_large",
    outcome: "not_applied",
    message: /96 MiB of memory; split it/,
  });
  t.equal(await ended(failureOf(appending("large", 15))), undefined);
  const compares = Array(999).fill({ key: "large", value: "", is: "!=" });
  t.match(await ended(failureOf(client.txn({ if: compares }))), { code: "too_large" });
});

t.test("a thousand appends to small values fit, even behind large writes", async (t) => {
  const appends = Array.from(
    { length: 1000 },
    (_, at) => ({ modify: `small/${at}`, op: "append", argument: "x" }) as const,
  );
  const all = [client.put("other", LARGE), client.txn({ do: appends }), client.txn({ do: appends })];
  await ended(Promise.all(all));
  t.equal(await ended(client.getText("small/999")), "xx");
});

t.test("a retry gets its result, although the first attempt has made the request too large", async (t) => {
  const cluster = new KeyedCluster({}, { isPlain: true });
  const [client, ended] = [cluster.admin, cluster.ended.bind(cluster)];
  t.teardown(() => client.close());
  await ended(client.put("log", new Uint8Array(2 ** 20)));
  const append = { modify: "log", op: "append", argument: "x".repeat(100_000) } as const;
  const skipped = { txn: { if: [{ key: "log", exists: false }], do: [{ ...append, argument: "x" }] } };
  const options = { identity: { client: new Uint8Array(16), sequence: 1, repeatableMs: 60_000 } };
  const txn = { do: [append, ...Array(22).fill(skipped)] };
  await ended(client.txn(txn, options));
  t.match(await ended(client.txn(txn, options)), { repeated: true });
  t.match(await ended(failureOf(client.txn(txn))), { code: "too_large" });
});

t.test("a value that is still being written counts with its new size", async (t) => {
  const slow = virtualCluster(3);
  await slow.ended(slow.client.put("grows", ""));
  for (const { storage } of slow.cluster.members) storage.stall("log");
  const put = slow.client.put("grows", new Uint8Array(200_000));
  await slow.cluster.runFor(2_000, () => (slow.leader().groups[0]?.pendingBytes ?? 0) > 0);
  const compares = Array(999).fill({ key: "grows", value: "", is: "!=" });
  const refused = failureOf(slow.client.txn({ if: compares }));
  await slow.cluster.runFor(100);
  for (const { storage } of slow.cluster.members) storage.heal([0.1, 1]);
  t.match(await slow.ended(refused), { code: "too_large" });
  await slow.ended(put);
});

t.test("a burst of reading transactions is spread over slots", async (t) => {
  t.teardown(restoreOverrides);
  let bytesMax = 0;
  override(
    Machine.prototype,
    "applying",
    (applying) =>
      function* (...parameters) {
        const applied = yield* applying(...parameters);
        const bytes = applied.outcomes.map((one) => (one.kind === "result" ? resultBytes(one.result) : 0));
        bytesMax = Math.max(
          bytesMax,
          bytes.reduce((sum, one) => sum + one, 0),
        );
        return applied;
      },
  );
  await ended(Promise.all(Array.from({ length: 500 }, (_, at) => client.put(`burst/${at}`, ""))));
  const reads = Array.from({ length: 80 }, () => failureOf(client.txn({ do: [{ get: "large" }] })));
  t.same(new Set(await ended(Promise.all(reads))), new Set([undefined]));
  t.ok(bytesMax > LARGE.length && bytesMax <= SLOT_BYTES_MAX / 2, `${bytesMax} bytes in a slot`);
});
