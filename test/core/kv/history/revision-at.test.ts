import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { BALLOT_ZERO, ballot, nodeId, type Slot } from "../../../../src/core/base/ids.ts";
import type { Batch, Operation } from "../../../../src/core/kv/command.ts";
import type { Draft } from "../../../../src/core/kv/draft.ts";
import { encodeBindings } from "../../../../src/core/kv/exactly-once/bindings.ts";
import { changesAround } from "../../../../src/core/kv/history/revision-at.ts";
import { Machine } from "../../../../src/core/kv/machine.ts";
import { resetTime } from "../../../../src/core/kv/operations/reset-time.ts";
import { StateHash } from "../../../../src/core/kv/state-hash.ts";
import { fc } from "../../../framework/fast-check.ts";
import { Bench } from "../../../framework/fixtures/test-bench.ts";
import { command, testCrypto, text } from "../../../framework/fixtures/test-state.ts";

const put = (key: string, more = {}): Operation => ({
  kind: "put",
  key: text(key),
  value: text("v"),
  previous: false,
  ...more,
});

/** A machine whose batches have a wall-clock time and a sender. */
class TimedBench extends Bench {
  #sequence = 0;

  batch(wallMs: number, operation: Operation, principal = "", stampMs = 1): Batch {
    const commands = [command(operation, { sequence: ++this.#sequence })];
    const bindings = encodeBindings([{ principal, hash: "0".repeat(16) }]);
    return {
      stampMs,
      wallMs,
      stampBallot: ballot(1, nodeId(1)),
      commands,
      bindings,
      clusterVersion: CLUSTER_LATEST,
    };
  }

  run(batch: Batch, machine = this.machine) {
    const { effects } = machine.apply(this.slot++ as Slot, batch);
    this.state.add(effects);
    return effects;
  }

  /** The time and the author of each change. */
  get shown(): readonly string[] {
    return Array.from(this.events.events(this.machine.compacted + 1), (change) => {
      const author = this.events.authorOf(change);
      return `${change.wallMs} ${author?.kind === "principal" ? author.id : author?.kind}`;
    });
  }
}

t.test("a change has its leader's time and its author, from the upgrade on", async (t) => {
  const bench = new TimedBench();
  const { clusterVersion: _, ...early } = bench.batch(50, put("a"), "ada");
  t.notOk(bench.run(early).meta.wall, "members of 0.2.0 have the same state");
  bench.run(bench.batch(100.9, put("b", { lifetime: { kind: "ttl", ttlMs: 100 } }), "ada.77"));
  bench.run(bench.batch(90, { kind: "lease-grant", leaseId: 7, ttlMs: 200 }));
  bench.run(bench.batch(90, put("c", { lifetime: { kind: "lease", leaseId: 7 } })));
  bench.run(bench.batch(500, put("d"), "ada.78", 1000));
  t.same(bench.shown, [
    "undefined undefined",
    "100 ada",
    "100 anonymous",
    "500 expiry",
    "500 lease",
    "500 ada",
  ]);
  t.match(bench.machine, { sinceMs: 100, wallMs: 500 });
});

t.test(
  "time does not run backwards after a restart or a restore, and a restore begins the history",
  async (t) => {
    const bench = new TimedBench();
    bench.run(bench.batch(100, put("a")));
    bench.run(bench.batch(200, put("a")));
    const recovered = bench.state.recovered();
    const restarted = new Machine(bench.state, recovered, testCrypto);
    t.same([restarted.hasPassed(199), restarted.hasPassed(200)], [true, false]);
    t.same(bench.run(bench.batch(5, put("a")), restarted).meta.wall, { sinceMs: 100, lastMs: 200 });
    const restored = new Machine(
      bench.state,
      { ...recovered, meta: { ...recovered.meta, stampBallot: BALLOT_ZERO } },
      testCrypto,
    );
    t.notOk(restored.hasPassed(150), "the old cluster's times cannot be read");
    t.same(bench.run(bench.batch(5, put("b")), restored).meta.wall, { sinceMs: 200, lastMs: 200 });
  },
);

t.test("a reset discards the changes before it, and those after it get the leader's time", async (t) => {
  const bench = new TimedBench();
  bench.run(bench.batch(9000, put("a")));
  const commands = [put("b"), { kind: "reset-time" } as const, put("c")].flatMap(
    (one) => bench.batch(0, one).commands,
  );
  const bindings = encodeBindings(commands.map(() => ({ principal: "", hash: "0".repeat(16) })));
  const { meta } = bench.run({ ...bench.batch(100, put("unused")), commands, bindings });
  t.match(meta, { revision: 3, compacted: 2, wall: { sinceMs: 100, lastMs: 100 } });
  t.same(bench.shown, ["100 anonymous"]);
});

t.test("a reset is refused while a move needs the history", async (t) => {
  const draft = { revision: 5, ownedShards: { pinned: 4 } } as Draft;
  t.match(resetTime.apply({ kind: "reset-time" }, draft), { failure: { message: /a move of shards/ } });
});

t.test("the hash of the state covers the time, the author's number and its name", async (t) => {
  const bench = new TimedBench();
  const effects = bench.run(bench.batch(100, put("a"), "ada"));
  const other = new TimedBench();
  const changed = (fields: object) => ({
    ...effects,
    rows: effects.rows.map((row) =>
      row.table === "events" ? { ...row, events: row.events.map((one) => ({ ...one, ...fields })) } : row,
    ),
  });
  const renamed = { ...effects, meta: other.run(other.batch(100, put("a"), "bob")).meta };
  const all = [effects, changed({ wallMs: 101 }), changed({ author: 0 }), renamed];
  t.equal(new Set(all.map((one) => new StateHash(testCrypto).extend(0, one))).size, all.length);
});

t.test("every time that the history covers is found, with few reads", async (t) => {
  const step = fc.tuple(
    fc.integer({ min: -3, max: 4 }),
    fc.constantFrom("put", "put", "put", "skip", "compact"),
    fc.nat(4),
  );
  const property = fc.property(fc.array(step, { minLength: 1, maxLength: 60, size: "max" }), (steps) => {
    const bench = new TimedBench();
    const { machine, state } = bench;
    const made: { revision: number; wallMs: number }[] = [];
    let clockMs = 1000;
    for (const [laterMs, kind, count] of steps) {
      clockMs += laterMs;
      const skip = { kind: "advance-revision", to: machine.revision + count } as const;
      const compact = { kind: "compact", revision: Math.max(0, machine.revision - count) } as const;
      bench.run(bench.batch(clockMs, kind === "put" ? put("k") : kind === "skip" ? skip : compact));
      if (kind === "put") made.push({ revision: machine.revision, wallMs: machine.wallMs });
    }
    for (let atMs = machine.sinceMs; atMs <= machine.wallMs; atMs++) {
      let reads = 0;
      const counted = { eventRows: (from: number) => (++reads > 8 ? [] : state.eventRows(from)) };
      const { before, after } = changesAround(counted, machine, atMs);
      const last = made.findLast(({ wallMs }) => wallMs <= atMs)?.revision ?? 0;
      deepStrictEqual(before?.revision, last > machine.compacted ? last : undefined);
      // No compacted change is later than a time that may be read.
      deepStrictEqual(after?.revision, made.find(({ wallMs }) => wallMs > atMs)?.revision);
    }
  });
  await t.resolves(fc.assert(property, { numRuns: 100 }));
});
