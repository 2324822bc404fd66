import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { Api, type Watched, type Write } from "../../../src/gateway/console/api.ts";
import { escaped, unescaped } from "../../../src/gateway/console/bytes-text.ts";
import { prefixesOf, rangesOf } from "../../../src/gateway/console/key-ranges.ts";
import type { Pages } from "../../../src/gateway/console/pages.ts";
import { problemOf } from "../../../src/gateway/console/problem.ts";
import { ConsoleService } from "../../../src/gateway/process/console/console-service.ts";
import { SystemTimers } from "../../../src/system/io/system-timers.ts";
import { withSharedCluster } from "../../framework/clusters/shared-cluster.ts";

const ROOT = unescaped("");
const CONFLICT = { code: "condition_failed", outcome: "not_applied" };

const withApi = (use: (api: Api, client: Client) => Promise<void>) =>
  withSharedCluster((cluster, client) => use(new Api(cluster.urls()[0]!, undefined), client));

async function all<Item>(pages: Pages<Item>): Promise<(readonly Item[])[]> {
  const found = [];
  for await (const page of pages) found.push(page);
  return found;
}

t.test("the tree skips the contents of a folder, and a search finds keys on any page", (t) =>
  withApi(async (api, client) => {
    const many = Array.from({ length: 1_100 }, (_, index) => `big/${index}`);
    const keys = ["a", "a/", "a/Zed", ...many, "big0", "zed", "\\xff/x"];
    await Promise.all(keys.map((key) => client.put(unescaped(key), "", { timeoutMs: 60_000 })));
    const level = async (prefix: string) =>
      (await all(api.children(unescaped(prefix)))).map((page) => page.map(({ key }) => escaped(key)));
    t.strictSame(await level(""), [
      ["a", "a/", "big/"],
      ["big0", "zed", "\\xff/"],
    ]);
    t.strictSame(await level("a/"), [["a/", "a/Zed"]]);
    t.strictSame((await level("big/")).flat(), many.toSorted());
    const found = async (root: string, text: string) =>
      (await all(api.search(unescaped(root), text))).flat().map(escaped);
    t.strictSame(await found("", "zed"), ["zed", "a/Zed"]);
    t.strictSame(await found("", "\\x7aed"), [], "typed text has no escapes");
    t.strictSame(await found("", "/x"), ["\\xff/x"]);
    t.strictSame(await found("a/", "zed"), ["a/Zed"]);
  }),
);

t.test("the tree and a search cover all readable ranges, and list each folder once", (t) =>
  withSharedCluster(async (cluster, client) => {
    const keys = ["a/x/1", "a/x/deep/1", "a/y/1", "a/z/1", "b/1", "c1", "c12"];
    await client.putAll(keys.map((key) => [key, ""] as const));
    const hex = (text: string) => unescaped(text).toHex();
    const readable = [
      { startHex: hex("a/x/"), endHex: hex("a/x0") },
      { startHex: hex("a/x/deep/"), endHex: hex("a/x/deep0") },
      { startHex: hex("a/z/"), endHex: hex("a/z0") },
      { startHex: hex("c1"), endHex: hex("c1\\x00") },
    ];
    const ranges = rangesOf(readable);
    t.strictSame(prefixesOf(ranges).map(escaped), ["a/x/", "a/z/"]);
    const api = new Api(cluster.urls()[0]!, undefined, ranges);
    const level = async (prefix: string) =>
      (await all(api.children(unescaped(prefix)))).flat().map(({ key }) => escaped(key));
    t.strictSame(await level(""), ["a/", "c1"]);
    t.strictSame(await level("a/"), ["a/x/", "a/z/"]);
    const found = (await all(api.search(ROOT, "1"))).flat().map(escaped);
    t.strictSame(found, ["a/x/1", "a/x/deep/1", "a/z/1", "c1"]);
    t.ok(await api.get(unescaped("c1")));
  }),
);

