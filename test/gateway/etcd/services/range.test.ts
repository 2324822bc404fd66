import { Readable } from "node:stream";
import t from "tap";
import { Account } from "../../../../src/core/admission/account.ts";
import { GatewayMemory } from "../../../../src/core/admission/gateway-memory.ts";
import { rightsOf } from "../../../../src/core/kv/access/rights.ts";
import type { Page } from "../../../../src/core/wire/port-codec.ts";
import { ListCounts } from "../../../../src/gateway/etcd/services/list-counts.ts";
import { rangeParts } from "../../../../src/gateway/etcd/services/range.ts";
import { select } from "../../../../src/gateway/etcd/services/selection.ts";
import type { RequestOf } from "../../../../src/system/etcd-protocol/grpc-client.ts";
import { ALL_KEYS, bytes, pairs, SimulatedEtcdApi, sent } from "./simulated-etcd-api.ts";

/** Makes the store answer in pages of two keys, and calls `between` after each. */
function shortenPages(api: SimulatedEtcdApi, between = async (): Promise<unknown> => undefined): void {
  api.intercept = (question) => ({ ...question, limit: Math.min(question.limit ?? 2, 2) });
  api.afterRead = between;
}

t.test("a range is filtered, sorted and cut, and its count ignores all three", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "c=1", "a=4", "e=2", "b=5", "d=3", "c=9");
  shortenPages(api);
  const cases: [RequestOf<"KV.Range">, string, more: boolean][] = [
    [{ limit: 3 }, "a=4 b=5 c=9", true],
    [{ limit: 5, keysOnly: true }, "a= b= c= d= e=", false],
    [{ countOnly: true, limit: 1 }, "", false],
    [{ sortOrder: "DESCEND", limit: 2 }, "e=2 d=3", true],
    [{ sortTarget: "CREATE", limit: 1 }, "c=9", true],
    [{ sortTarget: "VERSION", sortOrder: "DESCEND" }, "c=9 a=4 b=5 d=3 e=2", false],
    [{ sortTarget: "VALUE", sortOrder: "ASCEND", keysOnly: true }, "e= d= a= b= c=", false],
    [{ minModRevision: 5, limit: 1 }, "b=5", true],
    [{ maxCreateRevision: 4, minModRevision: 4, sortTarget: "MOD" }, "e=2 c=9", false],
  ];
  for (const [request, expected, more] of cases) {
    const reply = await api.ask("KV.Range", { ...ALL_KEYS, ...request });
    t.same(
      [pairs(reply.kvs).join(" "), reply.more, reply.count],
      [expected, more, 5],
      JSON.stringify(request),
    );
  }
  const inverted = await api.ask("KV.Range", { key: bytes("e"), rangeEnd: bytes("a") });
  t.match(inverted, { count: 0, header: { revision: 7 } });
});

t.test(
  "all pages of a range and its count have one revision, whatever is written between them",
  async (t) => {
    const api = await SimulatedEtcdApi.with(t, "a=1", "b=1", "c=1", "d=1", "e=1");
    shortenPages(api, () => api.client.deleteRange({ start: "c" }));
    const { kvs, count, header } = await api.ask("KV.Range", { ...ALL_KEYS, limit: 3 });
    t.same([pairs(kvs), count, header?.revision], [["a=1", "b=1", "c=1"], 5, 6]);
    t.ok(api.memory?.heldBytes, "the reply counts against the etcd listener's memory");
  },
);

t.test(
  "a list in pages is counted once, and after that only the keys that another etcd listener has served",
  async (t) => {
    const api = await SimulatedEtcdApi.with(t, ...[..."abcdefg"].map((key) => `${key}=1`));
    const counted: number[] = [];
    api.afterRead = (page) => void counted.push((page as Page).counted);
    const leftFrom = async (start: string, revision: number): Promise<number> =>
      (await api.ask("KV.Range", { ...ALL_KEYS, key: bytes(start), limit: 1, revision })).count;
    t.equal(await leftFrom("\0", 0), 7);
    await api.ask("KV.Put", { key: bytes("z") });
    t.same([await leftFrom("a\0", 8), await leftFrom("d\0", 8)], [6, 3]);
    t.same(counted, [7, 0, 2]);
    t.same([await leftFrom("b", 8), await leftFrom("c", 0)], [6, 6], "an earlier page, and another revision");
  },
);

