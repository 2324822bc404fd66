import t from "tap";
import { BOUNDS } from "../../../../src/core/base/bounds.ts";
import { type Failure, failure } from "../../../../src/core/base/errors.ts";
import { ROOT_GROUP, type Slot, slot } from "../../../../src/core/base/ids.ts";
import { Expiries } from "../../../../src/core/kv/expiries.ts";
import { OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import type { Freshness } from "../../../../src/core/wire/reply-messages.ts";
import type { Consistency } from "../../../../src/core/wire/request-messages.ts";
import { Reads } from "../../../../src/node/runtime/reads/reads.ts";
import { WAITING_READS_MAX } from "../../../../src/node/runtime/reads/waiting-reads.ts";
import type { Consensus } from "../../../../src/node/runtime/replica/consensus.ts";
import type { GroupBase } from "../../../../src/node/runtime/replica/context.ts";
import type { State } from "../../../../src/node/runtime/state/state.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";

type Told = Freshness | string;

/** A node's reads with its clock and its state in hand. */
class Bench {
  nowMs = 1_000;
  applied = slot(10);
  revision = 7;
  isMidSlot = false;
  clearings: readonly object[] = [];
  refusal: Failure | undefined;
  readonly view: { chosen: Slot; needed?: Slot } = { chosen: slot(10) };
  readonly told = new Map<number, Told>();
  /** The number of keys in each prefetch. */
  readonly prefetched: number[] = [];
  readonly reads = new Reads(
    fakeContext({
      clock: { nowMs: () => this.nowMs, wallMs: () => this.nowMs },
      bounds: BOUNDS,
      time: { timeMs: 0 } as GroupBase["time"],
      state: this.#state(),
      consensus: { view: this.view } as Consensus,
      replies: {
        answer: ({ id }, _body, freshness = { level: "stale" }) => void this.told.set(id, freshness),
        refuse: ({ id }, { code }) => void this.told.set(id, code),
      },
    }),
    { add: () => undefined },
  );
  #id = 0;

  #state(): State {
    const bench = this;
    const state = {
      get applied() {
        return bench.applied;
      },
      get refusal() {
        return bench.refusal;
      },
      machine: {
        ownedShards: new OwnedShards(ROOT_GROUP, undefined),
        get revision() {
          return bench.revision;
        },
        expiries: new Expiries(),
        get clearings() {
          return bench.clearings;
        },
      },
      get isMidSlot() {
        return bench.isMidSlot;
      },
      reader: { get: () => undefined },
      prefetch: (keys: () => readonly Uint8Array[]) => bench.prefetched.push(keys().length),
    };
    return state as unknown as State;
  }

  /** Sends a read, and returns its immediate answer. */
  ask(consistency: Consistency, timeoutMs = 5_000): Told | undefined {
    const id = ++this.#id;
    const key = new Uint8Array(1);
    this.reads.begin({ link: 1 as LinkId, id }, { kind: "get", id, timeoutMs, key, consistency });
    return this.told.get(id);
  }

  /** The answer to the last read, if any. */
  get last(): Told | undefined {
    return this.told.get(this.#id);
  }

  /** Gives the leader's answer to the pending question after `afterMs`. */
  confirm(index: Slot | undefined, afterMs = 0): void {
    const id = this.reads.askFor();
    if (id === undefined) throw new Error("nobody wants an index");
    this.nowMs += afterMs;
    this.reads.onOutcome(id, index);
  }

  apply(applied: number, revision: number): void {
    this.applied = slot(applied);
    this.revision = revision;
    this.reads.answerReached();
  }
}

t.test("a linearizable read is answered when an index asked for after it is applied", async (t) => {
  const bench = new Bench();
  t.equal(bench.ask({ level: "linearizable" }), undefined);
  bench.confirm(slot(12));
  t.equal(bench.last, undefined);
  bench.apply(12, 7);
  t.strictSame(bench.last, { level: "linearizable" });
});

t.test("a read of leases waits for a large range delete, whose keys they may still hold", async (t) => {
  const bench = new Bench();
  bench.clearings = [{ start: Uint8Array.of(1), end: Uint8Array.of(2), revision: 7 }];
  const read = { kind: "leases", id: 1, timeoutMs: 5_000, from: 1, limit: 1, keysMax: 1 } as const;
  bench.reads.begin({ link: 1 as LinkId, id: 1 }, { ...read, consistency: { level: "stale" } });
  bench.apply(11, 8);
  t.equal(bench.told.get(1), undefined);
  bench.clearings = [];
  bench.apply(12, 9);
  t.strictSame(bench.told.get(1), { level: "stale" });
});

t.test("the gets that share an index are prefetched together", async (t) => {
  const bench = new Bench();
  for (let count = 0; count < 3; count++) bench.ask({ level: "linearizable" });
  bench.confirm(slot(10));
  t.same(bench.prefetched, [3]);
});

t.test("a node without a state answers no read at any level", async (t) => {
  const bench = new Bench();
  bench.refusal = failure("behind", "not_applied", "no state");
  for (const consistency of [
    { level: "linearizable" },
    { level: "sequential", token: slot(1) },
    { level: "stale" },
  ] as const) {
    t.equal(bench.ask(consistency), "behind", consistency.level);
  }
});

t.test("a sequential read waits for its session's position, and asks no other node", async (t) => {
  const bench = new Bench();
  t.strictSame(bench.ask({ level: "sequential", token: slot(10) }), { level: "sequential" });
  t.equal(bench.ask({ level: "sequential", token: slot(11) }), undefined);
  t.equal(bench.reads.askFor(), undefined);
  bench.apply(11, 8);
  t.strictSame(bench.last, { level: "sequential" });
});

t.test("a stale read without a bound is answered from what is there, its age with it", async (t) => {
  const bench = new Bench();
  t.strictSame(bench.ask({ level: "stale" }), { level: "stale" }, "of an unknown age");
  bench.ask({ level: "linearizable" });
  bench.confirm(slot(10), 40);
  bench.nowMs += 100;
  t.strictSame(bench.ask({ level: "stale" }), { level: "stale", ageMs: 140 });
});

t.test("a stale read with a bound takes an index when what is there may be older", async (t) => {
  const bench = new Bench();
  const bounded: Consistency = { level: "stale", maxStalenessMs: 200 };
  t.equal(bench.ask(bounded), undefined, "nobody knows the age");
  bench.confirm(slot(10), 50);
  t.strictSame(bench.last, { level: "linearizable", ageMs: 50 });
  bench.nowMs += 150;
  t.strictSame(bench.ask(bounded), { level: "stale", ageMs: 200 });
  bench.nowMs += 1;
  t.equal(bench.ask(bounded), undefined);
  bench.confirm(undefined);
  t.equal(bench.last, "no_leader", "cut off from a leader, it says so instead of an old value");
  t.strictSame(bench.ask({ level: "stale" }), { level: "stale", ageMs: 201 });
});

t.test("an index that is not applied yet makes nothing fresh", async (t) => {
  const bench = new Bench();
  bench.ask({ level: "linearizable" });
  bench.confirm(slot(15));
  t.equal(bench.ask({ level: "stale", maxStalenessMs: 1_000 }), undefined);
  bench.confirm(slot(15));
  bench.apply(14, 9);
  t.equal(bench.last, undefined);
  t.strictSame(bench.ask({ level: "stale" }), { level: "stale" });
  bench.apply(15, 10);
  t.strictSame(bench.told.get(2), { level: "linearizable", ageMs: 0 });
});

t.test("a bound counts when the read is answered, not when it arrived", async (t) => {
  const bench = new Bench();
  bench.ask({ level: "linearizable" });
  bench.confirm(slot(10));
  const waiting: Consistency = { level: "stale", maxStalenessMs: 100, minRevision: 8 };
  t.equal(bench.ask(waiting), undefined);
  bench.nowMs += 500;
  bench.apply(11, 8);
  t.equal(bench.last, undefined, "meanwhile the state has grown too old");
  bench.confirm(slot(11));
  t.strictSame(bench.last, { level: "linearizable", ageMs: 0 });
});

t.test(
  "a least revision is waited for at every level, and an absurd one only as long as the caller does",
  async (t) => {
    const bench = new Bench();
    const levels: readonly Consistency[] = [
      { level: "linearizable", minRevision: 9 },
      { level: "sequential", token: slot(0), minRevision: 9 },
      { level: "stale", minRevision: 9 },
    ];
    for (const consistency of levels) t.equal(bench.ask(consistency, 100), undefined);
    bench.confirm(slot(10));
    t.equal(bench.told.size, 0);
    bench.apply(20, 9);
    t.strictSame([...bench.told.values()].map((one) => (typeof one === "string" ? one : one.level)).sort(), [
      "linearizable",
      "sequential",
      "stale",
    ]);
    t.equal(bench.ask({ level: "stale", minRevision: 1e15 }, 100), undefined);
    bench.nowMs += 100;
    bench.reads.expire();
    t.equal(bench.last, "behind");
  },
);

t.test(
  "the age of what is here is known once an index was confirmed, and grows until the next",
  async (t) => {
    const bench = new Bench();
    t.equal(bench.reads.ageMs, undefined);
    bench.ask({ level: "linearizable" }, 100);
    bench.confirm(slot(15));
    t.equal(bench.reads.ageMs, undefined, "confirmed, and not applied yet");
    bench.nowMs += 30;
    bench.apply(20, 9);
    t.equal(bench.reads.ageMs, 30, "the asking counts");
    bench.nowMs += 5;
    t.equal(bench.reads.ageMs, 35);
  },
);

t.test("unconfirmed and invalid reads are refused", async (t) => {
  const bench = new Bench();
  bench.ask({ level: "linearizable" }, 100);
  bench.reads.askFor();
  bench.nowMs += 100;
  bench.reads.expire();
  t.equal(bench.last, "timeout");
  const key = new Uint8Array(0);
  const consistency = { level: "stale" } as const;
  bench.reads.begin({ link: 1 as LinkId, id: 99 }, { kind: "get", id: 99, timeoutMs: 1, key, consistency });
  t.equal(bench.told.get(99), "bad_request");
});

t.test("no read is answered while a slot is applied in part", async (t) => {
  const bench = new Bench();
  bench.isMidSlot = true;
  t.equal(bench.ask({ level: "stale" }), undefined);
  bench.isMidSlot = false;
  bench.reads.answerReached();
  t.match(bench.last, { level: "stale" });
});

t.test("a member that is far behind refuses a linearizable read at once", async (t) => {
  const bench = new Bench();
  const outcomeAt = (index: number) => {
    bench.ask({ level: "linearizable" });
    bench.confirm(slot(index));
    return bench.last;
  };
  t.same([outcomeAt(1_010), outcomeAt(1_011)], [undefined, "behind"]);
  bench.view.needed = slot(11);
  t.same([outcomeAt(10), outcomeAt(11)], [{ level: "linearizable" }, "behind"]);
});

t.test("a read is refused at once while too many wait", async (t) => {
  const bench = new Bench();
  for (let count = 0; count < WAITING_READS_MAX; count++) bench.ask({ level: "linearizable" });
  t.equal(bench.told.size, 0);
  t.equal(bench.ask({ level: "linearizable" }), "overloaded");
});

t.test(
  "reads that wait for a revision leave room for others, and do not stay for their whole timeout",
  async (t) => {
    const bench = new Bench();
    const future: Consistency = { level: "stale", minRevision: 99 };
    for (let count = 0; count < WAITING_READS_MAX; count++) bench.ask(future, 3_600_000);
    t.equal(bench.last, "behind");
    t.strictSame(bench.ask({ level: "stale" }), { level: "stale" });
    bench.nowMs += 60_000;
    bench.reads.expire();
    t.equal(bench.reads.isWaiting, false);
  },
);