t.test("a read is repeated while the cluster has no leader, but a write is left to the viewer", async (t) => {
  const methods: unknown[] = [];
  const node = createServer(({ method }, response) => {
    const isServed = methods.push(method) === 3;
    const refusal = { code: "no_leader", detail: "no leader", outcome: "not_applied", retryable: true };
    response.writeHead(isServed ? 200 : 503, { Connection: "close" });
    response.end(JSON.stringify(isServed ? { items: [], next: null } : refusal));
  }).listen(0, "127.0.0.1");
  t.teardown(() => void node.close());
  await once(node, "listening");
  const api = new Api(`http://127.0.0.1:${(node.address() as AddressInfo).port}/`, undefined);
  t.strictSame(await all(api.children(ROOT)), [[]]);
  await t.rejects(
    api.write({ kind: "put", key: ROOT, seen: undefined, value: ROOT, ttl: "" }, "1"),
    /no leader/,
  );
  t.strictSame(methods, ["GET", "GET", "GET", "POST"]);
});

t.test("keys that are awkward in an address are written and read byte for byte", (t) =>
  withApi(async (api) => {
    for (const name of ["a/../b", "a/history", "a", "?#% +", "\\xff\\x00"]) {
      const key = unescaped(name);
      t.equal(await api.get(key), undefined, name);
      await api.write({ kind: "put", key, seen: undefined, value: key, ttl: "" }, crypto.randomUUID());
      t.strictSame((await api.get(key))?.value, key);
      t.strictSame(
        (await all(api.history(key))).flat().map(({ value }) => value),
        [key],
      );
    }
    await t.rejects(all(api.history(unescaped(".."))), /kvcli history/);
  }),
);

t.test("a write applies once, keeps the expiry, and fails if the preview is out of date", (t) =>
  withApi(async (api, client) => {
    const key = unescaped("f/a");
    await client.put(key, "1", { ttlMs: 3_600_000 });
    const seen = (await api.get(key))!;
    const put: Write = { kind: "put", key, seen, value: unescaped("2"), ttl: "" };
    for (const id of ["twice", "twice"]) await api.write(put, id);
    t.match(await api.get(key, seen), { version: 2, value: put.value, ttlMs: Number });
    const folder = await api.folder(unescaped("f/"));
    await client.put("f/b", "1");
    const outdated: Write[] = [
      put,
      { ...put, seen: undefined },
      { kind: "delete", key, seen },
      { kind: "delete-folder", key: unescaped("f/"), ...folder },
    ];
    for (const write of outdated)
      t.match(await api.write(write, crypto.randomUUID()).catch(problemOf), CONFLICT);
  }),
);

t.test("a repeated restore reports what its first attempt wrote, and nothing else", (t) =>
  withApi(async (api, client) => {
    const { revision } = await client.putAll(["r/a", "r/b", "r/c"].map((key) => [key, "old"] as const));
    await client.deleteRange({ prefix: "r/" });
    await client.putAll(["r/b", "r/d"].map((key) => [key, "new"] as const));
    const wish = { prefix: unescaped("r/"), from: `${revision}`, scope: "all" } as const;
    const { seen } = await api.plan(wish, new AbortController().signal);
    await client.put("r/c", "later");
    const first = await api.restore(wish, seen);
    t.match(first, { put: 2, overwrite: 1, delete: 1, leave: 1, written: String });
    t.strictSame(await api.restore(wish, seen), first);
  }),
);

