import t from "tap";
import { SpreadWatch } from "../../../src/client/watches/spread-watch.ts";
import { failure, KvdError } from "../../../src/core/base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { PAST_MOVES_MAX } from "../../../src/core/base/limits.ts";
import { EMPTY_MAP, type ShardMap } from "../../../src/core/kv/shards/map.ts";
import { ALL_SHARDS, shardBit, shardOf } from "../../../src/core/kv/shards/shard.ts";
import { LINEARIZABLE, type WatchRequest } from "../../../src/core/wire/request-messages.ts";
import { text } from "../../framework/fixtures/test-state.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

const prefix = text("u/");
const MOVE = {
  prefix,
  shards: ALL_SHARDS,
  epoch: 2,
  from: 1 as GroupId,
  to: ROOT_GROUP,
  releasedAt: 50,
  adoptedAt: 51,
};

/** Resumes a watch at revision 20. Every node answers that the keys have moved. */
function resume(past: ShardMap["past"], more: { oldest?: number } = {}): Promise<unknown> {
  const { cluster, ended } = virtualCluster(1);
  const host = cluster.newHost("watcher");
  host.start(() => undefined);
  const mark = { start: prefix, end: text("u0"), from: 20 };
  const watch = new SpreadWatch(
    {
      ...mark,
      cursor: { marks: [mark] },
      previous: false,
      progress: false,
      waitMs: 5000,
      consistency: LINEARIZABLE,
      timeoutMs: 3000,
    },
    {
      fetchMap: async () => EMPTY_MAP,
      map: { ...EMPTY_MAP, past },
      timers: cluster.seams(host).timers,
      ask: () =>
        Promise.reject(new KvdError({ ...failure("moved", "not_applied", "the keys have moved"), ...more })),
    },
    new AbortController().signal,
  );
  return ended(watch.first());
}

const OTHER_MOVES = Array.from({ length: PAST_MOVES_MAX }, () => ({
  ...MOVE,
  prefix: text("v/"),
  adoptedAt: 90,
}));

t.test("a watch whose changes were dropped with their group reports the oldest revision", async (t) => {
  await t.rejects(resume([MOVE, ...OTHER_MOVES.slice(1)]), {
    name: "KvdError",
    failure: { code: "compacted", oldest: 52 },
  });
});

t.test("a watch ends if the former owner of its shards has compacted its next changes", async (t) => {
  const left = { ...MOVE, from: ROOT_GROUP, to: 1 as GroupId };
  await t.rejects(resume([left], { oldest: 60 }), {
    name: "KvdError",
    failure: { code: "compacted", oldest: 52 },
  });
  await t.rejects(
    resume([], { oldest: 60 }),
    { name: "KvdError", failure: { code: "timeout" } },
    "the map may be out of date",
  );
});

t.test("a watch that finds no owner has lost changes only if the map may have dropped a move", async (t) => {
  await t.rejects(resume(OTHER_MOVES), { name: "KvdError", failure: { code: "compacted", oldest: 21 } });
  await t.rejects(resume(OTHER_MOVES.slice(1)), {
    name: "KvdError",
    failure: { code: "timeout", message: /some groups .* did not respond/ },
  });
});

t.test(
  "a revision ends with its last new change, although reported changes follow on the next page",
  async (t) => {
    const { cluster, ended } = virtualCluster(1);
    const [behind, ahead] = [text("u/1"), text("u/2")];
    const shards = shardBit(shardOf(behind, prefix));
    const keys = { start: prefix, end: text("u0") };
    const position = [
      { ...keys, from: 5, scope: { prefix, shards } },
      { ...keys, from: 6, scope: { prefix, shards: ALL_SHARDS & ~shards } },
    ];
    const pages = [
      { events: [{ key: behind, revision: 5 }], next: 5, skip: 1 },
      { events: [{ key: ahead, revision: 5 }], next: 6, skip: 0 },
    ];
    const watch = new SpreadWatch(
      {
        ...keys,
        cursor: { marks: position },
        previous: false,
        progress: false,
        waitMs: 5000,
        consistency: LINEARIZABLE,
        timeoutMs: 3000,
      },
      {
        fetchMap: async () => EMPTY_MAP,
        map: EMPTY_MAP,
        timers: cluster.seams(cluster.newHost("watcher")).timers,
        ask: async () => ({ body: pages.shift() }) as never,
      },
      new AbortController().signal,
    );
    t.match(await watch.next(), [{ kind: "progress", revision: 4 }]);
    t.match(await ended(watch.next()), [{ key: behind, revision: 5, endsRevision: true }]);
  },
);

t.test("changes in other keys do not hide that a watch has lost some shards", async (t) => {
  const { cluster, ended } = virtualCluster(1);
  const host = cluster.newHost("watcher");
  host.start(() => undefined);
  const position = [
    { start: text("t"), end: prefix, from: 100 },
    { start: prefix, end: text("u0"), from: 20 },
  ];
  const watch = new SpreadWatch(
    {
      start: text("t"),
      end: text("u0"),
      cursor: { marks: position },
      previous: false,
      progress: false,
      waitMs: 5000,
      consistency: LINEARIZABLE,
      timeoutMs: 3000,
    },
    {
      fetchMap: async () => EMPTY_MAP,
      map: { ...EMPTY_MAP, past: OTHER_MOVES },
      timers: cluster.seams(host).timers,
      async ask(_target, question) {
        const from = "from" in question ? question.from : 0;
        if (from === 20) throw new KvdError(failure("moved", "not_applied", "the keys have moved"));
        await host.sleep(200);
        return { body: { events: [], next: Number(from) + 1, skip: 0 } } as never;
      },
    },
    new AbortController().signal,
  );
  async function read(): Promise<void> {
    for (let page = 0; page < 300; page++) await watch.next();
  }
  await t.rejects(ended(read()), { name: "KvdError", failure: { code: "compacted" } });
});

t.test(
  "idle keys advance between the revisions of other keys, even if those take several pages",
  async (t) => {
    const { cluster, ended } = virtualCluster(1);
    const host = cluster.newHost("watcher");
    host.start(() => undefined);
    const [busy, idle] = [text("t"), text("u")];
    const position = [
      { start: busy, end: idle, from: 100 },
      { start: idle, end: text("v"), from: 20 },
    ];
    const watch = new SpreadWatch(
      {
        start: busy,
        end: text("v"),
        cursor: { marks: position },
        previous: false,
        progress: false,
        waitMs: 5000,
        consistency: LINEARIZABLE,
        timeoutMs: 3000,
      },
      {
        fetchMap: async () => EMPTY_MAP,
        map: EMPTY_MAP,
        timers: cluster.seams(host).timers,
        async ask(_target, question) {
          const { from, skip, waitMs } = question as WatchRequest;
          const isIdle = from < 100;
          // The idle wait ends in the middle of a revision.
          await host.sleep(isIdle ? waitMs : 3000);
          if (isIdle) return { body: { events: [], next: from + 1, skip: 0 } } as never;
          const events = [{ key: text(`t${skip}`), revision: from }];
          return { body: { events, next: from + skip, skip: 1 - skip } } as never;
        },
      },
      new AbortController().signal,
    );
    const pages: string[] = [];
    for (let page = 0; page < 3; page++)
      pages.push((await ended(watch.next())).map(({ kind, revision }) => `${kind} ${revision}`).join());
    t.same(pages, ["progress 99", "delete 100,delete 100", "progress 20"]);
    t.equal(watch.nextRevisionOf(idle), 21);
  },
);
