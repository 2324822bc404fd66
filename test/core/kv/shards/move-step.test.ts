import t from "tap";
import { assert, present } from "../../../../src/core/base/assert.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ballot, type GroupId, nodeId, ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { encodeShape } from "../../../../src/core/base/shape.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { encodeBindings } from "../../../../src/core/kv/exactly-once/bindings.ts";
import type { CommandOutcome } from "../../../../src/core/kv/outcome.ts";
import { ALL_HOME, type Move } from "../../../../src/core/kv/shards/map.ts";
import { MAP_CHANGES, type MapChange } from "../../../../src/core/kv/shards/map-change.ts";
import { MoveProgress, stageOf } from "../../../../src/core/kv/shards/move-progress.ts";
import { MOVE_STEP, type MoveStep } from "../../../../src/core/kv/shards/move-step.ts";
import { firstCursor, PAGE_ROWS_MAX } from "../../../../src/core/kv/shards/page.ts";
import { PageMaker } from "../../../../src/core/kv/shards/page-maker.ts";
import { SCOPE } from "../../../../src/core/kv/shards/shard.ts";
import { equalData } from "../../../../src/lab/oracles/equal-data.ts";
import { LoneReplica } from "../../../../src/lab/shards/lone-replica.ts";
import { encodedCommand } from "../../../../src/node/runtime/writes/encoded-command.ts";
import { stateOperation } from "../../../../src/node/storage/format/state-operation.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { fc } from "../../../framework/fast-check.ts";
import { nodesUpTo } from "../../../framework/fixtures/shard-maps.ts";
import { code } from "../../../framework/fixtures/test-bench.ts";
import { batch, command, del, put, putAll, text } from "../../../framework/fixtures/test-state.ts";

const crypto = new SystemCrypto();
const TARGET = 1 as GroupId;

/** Home, which has begun to move all of `p/` to another group. */
class Moving {
  readonly home = new LoneReplica(ROOT_GROUP, crypto);
  readonly target = new LoneReplica(TARGET, crypto);
  readonly move: Move;
  /** Changes the bytes of steps and of changes of the map. */
  garble = (bytes: Uint8Array): Uint8Array => bytes;
  readonly #progress: MoveProgress;
  #sequence = 0;

  constructor() {
    this.ask(this.home, put("p/a", "1"));
    this.ask(this.home, put("p/a", "2", true));
    this.change(
      { kind: "add-group", members: nodesUpTo(3), isPinned: false },
      { kind: "assign", prefix: text("p/"), targets: ALL_HOME.map(() => TARGET) },
      { kind: "begin-move" },
    );
    this.move = present(this.home.machine.ownedShards.map.move, "the move has begun");
    this.#progress = new MoveProgress(this.move);
  }

  /** The slot's rows must be fit for a disk. */
  ask(replica: LoneReplica, operation: Operation): CommandOutcome {
    const identity = {
      client: new Uint8Array(16),
      sequence: ++this.#sequence,
      acknowledged: 0,
      deadlineMs: 1000,
    };
    const { effects, outcomes } = replica.apply(batch(1, encodedCommand(identity, operation).command));
    for (const row of effects.rows) stateOperation(crypto, ROOT_GROUP, row);
    return present(outcomes[0], "a command has an outcome");
  }

  change(...changes: readonly MapChange[]): CommandOutcome {
    const { epoch } = this.home.machine.ownedShards.map;
    return this.ask(this.home, {
      kind: "change-map",
      epoch,
      changes: this.garble(encodeShape(MAP_CHANGES, changes)),
    });
  }

  /** Returns the kind of the group's part afterwards. */
  step(replica: LoneReplica, step: MoveStep): string | undefined {
    this.ask(replica, { kind: "move-step", step: this.garble(encodeShape(MOVE_STEP, step)) });
    return replica.machine.ownedShards.part?.kind;
  }

  /** Makes the mover's next requests, until the move has ended. */
  advance(count: number): void {
    const { ownedShards } = this.home.machine;
    for (let done = 0; done < count && ownedShards.map.move !== undefined; done++) {
      const errand = this.#progress.next(stageOf(ownedShards.map, this.#progress.move));
      if (errand.kind === "change-map") this.change(...errand.changes);
      else if (errand.kind === "read-page") {
        const page = new PageMaker(this.home).make(errand.epoch, errand.cursor);
        if (page !== undefined) this.#progress.onPage(page);
      } else {
        const replica = errand.group === TARGET ? this.target : this.home;
        this.step(replica, errand.step);
        const { part } = replica.machine.ownedShards;
        if (part !== undefined) this.#progress.onPart(errand.group, part);
      }
    }
  }
}

