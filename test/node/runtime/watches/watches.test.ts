import assert from "node:assert/strict";
import t from "tap";
import { BOUNDS, Bound } from "../../../../src/core/base/bounds.ts";
import { prefixEnd } from "../../../../src/core/base/bytes.ts";
import { NOBODY, nodeId, ROOT_GROUP, type Slot, slot } from "../../../../src/core/base/ids.ts";
import type { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { isInInterval } from "../../../../src/core/kv/key-record.ts";
import { OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import { ALL_SHARDS, isInScope } from "../../../../src/core/kv/shards/shard.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import type { ReplyBody } from "../../../../src/core/wire/reply-messages.ts";
import type { WatchRequest } from "../../../../src/core/wire/request-messages.ts";
import { WATCHES_MAX, Watches } from "../../../../src/node/runtime/watches/watches.ts";
import { fc } from "../../../framework/fast-check.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { EventLog } from "../metrics/event-log.ts";

type Page = Extract<ReplyBody, { kind: "events" }>;

const LINK = 1 as LinkId;

/** A hub over a log in memory, with its answers by request id. */
class Bench {
  readonly log = new EventLog();
  readonly answers = new Map<number, ReplyBody>();
  readonly shards = new OwnedShards(ROOT_GROUP, undefined);
  isLed = true;
  needed: Slot | undefined;
  readonly hub: Watches;
  #lastId = 0;

  constructor(log?: (log: EventLog) => void, bounds = BOUNDS) {
    log?.(this.log);
    this.hub = new Watches(
      fakeContext({
        state: {
          machine: { ownedShards: this.shards, mayHaveClearedSince: () => false },
          events: this.log,
        },
        replies: {
          answer: ({ id }, body) => void this.answers.set(id, body),
          refuse: ({ id }, reason) => void this.answers.set(id, { kind: "failure", failure: reason }),
        },
        consensus: this,
        bounds,
      }),
    );
  }

  get view() {
    return { role: "follower" as const, needed: this.needed, leader: this.isLed ? nodeId(1) : NOBODY };
  }

  watch(request: Partial<WatchRequest>, nowMs = 0, link = LINK) {
    const id = ++this.#lastId;
    const whole: WatchRequest = {
      kind: "watch",
      id,
      timeoutMs: 1,
      start: text(""),
      end: undefined,
      from: this.log.revision + 1,
      skip: 0,
      previous: false,
      limit: 1000,
      bytesMax: 1_000_000,
      waitMs: 100,
      consistency: { level: "linearizable" },
      ...request,
    };
    const refused = this.hub.add({ link, id }, whole, nowMs);
    return { id, refused };
  }

  /** The answer as text: `key@revision`, with a minus for a delete, and then `>next+skip`. */
  told(id: number): string | undefined {
    const answer = this.answers.get(id);
    if (answer === undefined) return undefined;
    if (answer.kind === "failure") return `${answer.failure.code} ${answer.failure.oldest ?? ""}`.trim();
    const { events, next, skip } = answer as Page;
    const shown = events.map((event) => {
      const sign = event.record === undefined ? "-" : "";
      return `${sign}${Buffer.from(event.key)}@${event.revision}`;
    });
    return [...shown, `>${next}${skip === 0 ? "" : `+${skip}`}`].join(" ");
  }
}

function prefix(start: string) {
  return { start: text(start), end: prefixEnd(text(start)) };
}

function one(key: string) {
  return { start: text(key), end: text(`${key}\0`) };
}

t.test("a large change reaches its watches over several iterations", async (t) => {
  const bench = new Bench();
  const ids = Array.from({ length: 100 }, () => bench.watch(one("a")).id);
  bench.hub.run(0);
  bench.log.change("a");
  Object.assign(bench.log.all[0]?.record ?? {}, { value: new Uint8Array(2 ** 20) });
  t.ok(bench.hub.run(1), "more are due");
  t.ok(bench.answers.size < 10);
  while (bench.hub.run(1));
  t.same(new Set(ids.map((id) => bench.told(id))), new Set(["a@1 >2"]));
});

t.test("each watch gets only the changes in its range", async (t) => {
  const bench = new Bench();
  const key = bench.watch(one("a/1"));
  const under = bench.watch(prefix("a/"));
  const other = bench.watch(prefix("b/"));
  const all = bench.watch({});
  bench.hub.run(0);
  t.equal(bench.answers.size, 0);
  bench.log.change("a/1", "a/2");
  bench.log.change("-a/2", "c");
  bench.hub.run(1);
  t.equal(bench.told(key.id), "a/1@1 >3");
  t.equal(bench.told(under.id), "a/1@1 a/2@1 -a/2@2 >3");
  t.equal(bench.told(all.id), "a/1@1 a/2@1 -a/2@2 c@2 >3");
  t.equal(bench.told(other.id), undefined);
  t.equal(bench.hub.count, 1, "an answered request no longer waits");
  bench.log.change("a/1");
  bench.hub.run(2);
  t.equal(bench.told(key.id), "a/1@1 >3", "and is answered once");
  bench.hub.expire(100);
  t.equal(bench.told(other.id), ">4", "when time is up, where it stands");
  t.equal(bench.hub.count, 0);
});

t.test("a watch from a past revision gets existing events immediately, page by page", async (t) => {
  const bench = new Bench((log) => {
    for (let index = 0; index < 10; index++) log.change("a", "b", "x");
  });
  const seen: string[] = [];
  let from = 3;
  let skip = 0;
  while (from <= 10) {
    const { id } = bench.watch({ ...prefix("a"), end: text("c"), from, skip, limit: 3 });
    bench.hub.run(0);
    const page = bench.answers.get(id) as Page;
    t.ok(page.events.length <= 3);
    for (const event of page.events) seen.push(`${Buffer.from(event.key)}${event.revision}`);
    ({ next: from, skip } = page);
  }
  const wanted = [3, 4, 5, 6, 7, 8, 9, 10].flatMap((revision) => [`a${revision}`, `b${revision}`]);
  t.strictSame(seen, wanted);
});

t.test("a page is also limited by bytes, even within a revision, and always has an event", async (t) => {
  const bench = new Bench((log) => log.change("a", "b", "c"));
  const first = bench.watch({ from: 1, bytesMax: 1 });
  const second = bench.watch({ from: 1, skip: 1, bytesMax: 150 });
  bench.hub.run(0);
  t.equal(bench.told(first.id), "a@1 >1+1");
  t.equal(bench.told(second.id), "b@1 c@1 >2");
  const live = bench.watch({ bytesMax: 1 });
  bench.hub.run(0);
  bench.log.change("d", "e");
  bench.hub.run(0);
  t.equal(bench.told(live.id), "d@2 >2+1", "a live one as well");
  const small = bench.watch({ bytesMax: 200 });
  bench.hub.run(0);
  bench.log.change("d", "e".repeat(200), "f");
  bench.hub.run(0);
  t.equal(bench.told(small.id), "d@3 >3+1", "and nothing that would fit is told before what did not");
});

t.test("a very large revision is scanned completely", async (t) => {
  const keys = Array.from({ length: 1500 }, (_, index) => `x/${index}`);
  const bench = new Bench((log) => log.change(...keys, "a"));
  bench.log.change(...keys);
  const { id } = bench.watch({ from: 1, ...prefix("a") });
  const none = bench.watch({ from: 1, ...prefix("none"), waitMs: 10 });
  runAll(bench);
  t.equal(bench.told(id), "a@1 >2");
  bench.hub.expire(10);
  t.equal(bench.told(none.id), ">3");
});

t.test("a poll that does not wait gets the changes, also if a tick comes before its turn", async (t) => {
  const bench = new Bench((log) => log.change("a"));
  const { id } = bench.watch({ from: 1, waitMs: 0 });
  bench.hub.expire(10);
  bench.hub.run(10);
  t.equal(bench.told(id), "a@1 >2");
});

t.test("a watch from a future revision gets no earlier events", async (t) => {
  const bench = new Bench();
  const { id } = bench.watch({ from: 3, skip: 1 });
  bench.hub.run(0);
  bench.log.change("a");
  bench.hub.run(0);
  bench.log.change("a");
  bench.hub.run(0);
  t.equal(bench.told(id), undefined);
  bench.log.change("a", "b", "c");
  bench.hub.run(0);
  t.equal(bench.told(id), "b@3 c@3 >4", "and not what it had of that one");
});

t.test("previous records are sent on request, if they are known", async (t) => {
  const bench = new Bench((log) => {
    log.change("a");
    log.change("b");
    log.compacted = 1;
  });
  const with_ = bench.watch({ previous: true });
  const without = bench.watch({});
  bench.hub.run(0);
  bench.log.change("a", "-b", "c");
  bench.log.change("-a");
  bench.hub.run(0);
  const values = (id: number) =>
    (bench.answers.get(id) as Page).events.map(
      ({ previous }) => previous && Number(Buffer.from(previous.value)),
    );
  t.strictSame(values(with_.id), [1, 2, undefined, 3]);
  t.strictSame(values(without.id), [undefined, undefined, undefined, undefined]);
  const past = bench.watch({ previous: true, from: 3 });
  bench.hub.run(0);
  t.strictSame(values(past.id), [1, 2, undefined, 3]);
  bench.log.lacksOldRecords = true;
  const upgraded = bench.watch({ previous: true, from: 3 });
  bench.hub.run(0);
  t.strictSame(values(upgraded.id), [undefined, 2, undefined, 3]);
});

t.test("a watch of shards that have left learns whether the group has compacted its revision", async (t) => {
  const bench = new Bench();
  for (const key of ["a", "b", "c", "d"]) bench.log.change(key);
  const scope = { prefix: text("u/"), shards: 1n };
  // The group no longer records the move itself.
  bench.shards.transfer({ ...scope, isArrival: false, revision: 2, skipped: 0 }, 0);
  bench.shards.transfer({ ...scope, shards: 2n, isArrival: false, revision: 4, skipped: 0 }, 2);
  bench.log.compacted = 2;
  const refusalAt = (from: number) =>
    bench.watch({ start: text("u/"), end: text("u0"), scope, from }).refused;
  t.match(refusalAt(1), { code: "moved", oldest: 3 });
  t.same([refusalAt(3)?.code, refusalAt(3)?.oldest], ["moved", undefined]);
});

t.test("a compacted revision is refused with the oldest one, whenever it was compacted", async (t) => {
  const bench = new Bench((log) => {
    for (let index = 0; index < 5; index++) log.change("a");
    log.compacted = 2;
  });
  t.match(bench.watch({ from: 2 }).refused, { code: "compacted", oldest: 3, retryable: false });
  const taken = bench.watch({ from: 3, ...one("none") });
  bench.log.compacted = 4;
  bench.hub.run(0);
  t.equal(bench.told(taken.id), "compacted 5", "before it was led on");
  const live = bench.watch({ from: 6 });
  const later = bench.watch({ from: 9 });
  bench.hub.run(0);
  bench.log.change("a");
  bench.log.compacted = 6;
  bench.hub.run(0);
  t.equal(bench.told(live.id), "compacted 7", "in the iteration in which it happened");
  t.equal(bench.told(later.id), undefined);
});

t.test("a quiet watch is told its position as soon as a compaction passes its start", async (t) => {
  const bench = new Bench();
  const { id } = bench.watch({ from: 1, ...one("quiet") });
  bench.hub.run(0);
  for (let index = 0; index < 3; index++) bench.log.change("a");
  bench.hub.run(0);
  const later = bench.watch({ from: 3, ...one("quiet") });
  bench.hub.run(0);
  t.equal(bench.told(id), undefined);
  bench.log.compacted = 2;
  bench.hub.run(0);
  t.equal(bench.told(id), ">4");
  t.equal(bench.told(later.id), undefined);
});

t.test("old events are read a few at a time, and every watch is served", async (t) => {
  const bench = new Bench((log) => {
    for (let index = 0; index < 8000; index++) log.change("x");
    log.change("a");
  });
  const slow = Array.from({ length: 6 }, () => bench.watch({ from: 1, ...prefix("a") }));
  const quick = bench.watch({ from: 8001 });
  let iterations = 0;
  for (let more = true; more; iterations++) {
    const before = bench.log.looked;
    more = bench.hub.run(0);
    t.ok(bench.log.looked - before <= BOUNDS.watchWorkPerIteration.max + 600, "a bounded number");
    if (iterations === 3) t.equal(bench.told(quick.id), "a@8001 >8002", "the others are not waited for");
  }
  for (const { id } of slow) t.equal(bench.told(id), "a@8001 >8002");
  t.ok(iterations > 10);
  const due = bench.watch({ from: 1, ...prefix("none"), waitMs: 10 }, 0);
  bench.hub.run(0);
  bench.hub.expire(10);
  t.equal(bench.told(due.id), ">1001", "time is up for one behind, too: it goes on from there");
});

t.test("a change costs work only for its own watches", async (t) => {
  const bench = new Bench();
  for (let index = 0; index < 3000; index++) bench.watch(one(`key/${index}`));
  for (let iterations = 0; iterations < 10; iterations++) bench.hub.run(0);
  bench.log.change("key/7");
  bench.log.looked = 0;
  bench.hub.run(0);
  t.equal(bench.log.looked, 1);
  t.equal(bench.answers.size, 1);
  t.equal(bench.hub.count, 2999);
});

t.test("a node that knows no leader does not claim that nothing happened", async (t) => {
  const bench = new Bench();
  const cut = bench.watch({});
  bench.hub.run(0);
  bench.isLed = false;
  bench.log.change("a");
  const told = bench.watch({ from: 1 });
  bench.hub.run(0);
  t.equal(bench.told(told.id), "a@1 >2", "what it knows it tells");
  t.equal(bench.told(cut.id), "a@1 >2");
  const late = bench.watch({});
  bench.hub.run(0);
  bench.hub.expire(1000);
  t.equal(bench.told(late.id), "no_leader");
});

t.test("a node that cannot accept its leader's entries does not claim that nothing happened", async (t) => {
  const bench = new Bench();
  const { id } = bench.watch({});
  bench.hub.run(0);
  bench.needed = slot(9);
  bench.hub.expire(1000);
  t.equal(bench.told(id), "behind");
});

t.test("the number of watches is bounded", async (t) => {
  const bench = new Bench();
  for (let index = 0; index < WATCHES_MAX; index++) bench.watch(one("a"));
  t.match(bench.watch({}).refused, { code: "overloaded", retryable: true });
});

t.test("watches are dropped when their link goes down", async (t) => {
  const bench = new Bench((log) => log.change("a"));
  const gone = 2 as LinkId;
  const kept = bench.watch({});
  bench.watch({}, 0, gone);
  bench.watch(one("b"), 0, gone);
  bench.hub.run(0);
  bench.watch({ from: 1 }, 0, gone);
  t.equal(bench.hub.count, 4);
  bench.hub.dropLink(gone);
  t.equal(bench.hub.count, 1, "those that catch up and those that have seen everything");
  bench.log.change("b");
  bench.hub.run(1);
  t.strictSame([...bench.answers.keys()], [kept.id], "nothing is sent there");
});

t.test("a non-blocking watch is answered in the same iteration", async (t) => {
  const bench = new Bench();
  const { id } = bench.watch({ waitMs: 0 }, 5);
  bench.hub.run(5);
  t.equal(bench.told(id), ">1");
});

t.test("a canceled watch is removed at any stage, and the others keep waiting", async (t) => {
  const bench = new Bench((log) => {
    for (let count = 0; count <= BOUNDS.watchWorkPerIteration.max; count++) log.change("b");
  });
  const other = 2 as LinkId;
  const live = bench.watch(prefix("a/"));
  const sibling = bench.watch(prefix("a/"));
  bench.hub.run(0);
  const fresh = bench.watch(prefix("a/"));
  const behind = bench.watch({ ...prefix("a/"), from: 1 });
  const foreign = bench.watch(prefix("a/"), 0, other);
  t.ok(bench.hub.run(0), "one is led through what is old");
  const cancel = (id: number, link = LINK): number => {
    bench.hub.cancel({ link, id });
    return bench.hub.count;
  };
  t.equal(bench.hub.count, 5);
  t.equal(cancel(foreign.id), 5, "the id is another link's");
  t.equal(cancel(live.id, other), 5);
  t.equal(cancel(99), 5, "nobody asked so");
  t.equal(cancel(live.id), 4);
  t.equal(cancel(live.id), 4, "a second time is harmless");
  t.equal(cancel(behind.id), 3);
  t.equal(cancel(fresh.id), 2);
  while (bench.hub.run(0));
  bench.log.change("a/1");
  bench.hub.run(1);
  bench.hub.expire(1_000);
  t.same([...bench.answers.keys()].sort(), [sibling.id, foreign.id]);
  t.equal(cancel(sibling.id), 0, "too late is harmless, too");
});

t.test("a watch request that reuses an id replaces the earlier watch", async (t) => {
  const bench = new Bench();
  const first = bench.watch(one("a"));
  bench.hub.run(0);
  const origin = { link: LINK, id: first.id };
  const request = { timeoutMs: 1, skip: 0, previous: false, limit: 10, bytesMax: 1_000, waitMs: 100 };
  bench.hub.add(
    origin,
    { kind: "watch", id: first.id, ...one("b"), from: 1, consistency: { level: "linearizable" }, ...request },
    0,
  );
  t.equal(bench.hub.count, 1);
  bench.log.change("a");
  bench.hub.run(1);
  t.equal(bench.told(first.id), undefined);
  bench.log.change("b");
  bench.hub.run(2);
  t.equal(bench.told(first.id), "b@2 >3");
});

for (const [what, interval] of [
  ["keys", one],
  ["prefixes", prefix],
] as const) {
  t.test(`watches of ${what} that ask again do not each read the events that they have missed`, async (t) => {
    const bench = new Bench((log) => {
      for (let index = 1; index <= 400; index++)
        log.change(index % 100 > 0 ? `k${index}.` : index === 300 ? "-hot" : "hot");
    });
    const quiet = Array.from({ length: 300 }, (_, index) =>
      bench.watch({ ...interval(`k${index}.`), from: index + 1 }),
    );
    const late = bench.watch({ ...interval("k399."), from: 7 });
    const skipping = bench.watch({ ...interval("hot"), from: 200, skip: 1 });
    while (bench.hub.run(0));
    t.ok(bench.log.looked < 2000, "each by itself, they would look at 75,000 events");
    t.same(
      [bench.told(late.id), bench.told(skipping.id), bench.answers.size],
      ["k399.@399 >401", "-hot@300 hot@400 >401", 2],
    );
    bench.log.change("k5.");
    bench.hub.run(1);
    t.equal(bench.told(quiet[5]?.id ?? 0), "k5.@401 >402");
  });
}

t.test("a shared pass that ends within a revision skips nothing of it", async (t) => {
  const bench = new Bench((log) => {
    log.change("x");
    log.change(...Array.from({ length: 1500 }, (_, index) => `k${index}.`));
  });
  const watches = ["k3.", "k1499."].map((key) => bench.watch({ ...prefix(key), from: 1 }));
  while (bench.hub.run(0));
  t.same(
    watches.map(({ id }) => bench.told(id)),
    ["k3.@2 >3", "k1499.@2 >3"],
  );
});

t.test("a history that is too costly to follow is tried once, and does not slow the scan", async (t) => {
  const bench = new Bench((log) => {
    for (let index = 1; index <= 2002; index++) log.change(index > 2000 ? "a" : "x");
  });
  const at = bench.log.at.bind(bench.log);
  const lookups = t.capture(bench.log, "at", (key: Uint8Array, revision: number, budget?: WorkBudget) => {
    budget?.spend(5000);
    return at(key, revision);
  });
  const { id } = bench.watch({ ...one("a"), from: 1 });
  for (let iteration = 0; iteration < 5; iteration++) bench.hub.run(0);
  t.same([bench.told(id), lookups().length], ["a@2001 a@2002 >2003", 1]);
});

t.test(
  "watches of shards that have left are answered, although a shared pass takes the budget",
  async (t) => {
    const bench = new Bench(undefined, { ...BOUNDS, watchWorkPerIteration: new Bound(2) });
    const scope = { prefix: text("u/"), shards: 1n };
    for (const key of "abcdef") bench.log.change(key);
    bench.shards.transfer({ ...scope, isArrival: false, revision: 2, skipped: 0 }, 0);
    const watches = [1, 2].map(() => bench.watch({ ...prefix("u/"), scope, from: 1 }));
    for (let iteration = 0; iteration < 10; iteration++) bench.hub.run(0);
    t.same(
      watches.map(({ id }) => bench.told(id)),
      [">2", ">2"],
    );
  },
);

/** Deletes this many keys under `a/` at one revision, and then the key `z`. */
function deleteMany(log: EventLog, count: number): void {
  const revision = ++log.revision;
  const keys = [...Array.from({ length: count }, (_, index) => `a/${index}`), "z"];
  for (const key of keys) log.all.push({ key: text(key), revision, record: undefined, previousRevision: 0 });
}

/** Runs the hub until it has nothing to do, and returns the most changes that one iteration has read. */
function runAll({ hub, log }: Bench): number {
  let most = 0;
  for (let hasMore = true; hasMore;) {
    const before = log.looked;
    hasMore = hub.run(0);
    most = Math.max(most, log.looked - before);
  }
  return most;
}

t.test("a huge revision reaches live and late watches over several iterations", async (t) => {
  const bench = new Bench();
  const live = bench.watch(prefix("z"));
  bench.hub.run(0);
  deleteMany(bench.log, 50_000);
  t.ok(runAll(bench) < 11_000);
  t.equal(bench.told(live.id), "-z@1 >2");
  const late = bench.watch({ ...prefix("z"), from: 1 });
  t.ok(runAll(bench) < 2 * BOUNDS.watchWorkPerIteration.max);
  t.equal(bench.told(late.id), "-z@1 >2");
});

t.test(
  "the pages of a huge revision have each change once, and do not read the earlier pages again",
  async (t) => {
    const bench = new Bench((log) => deleteMany(log, 20_000));
    const keys: string[] = [];
    for (let [from, skip] = [1, 0]; from === 1;) {
      const { id } = bench.watch({ ...prefix("a/1"), from, skip, limit: 333 });
      runAll(bench);
      const page = bench.answers.get(id) as Page;
      keys.push(...page.events.map(({ key }) => `${Buffer.from(key)}`));
      [from, skip] = [page.next, page.skip];
    }
    const all = bench.log.all.map(({ key }) => `${Buffer.from(key)}`);
    t.same(
      keys,
      all.filter((key) => key.startsWith("a/1")),
    );
    t.ok(
      bench.log.looked < 60_000,
      `it read ${bench.log.looked} changes, and would read 500,000 from the start`,
    );
  },
);

/** Deletes the keys at one revision, in the given order. */
function deleteAll(log: EventLog, keys: readonly string[]): void {
  const revision = ++log.revision;
  for (const key of keys) log.all.push({ key: text(key), revision, record: undefined, previousRevision: 0 });
}

const numbered = (start: string, count: number) =>
  Array.from({ length: count }, (_, at) => start + (10_000 + at));

t.test("every page makes progress, and ends inside a revision only if more of it follows", async (t) => {
  const run = fc.tuple(fc.constantFrom("a/", "b/", "c/"), fc.nat(900), fc.boolean());
  const asked = fc.record({
    start: fc.constantFrom("", "a/", "b/101", "c/1000", "none"),
    limit: fc.constantFrom(7, 100, 1000),
    waitMs: fc.constantFrom(0, 1, 5000),
    shards: fc.constantFrom(undefined, ALL_SHARDS, ALL_SHARDS / 3n),
  });
  const revisions = fc.array(fc.array(run, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 4 });
  const property = fc.property(
    revisions,
    fc.array(asked, { minLength: 1, maxLength: 6 }),
    (runs, watches) => {
      const bench = new Bench((log) => {
        for (const ofRevision of runs)
          deleteAll(
            log,
            ofRevision.flatMap(([start, count, isSorted]) =>
              numbered(start, count).sort(() => (isSorted ? 0 : -1)),
            ),
          );
      });
      bench.shards.servesAll = () => true;
      let nowMs = 0;
      const readers = watches.map(({ start, shards, ...rest }) => {
        const scope = shards === undefined ? {} : { scope: { prefix: text("b/"), shards } };
        const request = { ...prefix(start), ...rest, ...scope, timeoutMs: 1e9, from: 1, skip: 0 };
        const wanted = bench.log.all.filter(
          ({ key }) => isInInterval(key, request) && (!scope.scope || isInScope(key, scope.scope)),
        );
        return { request, wanted, id: bench.watch(request).id };
      });
      while (bench.hub.count > 0 && readers.some(({ request }) => request.from <= bench.log.revision)) {
        bench.hub.expire(++nowMs);
        bench.hub.run(nowMs);
        for (const reader of readers) {
          const page = bench.answers.get(reader.id) as Page | undefined;
          if (page === undefined || !bench.answers.delete(reader.id)) continue;
          assert.ok(page.events.length > 0 || page.next > reader.request.from, "it makes progress");
          const shown = ({ key, revision }: { key: Uint8Array; revision: number }) => `${key}@${revision}`;
          assert.deepEqual(page.events.map(shown), reader.wanted.splice(0, page.events.length).map(shown));
          const following = reader.wanted[0]?.revision ?? Number.POSITIVE_INFINITY;
          assert.ok(
            page.skip > 0 ? following === page.next : following >= page.next,
            "it ends where it says",
          );
          Object.assign(reader.request, { from: page.next, skip: page.skip });
          if (page.next <= bench.log.revision) reader.id = bench.watch({ ...reader.request }, nowMs).id;
        }
      }
      return readers.every(({ wanted }) => wanted.length === 0);
    },
  );
  await t.resolves(fc.assert(property, { numRuns: 30 }));
});

t.test("a live watch whose wait ends within a huge revision gets none of it, or all", async (t) => {
  const bench = new Bench();
  const { id } = bench.watch(prefix("a/0"));
  bench.hub.run(0);
  deleteMany(bench.log, 30_000);
  bench.hub.run(0);
  bench.hub.expire(100);
  t.equal(bench.told(id), ">1");
  const again = bench.watch({ ...prefix("a/0"), from: 1 });
  runAll(bench);
  t.equal(bench.told(again.id), "-a/0@1 >2");
});

t.test("a thousand watches cross a large delete without each reading it", async (t) => {
  const bench = new Bench((log) => deleteAll(log, numbered("tmp/", 50_000)));
  const prefixes = numbered("host/", 1000).map((start) =>
    bench.watch({ ...prefix(start), from: 1, waitMs: 0 }),
  );
  const lookups = t.capture(bench.log, "at");
  const key = bench.watch({ ...one("tmp/40000"), from: 1, waitMs: 0 });
  runAll(bench);
  t.same(new Set(prefixes.map(({ id }) => bench.told(id))), new Set([">2"]));
  t.same([bench.told(key.id), lookups().length], ["-tmp/40000@1 >2", 0]);
  t.ok(bench.log.looked < 300_000, `they read ${bench.log.looked} changes`);
});

t.test(
  "watches that must read all of a large revision take turns, and do not delay the others",
  async (t) => {
    const unsorted = numbered("", 5000).map((name, at) => (at % 2 ? "a" : "z") + name);
    const bench = new Bench((log) => deleteAll(log, unsorted));
    bench.log.change("b");
    const asked = { ...prefix("m"), from: 1, waitMs: 0, timeoutMs: 10_000 };
    const slow = Array.from({ length: 20 }, () => bench.watch(asked));
    while (bench.answers.size === 0) bench.hub.run(0);
    t.equal(bench.told(slow[0]?.id ?? 0), ">3");
    t.ok(bench.log.looked < 30_000, "side by side, the first would finish after 100,000");
    const quick = bench.watch({ ...prefix("b"), from: 2 });
    for (let iteration = 0; iteration < 3; iteration++) bench.hub.run(0);
    t.equal(bench.told(quick.id), "b@2 >3");
    while (bench.hub.run(10_000));
    t.equal(bench.told(slow.at(-1)?.id ?? 0), "overloaded", "nothing is read for a client that has given up");
  },
);
