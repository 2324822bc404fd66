import { RESULT_GRACE_MS } from "../../../src/core/base/limits.ts";
import * as clearings from "../../../src/core/kv/clearings.ts";
import { ClusterTimeEstimate } from "../../../src/core/kv/cluster-time.ts";
import { Draft } from "../../../src/core/kv/draft.ts";
import { ExactlyOnce } from "../../../src/core/kv/exactly-once/exactly-once.ts";
import { Expiries } from "../../../src/core/kv/expiries.ts";
import * as changeRecord from "../../../src/core/kv/history/change-record.ts";
import * as revisionAt from "../../../src/core/kv/history/revision-at.ts";
import { WorkBudget } from "../../../src/core/kv/history/work-budget.ts";
import { Machine } from "../../../src/core/kv/machine.ts";
import { Generation } from "../../../src/core/kv/memtable/generation.ts";
import * as clearRange from "../../../src/core/kv/operations/clear-range.ts";
import * as condition from "../../../src/core/kv/operations/condition.ts";
import { Compaction } from "../../../src/node/runtime/history/compaction.ts";
import * as hiddenSteps from "../../../src/node/runtime/reads/hidden-steps.ts";
import { State } from "../../../src/node/runtime/state/state.ts";
import { PinnedState } from "../../../src/node/storage/state/pinned-state.ts";
import { ReplacedRecords } from "../../../src/node/storage/state/replaced-records.ts";
import { override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, SHARD_SWARM, SWARM, testFile } from "./mutant.ts";