t.test("a watch continues from its cursor, or says that it cannot", (t) =>
  withApi(async (api, client) => {
    const firstOf = async (cursor: string | undefined): Promise<Watched | undefined> => {
      const stop = new AbortController();
      try {
        for await (const watched of api.watch(ROOT, cursor, stop.signal))
          if (watched.cursor !== cursor) return watched;
        return undefined;
      } finally {
        stop.abort();
      }
    };
    await client.put("a", "old");
    const { cursor } = (await firstOf(undefined))!;
    const value = "é: \u2028\n\n".repeat(20_000);
    await client.put("a", value);
    const { changes } = (await firstOf(cursor))!;
    const texts = changes.flatMap((change) =>
      [change.previous, change.value].map((bytes) => new TextDecoder().decode(bytes)),
    );
    t.strictSame(texts, ["old", value]);
    await client.put("a", "");
    await client.compact((await client.put("a", "")).revision);
    // Any node may serve the watch. A linearizable read waits until that node has applied the compaction.
    for (const { host, port } of client.members) await client.principals({ endpoint: { host, port } });
    t.match(await firstOf(cursor).catch(problemOf), { code: "compacted", retryable: false });
  }),
);

t.test("a heartbeat does not move the cursor of a watch", async (t) => {
  const body = 'event: progress\nid: 7\ndata: {"revision":7}\n\n: heartbeat\n\n';
  t.intercept(globalThis, "fetch", { value: async () => new Response(body) });
  const watched = [];
  for await (const one of new Api("http://127.0.0.1", undefined).watch(
    ROOT,
    undefined,
    new AbortController().signal,
  ))
    watched.push(one);
  t.strictSame(watched, [{ changes: [], cursor: "7" }]);
});

t.test("a plain cluster reports all members without a token", (t) =>
  withApi(async (api) => {
    t.match(await api.session(), { node: "n1", writable: [{ startHex: "" }] });
    t.strictSame(
      (await api.cluster()).members.map(({ name }) => name),
      ["n1", "n2", "n3"],
    );
  }),
);

t.test("the stream begins with the last changes that are retained", (t) =>
  withApi(async (api, client) => {
    const { revision } = await client.put("a", "1");
    const stop = new AbortController();
    let last: Watched | undefined;
    for await (last of api.watchRecent(ROOT, stop.signal))
      if (last.changes.at(-1)?.revision === revision) break;
    stop.abort();
    t.match(last?.changes.at(-1), { revision, timeMs: Number, author: { kind: "anonymous" } });
  }),
);

t.test("a node shows the address of its member, not the one at which it reaches itself", (t) =>
  withSharedCluster(async (cluster, client) => {
    const address = cluster.addresses()[0]!;
    const known = () => [{ name: "n1", endpoint: "db1.example:7400" }];
    const node = {
      node: "n1",
      address,
      client,
      members: known,
      sample: () => client.status(address),
      key: undefined,
    };
    const service = new ConsoleService(node, new SystemTimers());
    const { members } = await service.cluster(undefined).finally(() => service.close());
    t.strictSame(
      members.map(({ endpoint }) => endpoint),
      ["db1.example:7400", ...cluster.endpoints().slice(1)],
    );
  }),
);

t.test("a folder's past lists each key once, in order, across the pages of both of its lists", (t) =>
  withApi(async (api, client) => {
    const name = (index: number) => `p/${`${index}`.padStart(3, "0")}`;
    const { revision } = await client.putAll(
      Array.from({ length: 250 }, (_, index) => [name(index), "old"] as const),
    );
    await client.deleteRange({ start: name(30), end: name(160) });
    await client.putAll([name(200), name(250)].map((key) => [key, "new"] as const));
    const kindOf = (index: number) =>
      ({ 200: "changed", 250: "created" })[index] ?? (index >= 30 && index < 160 ? "deleted" : "unchanged");
    const expected = Array.from({ length: 251 }, (_, index) => `${name(index)} ${kindOf(index)}`);
    const listed = async (withUnchanged: boolean) =>
      (await all(api.past(unescaped("p/"), `${revision}`, withUnchanged)))
        .flat()
        .map(({ key, kind }) => `${escaped(key)} ${kind}`);
    t.strictSame(await listed(true), expected);
    t.strictSame(
      await listed(false),
      expected.filter((line) => !line.endsWith("unchanged")),
    );
  }),
);
