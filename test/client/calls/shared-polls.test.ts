import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import type { WatchOptions } from "../../../src/client/options.ts";
import type { WatchEvent } from "../../../src/client/replies.ts";
import { Account } from "../../../src/core/admission/account.ts";
import { GatewayMemory } from "../../../src/core/admission/gateway-memory.ts";
import { text } from "../../framework/fixtures/test-state.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

type Put = Extract<WatchEvent, { kind: "put" }>;

async function idleCluster() {
  const world = virtualCluster(1);
  const { client, cluster, ended, node } = world;
  const { revision } = await ended(client.put("other", "x"));
  const polls = () => node(1).status()?.counters.get("request_kind_watch") ?? 0;
  /** Starts watches, and lets them wait in their long polls. */
  async function watching(views: Client[], options: WatchOptions = {}) {
    const watches = views.map((view) =>
      view.watch({ ...(!options.start && { prefix: "a/" }), from: revision + 1, ...options }),
    );
    const firsts = watches.map(async (watch) => (await watch[Symbol.asyncIterator]().next()).value as Put);
    for (const first of firsts) first.catch(() => undefined);
    await cluster.runFor(200);
    return { watches, firsts };
  }
  return { ...world, polls, watching };
}

t.test("watches at one position share a poll, and each gets its own bytes", async (t) => {
  const { client, ended, polls, watching } = await idleCluster();
  const { firsts } = await watching(Array(20).fill(client));
  t.equal(polls(), 21, "a first request for each, and one long poll");
  await ended(client.put("a/1", "value"));
  const [first, ...others] = await ended(Promise.all(firsts));
  first!.key.fill(0);
  first!.record.value.fill(0);
  t.same(
    new Set(others.map(({ key, record }) => `${Buffer.from(key)}=${Buffer.from(record.value)}`)),
    new Set(["a/1=value"]),
  );
});

t.test("a poll outlives the watch that began it", async (t) => {
  const { client, cluster, ended, polls, watching } = await idleCluster();
  const { watches, firsts } = await watching([client, client, client]);
  watches[0]!.close();
  await cluster.runFor(200);
  t.equal(polls(), 4);
  await ended(client.put("a/1", "value"));
  t.match(await ended(Promise.all(firsts)), [undefined, { kind: "put" }, { kind: "put" }]);
});

t.test("a poll that all its watches have left is not joined again", async (t) => {
  const { client, polls, watching } = await idleCluster();
  for (const watch of (await watching([client, client])).watches) watch.close();
  const before = polls();
  await watching([client]);
  t.equal(polls(), before + 2);
});

t.test("a view gets no event that its own rights do not cover", async (t) => {
  const { client, ended, watching } = await idleCluster();
  const rights = (prefix: string) => ({ id: "app", role: "read-only" as const, prefix: text(prefix) });
  const narrowed = client.limitedTo(rights("b/"));
  const { firsts } = await watching([client, client.limitedTo(rights("a/")), narrowed]);
  await ended(client.put("a/1", "secret"));
  t.match(await ended(Promise.allSettled(firsts)), [
    { value: { kind: "put" } },
    { value: { kind: "put" } },
    { reason: { failure: { code: "forbidden" } } },
  ]);
});

t.test("keys with the same hash, and other options, get their own polls", async (t) => {
  const { client, ended, watching } = await idleCluster();
  const pending = [];
  for (const key of ["costarring", "liquid"])
    pending.push(...(await watching([client], { start: key, end: "zzz" })).firsts);
  await ended(client.put("dog", "1"));
  await ended(client.put("milk", "1"));
  t.same(
    (await ended(Promise.all(pending))).map(({ key }) => `${Buffer.from(key)}`),
    ["dog", "milk"],
  );

  const { revision } = await ended(client.put("a/1", "old"));
  const [plain] = (await watching([client], { from: revision + 1 })).firsts;
  const [withPrevious] = (await watching([client], { from: revision + 1, previous: true })).firsts;
  await ended(client.put("a/1", "new"));
  t.equal((await ended(plain!)).previous, undefined);
  t.equal(`${Buffer.from((await ended(withPrevious!)).previous!.value)}`, "old");
});

t.test("all watches learn of an outage at once", async (t) => {
  const { client, cluster, node, watching } = await idleCluster();
  const outagesMs: number[] = [];
  await watching(Array(5).fill(client), { onOutage: () => outagesMs.push(cluster.scheduler.nowMs) });
  node(1).kill();
  await cluster.runFor(60_000, () => outagesMs.length === 5);
  t.same(outagesMs, Array(5).fill(outagesMs[0]));
});

t.test("a watch that has joined late keeps its own timeout", async (t) => {
  const { client, cluster, node, watching } = await idleCluster();
  const outagesMs: number[] = [];
  const onOutage = () => outagesMs.push(cluster.scheduler.nowMs);
  await watching([client], { onOutage });
  await cluster.runFor(3000);
  await watching([client], { onOutage });
  node(1).kill();
  await cluster.runFor(60_000, () => outagesMs.length === 2);
  t.ok(outagesMs[1]! - outagesMs[0]! > 2500, `${outagesMs}`);
});

t.test("each account is charged for a shared page, and one without room asks by itself", async (t) => {
  const { client, ended, polls, watching } = await idleCluster();
  const memory = new GatewayMemory();
  const accounts = [1, 2, 3].map(() => new Account(memory, { sender: "", copies: 1 }));
  accounts[2]!.stayBehind();
  const { firsts } = await watching(accounts.map(({ answers }) => client.onBehalfOf({ memory: answers })));
  const before = polls();
  await ended(client.put("a/1", "x".repeat(100_000)));
  await ended(Promise.all(firsts));
  t.ok(accounts.slice(0, 2).every(({ heldBytes }) => heldBytes > 100_000));
  t.equal(polls(), before + 1);
});
