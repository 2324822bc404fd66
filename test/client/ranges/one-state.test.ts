import t from "tap";
import type { RangeOptions } from "../../../src/client/options.ts";
import type { GetReply } from "../../../src/client/replies.ts";
import { text } from "../../../src/client/text.ts";
import type { RangeItem } from "../../../src/core/wire/reply-messages.ts";
import { failureOf } from "../../framework/simulation/slow-cluster.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

const { cluster, client, ended } = virtualCluster(3);
await cluster.runFor(10_000);

/** Lists one key per page, and runs `change` after the first. */
async function listed(options: RangeOptions, change: () => Promise<unknown>): Promise<RangeItem[]> {
  const pages = client.pages({ ...options, limit: 1 });
  const items: RangeItem[] = [];
  for (;;) {
    const { value } = await ended(pages.next());
    if (value === undefined) return items;
    if (items.push(...value.items) === 1) await change();
  }
}

const keysOf = (items: readonly RangeItem[]) => items.map(({ key }) => text(key));

t.test("later pages show the state of the first, with the keys' TTLs", async (t) => {
  await ended(
    client.putAll([
      ["p/a", ""],
      ["p/brief", "", { ttlMs: 1_000 }],
      ["p/deleted", ""],
      ["p/lasting", "", { ttlMs: 600_000 }],
    ]),
  );
  const items = await listed({ prefix: "p/" }, async () => {
    await ended(client.txn({ do: [{ delete: "p/deleted" }, { put: "p/z", value: "" }] }));
    await cluster.runFor(2_000);
  });
  t.same(keysOf(items), ["p/a", "p/brief", "p/deleted", "p/lasting"]);
  t.strictSame(
    items.map(({ timeLeftMs }) => timeLeftMs && timeLeftMs > 500_000),
    [undefined, 0, undefined, true],
  );
});

t.test("a listing fails once its revision is compacted", async (t) => {
  const compact = async () => {
    await ended(client.put("p/b", ""));
    await ended(client.compact((await ended(client.put("p/c", ""))).revision));
  };
  t.match(await failureOf(listed({ prefix: "p/" }, compact)), { code: "compacted" });
});

t.test("a listing fails in the same way if its keys are sharded meanwhile", async (t) => {
  for (const key of ["q/a", "q/b", "q/c"]) await ended(client.put(key, ""));
  const shard = async () => {
    await ended(client.shards.spread("q/", 1));
    await ended(client.shards.settled({ timeoutMs: 50_000 }));
  };
  t.match(await failureOf(listed({ prefix: "q/" }, shard)), { code: "compacted" });
  await ended(client.deleteRange({ prefix: "q/" }));
});

t.test("under a sharded prefix, each group shows one state", async (t) => {
  await ended(client.shards.spread("s/", 2));
  await ended(client.shards.settled({ timeoutMs: 50_000 }));
  for (const key of ["s/{a}/1", "s/{a}/2", "s/{b}/1", "s/{c}/1", "t"]) await ended(client.put(key, ""));
  const adding = (key: string) => () => ended(client.put(key, ""));
  t.same(keysOf(await listed({ prefix: "s/{a}/" }, adding("s/{a}/3"))), ["s/{a}/1", "s/{a}/2"]);
  const all = ["s/{a}/1", "s/{a}/2", "s/{a}/3", "s/{b}/1", "s/{c}/1", "t"];
  const renaming = () => ended(client.txn({ do: [{ delete: "s/{a}/1" }, { put: "s/{a}/4", value: "" }] }));
  t.same(keysOf(await listed({ start: "s/" }, renaming)), all);
  for (const key of ["s/7/a", "s/7/b", "s/7/c"]) await ended(client.put(key, "v", { ttlMs: 600_000 }));
  const deleting = () => ended(client.deleteRange({ prefix: "s/7/" }));
  const items = await listed({ prefix: "s/7/", keysOnly: true, consistency: "sequential" }, deleting);
  t.same(keysOf(items), ["s/7/a", "s/7/b", "s/7/c"]);
  t.ok(items[0]?.timeLeftMs && items.every(({ record }) => record.value.length === 0));
});

t.test("several keys are read in one state", async (t) => {
  const keys = ["m/a", "m/absent", "m/b"].map((key) => Buffer.from(key));
  const write = (value: number) =>
    client.txn({ do: ["m/a", "m/b"].map((put) => ({ put, value: `${value}`, ttlMs: 600_000 })) });
  await ended(write(0));
  let isRead = false;
  const writing = (async () => {
    for (let value = 1; !isRead; value++) await write(value);
  })();
  const lists: GetReply[][] = [];
  const read = async () => {
    while (lists.length < 20) lists.push(await client.getMany(keys, {}));
    isRead = true;
  };
  await ended(read());
  await ended(writing);
  const values = lists.map((list) => list.map(({ record }) => record && text(record.value)));
  t.same(
    values,
    values.map(([first]) => [first, undefined, first]),
  );
  t.not(values[0]?.[0], values.at(-1)?.[0]);
  t.ok(lists.every(([, , last]) => last?.timeLeftMs));
});