t.test("a copy is exact when keys, changes and results each fill several pages", async (t) => {
  const moving = new Moving();
  const { home, target } = moving;
  const fill = (tag: string, value: string): void => {
    const entries = Array.from({ length: 0.7 * PAGE_ROWS_MAX }, (_, index) => [`p/${tag}/${index}`, value]);
    moving.ask(home, putAll(Object.fromEntries(entries)));
  };
  for (const tag of ["b", "c"]) fill(tag, "old");
  moving.advance(4);
  for (const tag of ["b", "c", "a"]) fill(tag, "new");
  for (let count = 0; count < 400; count++) moving.ask(home, put("p/a", "x".repeat(3500), true));
  moving.advance(2);
  moving.ask(home, del("p/b/1"));
  const [keys, results] = [[...home.rows.keys], home.machine.tableSize];
  moving.advance(100);
  t.ok(equalData(target.rows.keys, keys));
  t.match(target.machine, { keyCount: 2100, tableSize: results });
  t.same([home.machine.keyCount, home.machine.ownedShards.map.move], [0, undefined]);
});

t.test("in a shard group, a deposed leader's TTL counts from its own timestamp", async (t) => {
  const moving = new Moving();
  moving.advance(100);
  const { target } = moving;
  const write = (stampMs: number, round: number, key: string): void => {
    const timed = { ...put(key, ""), lifetime: { kind: "ttl", ttlMs: 1000 } } as const;
    target.apply({
      ...batch(stampMs, command(timed, { sequence: 1000 + stampMs, deadlineMs: 60_000 })),
      stampBallot: ballot(round, nodeId(1)),
      clusterVersion: CLUSTER_LATEST,
      bindings: encodeBindings([{ principal: "", hash: "h".repeat(32) }]),
    });
  };
  write(100, 2, "p/successor");
  write(5000, 1, "p/recovered");
  t.equal(target.machine.timeMs, 100);
  write(5999, 3, "p/later");
  t.ok(target.reader.get(text("p/recovered")));
  write(6001, 3, "p/later");
  t.notOk(target.reader.get(text("p/recovered")));
});

t.test("a garbled step or change ends no node, now or at its next start", async () => {
  const flip = fc.record({ before: fc.nat(9), at: fc.nat(), bit: fc.nat(7), isCut: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(flip, { minLength: 1, maxLength: 4 }), (flips) => {
      const moving = new Moving();
      const whole = moving.garble;
      for (let errand = 0; errand < 14; errand++) {
        const { at, bit = 0, isCut } = flips.find(({ before }) => before === errand) ?? {};
        moving.garble =
          at === undefined
            ? whole
            : (bytes) =>
                isCut
                  ? bytes.subarray(0, 1 + (at % bytes.length))
                  : bytes.map((byte, index) => (index === at % bytes.length ? byte ^ (1 << bit) : byte));
        moving.advance(1);
      }
      for (const { machine, rows } of [moving.home, moving.target]) {
        moving.ask(new LoneReplica(machine.ownedShards.group, crypto, rows), put("p/a", "3"));
        assert(machine.keyCount === rows.keys.length, "the keys are counted right");
      }
    }),
    { numRuns: 60 },
  );
});

t.test("a group does not adopt a key whose revision is later than the release revision", async (t) => {
  const moving = new Moving();
  const { home, target, move } = moving;
  moving.advance(5);
  const page = present(
    new PageMaker(home).make(move.epoch, { ...firstCursor(move.prefix), pages: 1 }),
    "home gives",
  );
  t.equal(
    moving.step(target, {
      kind: "copy",
      move,
      page: { ...page, rows: [], release: { revision: 1, timeMs: 0 } },
    }),
    "copying",
  );
  t.equal(moving.step(target, { kind: "copy", move, page }), "adopted");
});

t.test("a group expects no rows for keys that it serves under another prefix", async (t) => {
  const moving = new Moving();
  const { home, target, move } = moving;
  t.equal(
    moving.step(home, { kind: "expect", move: { ...move, prefix: text("locks/"), to: ROOT_GROUP } }),
    undefined,
  );
  moving.advance(100);
  for (const prefix of ["p", "p/a"])
    t.equal(
      moving.step(target, { kind: "expect", move: { ...move, epoch: 9, prefix: text(prefix) } }),
      "adopted",
    );
});

t.test("a move cannot end before the root group has completed its step", async (t) => {
  const moving = new Moving();
  moving.advance(2);
  t.equal(
    code(moving.change({ kind: "switch-owner", releasedAt: 1, adoptedAt: 2 }, { kind: "end-move" })),
    "bad_request not_applied",
  );
});

t.test("a group releases no shards before its range deletes are finished", async (t) => {
  const moving = new Moving();
  const { home, move } = moving;
  for (const key of ["p/b", "p/c"]) moving.ask(home, put(key, "1"));
  moving.step(home, { kind: "offer", move });
  const [start, end, scope] = [text("p/"), text("p0"), encodeShape(SCOPE, move)];
  t.match(moving.ask(home, { kind: "clear-range", start, end, limit: 0, stepKeys: 2, scope }), {
    result: { count: 3 },
  });
  t.equal(moving.step(home, { kind: "release", move }), "offered");
  const salvaged = new PageMaker(home).salvage(move, firstCursor(move.prefix), 1_000);
  t.same(
    salvaged.rows.filter(({ record }) => record !== undefined),
    [],
    "a survivor passes no covered key on",
  );
  home.apply(batch(1));
  t.equal(home.machine.keyCount, 0);
  t.equal(moving.step(home, { kind: "release", move }), "released");
});
