import t from "tap";
import type { RangePage } from "../../src/client/replies.ts";
import { present } from "../../src/core/base/assert.ts";
import { failureOf } from "../framework/simulation/slow-cluster.ts";
import { virtualCluster } from "../framework/simulation/virtual-cluster.ts";

const STALE = { consistency: "stale" } as const;
/** Three changes of this size take two pages of history. */
const LARGE = new Uint8Array(400_000);

// The client takes turns at three replicas. One of them has only the first version of `k`.
const { cluster, client, ended, leader } = virtualCluster(3);
await cluster.runFor(10_000);
await ended(client.put("k", ""));
await cluster.runFor(1_000);
const early = new Date(leader().host.wallMs());
await cluster.runFor(100);
await ended(client.put("other", ""));
await cluster.runFor(1_000);
const lagging = present(
  cluster.members.find((member) => member !== leader()),
  "a node follows",
);
const others = cluster.members.filter((member) => member !== lagging);
for (const { name } of others) cluster.network.cut(name, lagging.name);
for (const value of ["", LARGE, LARGE, LARGE]) await ended(client.put("k", value));
await ended(client.putAll(["a", "b", "c", "d", "e"].map((key) => [`t/${key}`, "", { ttlMs: 600_000 }])));
for (let round = 0; round < 3; round++)
  await ended(Promise.all(Array.from({ length: 4 }, () => client.get("other", STALE))));

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** Runs `read` once with each replica as the first to be asked. */
async function fromEachReplica<Answer>(read: () => Promise<Answer>): Promise<Answer[]> {
  const answers: Answer[] = [];
  for (const { name } of cluster.members) {
    while ((await ended(client.get("other", STALE))).servedBy !== name);
    answers.push(await ended(read()));
  }
  return answers;
}

t.test("a stale history has no gap, although its pages come from several replicas", async (t) => {
  const histories = await fromEachReplica(() => all(client.history("k", STALE)));
  const versions = histories.map((changes) => changes.map((one) => one.kind === "put" && one.record.version));
  t.same(versions.map(String).sort(), ["1", "5,4,3,2,1", "5,4,3,2,1"]);
});

t.test("a stale list has the TTLs of its keys", async (t) => {
  const options = { ...STALE, prefix: "t/", limit: 1 };
  const lists = await fromEachReplica(async () => {
    const pages: RangePage[] = [];
    for await (const page of client.pages(options)) {
      pages.push(page);
      // Other requests change which replica is asked for the TTLs.
      for (const _ of pages) await client.get("other", STALE);
    }
    return pages;
  });
  const counts = lists.map((pages) => pages.filter(({ items }) => items[0]?.timeLeftMs).length);
  t.same(counts.sort(), [0, 5, 5]);
});

t.test("a sequential read skips a replica that lacks what the client has seen", async (t) => {
  const replies = await fromEachReplica(() => client.get("t/a", { consistency: "sequential" }));
  t.ok(replies.every(({ record }) => record !== undefined));
});

t.test("without a quorum, a stale history can end at a time, and a sequential read may fail", async (t) => {
  for (const member of others) member.kill();
  await cluster.runFor(3_000);
  t.equal((await ended(all(client.history("k", { ...STALE, at: early })))).length, 1);
  t.match(await failureOf(ended(client.get("k", { consistency: "sequential" }))), { retryable: true });
});