/** Rules of the state machine and of what it stores. */
export const STATE_MUTANTS: readonly Mutant[] = [
  {
    name: "expiries-not-flushed",
    breaks: "a flush leaves out when keys expire",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(Generation.prototype, "flushBatch", (flushBatch) => () => {
        const whole = flushBatch();
        return { ...whole, rows: whole.rows.filter(({ table }) => table !== "expiries") };
      });
    },
  },
  {
    name: "wall-time-runs-backwards",
    breaks: "a change gets its leader's wall-clock time, even if an earlier change has a later one",
    invariants: [22],
    detectors: [SWARM],
    apply() {
      override(revisionAt, "nextWallMs", (next) => (_lastMs, leaderMs) => next(0, leaderMs));
    },
  },
  {
    name: "read-at-open-time",
    breaks: "a read at a time is answered although a later change may still get that time",
    invariants: [22],
    detectors: [SWARM],
    apply() {
      override(Machine.prototype, "hasPassed", () => () => true);
    },
  },
  {
    name: "replaced-records-dropped",
    breaks:
      "a key's last record from before the history is dropped while the change that replaced it is retained",
    invariants: [22],
    detectors: [testFile("contract/storage.long")],
    apply() {
      override(ReplacedRecords.prototype, "writes", () => () => []);
    },
  },
  {
    name: "snapshot-without-results",
    breaks: "a snapshot leaves out the exactly-once table",
    invariants: [18],
    detectors: [SWARM],
    apply() {
      override(
        PinnedState.prototype,
        "snapshotRows",
        (rows) =>
          function* (start) {
            if (start.table !== "executed") yield* rows(start);
          },
      );
    },
  },
  {
    name: "duplicates-executed",
    breaks: "a repeated request is executed again",
    invariants: [20],
    detectors: [SWARM],
    apply() {
      override(ExactlyOnce.prototype, "record", () => () => {});
    },
  },
  {
    name: "condition-ignored",
    breaks: "a change is made whether its condition holds or not",
    invariants: [21],
    detectors: [SWARM],
    apply() {
      override(condition, "conditionFailure", () => () => undefined);
    },
  },
  {
    name: "refused-not-taken-back",
    breaks: "the steps of a transaction before a refused one stay done",
    invariants: [22],
    detectors: [SWARM],
    apply() {
      override(Draft.prototype, "undo", () => function* () {});
    },
  },
  {
    name: "clearing-takes-newer-keys",
    breaks: "the later steps of a range delete also remove keys that were written after it",
    invariants: [22],
    detectors: [testFile("node/runtime/groups/clearing.long"), SWARM],
    apply() {
      override(clearings, "covers", (covers) => (one, key) => covers(one, key, { modRevision: 0 }));
    },
  },
  {
    name: "covered-keys-are-read",
    breaks: "a range shows the keys that a range delete has yet to remove",
    invariants: [22],
    detectors: [testFile("node/runtime/groups/clearing.long"), SWARM],
    apply() {
      override(clearings, "meetsClearing", () => () => false);
    },
  },
  {
    name: "past-shows-half-a-delete",
    breaks: "the history shows a late removal at its own revision, not at that of its range delete",
    invariants: [22],
    detectors: [testFile("node/runtime/groups/clearing.long"), SWARM, SHARD_SWARM],
    apply() {
      override(changeRecord, "asInEffect", () => (change) => change);
    },
  },
  {
    name: "only-the-present-awaits-a-delete",
    breaks: "reads of a revision, and watches from now, do not wait for the steps of a range delete",
    invariants: [22],
    detectors: [testFile("node/runtime/groups/clearing.long"), SWARM, SHARD_SWARM],
    apply() {
      override(
        hiddenSteps,
        "awaitsSteps",
        (awaits) => (request, store, clock) =>
          request.kind !== "watch" && !("revision" in request) && awaits(request, store, clock),
      );
    },
  },
  {
    name: "covered-key-is-overwritten",
    breaks: "a write finds the old record of a key that a range delete has yet to remove",
    invariants: [22],
    detectors: [testFile("node/runtime/groups/clearing.long"), SWARM],
    apply() {
      override(clearRange, "removeNamed", () => function* () {});
    },
  },
  {
    name: "read-in-mid-slot",
    breaks: "a node does not know that a slot is applied in part",
    invariants: [14],
    detectors: [testFile("node/runtime/state/state")],
    apply() {
      overrideGetter(State.prototype, "isMidSlot", () => false);
    },
  },
  {
    name: "result-forgotten-at-the-deadline",
    breaks: "a result is kept only until the deadline of its request",
    invariants: [24],
    detectors: [SWARM],
    apply() {
      override(ExactlyOnce.prototype, "record", (record) => (at, history, executed) => {
        const deadlineMs = executed.identity.deadlineMs - RESULT_GRACE_MS;
        record(at, history, { ...executed, identity: { ...executed.identity, deadlineMs } });
      });
    },
  },
  {
    name: "expires-early",
    breaks: "keys and leases expire 50 ms early",
    invariants: [25],
    detectors: [SWARM],
    apply() {
      overrideGetter(Expiries.prototype, "first", (due) => due && { ...due, atMs: due.atMs - 50 });
    },
  },
  {
    name: "new-leader-ahead",
    breaks: "the clock of a new leader begins ten seconds ahead",
    invariants: [25],
    detectors: [SWARM],
    apply() {
      override(
        ClusterTimeEstimate.prototype,
        "successionMs",
        (timeMs) => (nowMs) => timeMs(nowMs) && timeMs(nowMs) + 10_000,
      );
    },
  },
  {
    name: "nothing-due-while-idle",
    breaks: "keys and leases do not expire in an idle cluster",
    invariants: [25],
    detectors: [SWARM],
    apply() {
      overrideGetter(Machine.prototype, "dueMs", () => Number.POSITIVE_INFINITY);
    },
  },
  {
    name: "history-forgotten-too-early",
    breaks: "a compaction also drops the changes that must be kept",
    invariants: [],
    detectors: [SWARM],
    apply() {
      override(
        Compaction.prototype,
        "lastBefore",
        (lastBefore) => () => lastBefore(Number.POSITIVE_INFINITY),
      );
    },
  },
  {
    name: "iteration-unbounded",
    breaks: "a read of the past does all of its work in one iteration",
    invariants: [43],
    detectors: [testFile("core/kv/history/past-range")],
    apply() {
      overrideGetter(WorkBudget.prototype, "isSpent", () => false);
    },
  },
];