t.test("a streamed list in pages is counted once too", async (t) => {
  const api = await SimulatedEtcdApi.with(t, ...[..."abcdefg"].map((key) => `${key}=1`));
  const lists = new ListCounts();
  const counted: number[] = [];
  api.afterRead = (page) => void counted.push((page as Page).counted);
  const left: unknown[] = [];
  for (const start of ["\0", "b\0", "d\0"]) {
    const request = sent("RangeRequest", { ...ALL_KEYS, key: bytes(start), limit: 2, revision: 8 });
    const parts = await api.wait(
      Readable.from(rangeParts(request, api.call(), lists))
        .map((part) => part.rangeResponse)
        .toArray(),
    );
    left.push(parts.at(-1).count);
  }
  t.same(left, [7, 5, 3]);
  t.same(counted, [7, 0, 0]);
});

t.test("only the latest lists are remembered", async (t) => {
  const [lists, reader] = [new ListCounts(), rightsOf("app")];
  const rest = (revision: number) => ({ start: bytes("a"), end: undefined, revision });
  for (let revision = 1; revision <= 1025; revision++) lists.remember(rest(revision), reader, revision);
  t.equal(lists.plan(rest(2), reader).total(0), 2);
  t.same(lists.plan(rest(1), reader).counted, rest(1));
  t.same(lists.plan(rest(2), undefined).counted, rest(2), "and only for callers with the same rights");
});

t.test("a range beyond its bound is refused, and a sorted one holds only what it returns", async (t) => {
  const value: Uint8Array = new Uint8Array(2 ** 20);
  let pages = 0;
  const view = {
    seen: 1000,
    count: async () => 1000,
    async *pages() {
      for (pages = 1; pages <= 1000; pages++) yield { kvs: value } as Page;
    },
    async *records() {
      for (pages = 1; pages <= 1000; pages++)
        yield [
          { key: bytes(`${pages}`), value, createRevision: pages, modRevision: pages, version: 1, lease: 0n },
        ];
    },
  };
  const call = { memory: new Account(new GatewayMemory(), { sender: "", copies: 1 }) };
  const request = (limit: number) => sent("RangeRequest", { sortTarget: "MOD", sortOrder: "DESCEND", limit });
  t.match(await select(request(2), view, call), {
    kvs: [{ modRevision: 1000 }, { modRevision: 999 }],
    more: true,
  });
  t.equal(Math.round(call.memory.heldBytes / 2 ** 20), 3);
  await t.rejects(select(request(0), view, call), { code: "ResourceExhausted", message: /at most 64 MiB/ });
  t.equal(pages, 64, "the rest is not read");
  await t.rejects(select(sent("RangeRequest", {}), view, call), /a range may return at most 256 MiB/);
});

t.test("the parts of a stream make up the reply to a range, and show one revision", async (t) => {
  const api = await SimulatedEtcdApi.with(t, "c=1", "a=4", "e=2", "b=5", "d=3");
  const partsOf = (request: RequestOf<"KV.Range">) => {
    const parts = rangeParts(sent("RangeRequest", { ...ALL_KEYS, ...request }), api.call(), new ListCounts());
    return api.wait(
      Readable.from(parts)
        .map((part) => sent("RangeStreamResponse", part).rangeResponse)
        .toArray(),
    );
  };
  let between = async (): Promise<unknown> => undefined;
  shortenPages(api, () => between());
  const requests = [
    {},
    { limit: 4 },
    { limit: 5, keysOnly: true },
    { revision: 4, limit: 1 },
    { countOnly: true },
    { sortTarget: "VALUE" as const },
    { key: bytes("x") },
    { key: bytes("a"), rangeEnd: bytes(""), keysOnly: true },
  ];
  for (const request of requests) {
    const parts = await partsOf(request);
    const merged = { ...parts.at(-1), kvs: parts.flatMap(({ kvs }) => kvs) };
    t.same(merged, await api.ask("KV.Range", { ...ALL_KEYS, ...request }), JSON.stringify(request));
  }
  between = () => api.client.put("e", "later");
  t.same(
    (await partsOf({})).map(({ header, kvs }) => [header?.revision, ...pairs(kvs)]),
    [
      [undefined, "a=4", "b=5"],
      [undefined, "c=1", "d=3"],
      [6, "e=2"],
    ],
  );
  await api.ask("KV.Compact", { revision: 5 });
  await t.rejects(partsOf({ revision: 4 }), /compacted/);
  await t.rejects(partsOf({ sortOrder: "DESCEND" }), { code: "Unimplemented" });
});
