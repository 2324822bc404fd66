import { randomBytes } from "node:crypto";
import * as freshness from "../../../src/client/arguments/freshness.ts";
import { Directory } from "../../../src/client/calls/directory.ts";
import { executorOf } from "../../../src/client/calls/target.ts";
import { present } from "../../../src/core/base/assert.ts";
import { type Ballot, ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { Writer } from "../../../src/core/calls/writer.ts";
import { Draft } from "../../../src/core/kv/draft.ts";
import { ExactlyOnce } from "../../../src/core/kv/exactly-once/exactly-once.ts";
import * as event from "../../../src/core/kv/history/change-record.ts";
import { Machine } from "../../../src/core/kv/machine.ts";
import * as revisions from "../../../src/core/kv/operations/advance-revision.ts";
import * as execution from "../../../src/core/kv/operations/execute.ts";
import * as location from "../../../src/core/kv/shards/location.ts";
import { EMPTY_MAP } from "../../../src/core/kv/shards/map.ts";
import * as mapChange from "../../../src/core/kv/shards/map-change.ts";
import { type MoveStep, MoveSteps } from "../../../src/core/kv/shards/move-step.ts";
import { type MovePart, OwnedShards } from "../../../src/core/kv/shards/owned-shards.ts";
import { PageMaker } from "../../../src/core/kv/shards/page-maker.ts";
import * as plans from "../../../src/core/kv/shards/plans.ts";
import * as walk from "../../../src/core/kv/shards/walk.ts";
import * as refusals from "../../../src/core/kv/shards/write-refusal.ts";
import { CommitQueue } from "../../../src/node/runtime/base/commit-queue.ts";
import { BorrowedClock } from "../../../src/node/runtime/groups/borrowed-clock.ts";
import { Groups } from "../../../src/node/runtime/groups/groups.ts";
import { LeaderPlacement } from "../../../src/node/runtime/leading/leader-placement.ts";
import * as shardReads from "../../../src/node/runtime/reads/shard-reads.ts";
import { ClusterClock } from "../../../src/node/runtime/replica/cluster-clock.ts";
import { ProposalOrder } from "../../../src/node/runtime/writes/proposal-order.ts";
import { override, overrideGetter } from "../../framework/override.ts";
import { type Detector, explorer, type Mutant, SHARD_SWARM, testFile } from "./mutant.ts";

const MOVE = explorer("shard-move");
const TIME = explorer("shard-time");
const RARE_SHARD_SWARM: Detector = { kind: "shard-swarm", seeds: 200 };
const RETURN = explorer("shard-return");

/** Changes each step of a move before a group takes it. */
function rewriteSteps(rewrite: (step: MoveStep, part: MovePart) => MoveStep): void {
  let part: MovePart | undefined;
  override(execution, "execute", (execute) => (operation, draft) => {
    part = draft.ownedShards.part;
    return execute(operation, draft);
  });
  override(
    MoveSteps.prototype,
    "take",
    (take) => (step) => take(part === undefined ? step : rewrite(step, part)),
  );
}

const UNNUMBERED: readonly Omit<Mutant, "invariants">[] = [
  {
    name: "group-votes-before-write",
    breaks: "in every group but home, promises and votes leave before they are on disk",
    detectors: [SHARD_SWARM],
    apply() {
      override(
        CommitQueue.prototype,
        "add",
        (add) => (group, effects) => add(group, effects) && group === ROOT_GROUP,
      );
    },
  },
  {
    name: "adopted-before-release",
    breaks: "the target group serves as soon as its copy has caught up",
    detectors: [MOVE, SHARD_SWARM],
    apply() {
      override(PageMaker.prototype, "make", (make) => (epoch, cursor) => {
        const page = make(epoch, cursor);
        return page?.next.isCaughtUp
          ? { ...page, release: { revision: page.next.changes.row, timeMs: 0 } }
          : page;
      });
    },
  },
  {
    name: "late-page-taken",
    breaks: "the target group takes a page that is not the next one",
    detectors: [MOVE],
    apply() {
      rewriteSteps((step, part) => {
        if (step.kind !== "copy" || part.kind !== "copying") return step;
        return { ...step, page: { ...step.page, next: { ...step.page.next, pages: part.cursor.pages + 1 } } };
      });
    },
  },
  {
    name: "old-move-begun-again",
    breaks: "a late step of an earlier move counts as one of a new move",
    detectors: [RETURN],
    apply() {
      rewriteSteps((step, { move: { epoch } }) =>
        step.move.epoch < epoch ? { ...step, move: { ...step.move, epoch: epoch + 1 } } : step,
      );
    },
  },
  {
    name: "release-cancelled",
    breaks: "a source group serves released shards again, although the target group is not lost",
    detectors: [explorer("shard-cancel")],
    apply: () => rewriteSteps((step) => (step.kind === "cancel" ? { ...step, kind: "reclaim" } : step)),
  },
  {
    name: "lost-group-without-grace",
    breaks: "the shards of a lost group are served elsewhere while its members may still serve them",
    detectors: [testFile("node/runtime/groups/lost-groups.long")],
    apply: () => override(Groups.prototype, "isGraceOver", () => () => true),
  },
  {
    name: "results-left-behind",
    breaks: "the exactly-once table does not move with the shards",
    detectors: [MOVE, SHARD_SWARM],
    apply: () => override(ExactlyOnce.prototype, "inherit", () => () => undefined),
  },
  {
    name: "acknowledgements-left-behind",
    breaks: "results move with the shards, but acknowledgements do not",
    detectors: [MOVE, SHARD_SWARM],
    apply: () =>
      override(
        ExactlyOnce.prototype,
        "inherit",
        (inherit) => (slot, record, timeMs) => inherit(slot, { ...record, acknowledged: 0 }, timeMs),
      ),
  },
  {
    name: "sequence-per-group",
    breaks: "a client numbers its requests for each group by itself",
    detectors: [SHARD_SWARM],
    apply() {
      let map = EMPTY_MAP;
      const writers = new WeakMap<Writer, { readonly client: Uint8Array; readonly sequences: number[] }>();
      override(Directory.prototype, "learnMap", (learnMap, directory) => (content) => {
        learnMap(content);
        map = directory.shards.map;
      });
      override(Writer.prototype, "begin", (begin, writer) => (operation, repeatableMs) => {
        const { client, sequences } = writers.get(writer) ?? {
          client: randomBytes(16),
          sequences: [] as number[],
        };
        const { group = 0 } = executorOf(operation);
        const id = typeof group === "number" ? group : group(map);
        const sequence = (sequences[id] ?? 0) + 1;
        sequences[id] = sequence;
        writers.set(writer, { client, sequences });
        return begin(operation, repeatableMs, { identity: { client, sequence, repeatableMs } });
      });
    },
  },
  {
    name: "write-after-release",
    breaks: "the source group executes a request that its log holds behind the release",
    detectors: [MOVE, SHARD_SWARM],
    apply: () =>
      override(
        refusals,
        "writeRefusal",
        (refusal) => (ownedShards, operation) =>
          ownedShards.part?.kind === "released" ? undefined : refusal(ownedShards, operation),
      ),
  },
  {
    name: "moved-is-stored",
    breaks: "the answer `moved` is stored as the result of a request",
    detectors: [MOVE],
    apply() {
      const { writeRefusal } = refusals;
      override(refusals, "writeRefusal", () => () => undefined);
      override(
        execution,
        "execute",
        (execute) =>
          function* (operation, draft) {
            const failure =
              operation.kind === "move-step" ? undefined : writeRefusal(draft.ownedShards, operation);
            return failure === undefined ? yield* execute(operation, draft) : { kind: "failure", failure };
          },
      );
    },
  },
  {
    name: "read-after-release",
    breaks: "the source group answers reads of shards that it has released",
    detectors: [MOVE, SHARD_SWARM],
    apply: () =>
      override(
        shardReads,
        "readRefusal",
        (refusal) => (ownedShards, request) =>
          request.kind === "get" && ownedShards.transfers.length > 0
            ? undefined
            : refusal(ownedShards, request),
      ),
  },
  {
    name: "ttl-left-behind",
    breaks: "a key loses its time to live in a move",
    detectors: [TIME, SHARD_SWARM],
    apply: () =>
      override(Draft.prototype, "place", (place) => (row) => place({ ...row, expiresMs: undefined })),
  },
  {
    name: "touch-not-copied",
    breaks: "a copy misses the touch of a key that it has passed",
    detectors: [TIME],
    apply: () => override(event, "touchedKey", () => () => undefined),
  },
  {
    name: "compacted-during-copy",
    breaks: "the source group compacts changes that the copy has yet to follow",
    detectors: [TIME],
    apply: () => overrideGetter(OwnedShards.prototype, "pinned", () => Number.POSITIVE_INFINITY),
  },
  {
    name: "adopted-in-the-past",
    breaks: "the target group serves before its time has reached the source group's",
    detectors: [TIME],
    apply() {
      override(PageMaker.prototype, "make", (make) => (epoch, cursor) => {
        const page = make(epoch, cursor);
        return page && { ...page, release: page.release && { ...page.release, timeMs: 0 } };
      });
    },
  },
  {
    name: "stale-history-continues-anywhere",
    breaks: "a later page of a stale history may come from a replica that lacks the earlier page",
    detectors: [SHARD_SWARM],
    apply() {
      override(freshness, "continuedFrom", () => (options) => options);
    },
  },
  {
    name: "group-stamps-with-any-clock",
    breaks:
      "a group's leader stamps with a clock of the root group that is outdated, or has left no trace in its log",
    detectors: [RARE_SHARD_SWARM],
    apply() {
      overrideGetter(ClusterClock.prototype, "isLogged", () => true);
      overrideGetter(BorrowedClock.prototype, "unconfirmedSinceMs", () => undefined);
      // Nor does the root group's new leader stamp a batch at once.
      let proposing: Ballot | undefined;
      overrideGetter(Machine.prototype, "stampBallot", (stampBallot) => proposing ?? stampBallot);
      override(ProposalOrder.prototype, "next", (next) => (stamp) => {
        proposing = stamp.stampBallot;
        const proposal = next(stamp);
        proposing = undefined;
        return proposal;
      });
    },
  },
  {
    name: "recovery-outruns-restore",
    breaks:
      "a recovered group continues at 1,000 times the cluster time, above the revisions of a later restore",
    detectors: [RARE_SHARD_SWARM],
    apply: () => override(revisions, "revisionAfterLoss", () => (wallMs) => 1000 * Math.floor(wallMs)),
  },
  {
    name: "revision-not-raised",
    breaks: "the target group goes on from its own revision",
    detectors: [MOVE],
    apply: () => override(Draft.prototype, "takeRevisionAbove", (take) => () => take(0)),
  },
  {
    name: "rows-not-forgotten",
    breaks: "the source group keeps the rows of shards that have left",
    detectors: [MOVE],
    apply: () => override(walk, "keysInScope", () => () => ({ keys: [], nextKey: undefined })),
  },
  {
    name: "watch-passes-release",
    breaks: "a watch stays at the source group when its shards leave",
    detectors: [SHARD_SWARM],
    apply() {
      override(shardReads, "watchEnd", (watchEnd) => (ownedShards, request) => {
        const end = watchEnd(ownedShards, request);
        return typeof end === "number" ? Number.POSITIVE_INFINITY : end;
      });
    },
  },
  {
    name: "past-before-arrival",
    breaks: "the target group answers reads of the time before a key came to it",
    detectors: [SHARD_SWARM],
    apply: () =>
      override(shardReads, "changesSinceArrival", () => (_ownedShards, _request, events) => events),
  },
  {
    name: "shards-without-home",
    breaks: "a node serves shards however old its copy of the principals is",
    detectors: [testFile("node/runtime/groups/groups")],
    apply: () => overrideGetter(ClusterClock.prototype, "isCurrent", () => true),
  },
  {
    name: "leaders-not-spread",
    breaks: "a leader never hands a group over for balance",
    detectors: [testFile("node/runtime/groups/groups")],
    apply: () => override(LeaderPlacement.prototype, "handOver", () => () => 0),
  },
  {
    name: "epoch-skipped",
    breaks: "a change of the map raises its epoch by two",
    detectors: [SHARD_SWARM],
    apply: () =>
      override(
        mapChange,
        "changedMap",
        (changed) => (map, changes) => changed({ ...map, epoch: map.epoch + 1 }, changes),
      ),
  },
  {
    name: "shards-dealt-anew",
    breaks: "a spread ignores where the shards are",
    detectors: [testFile("core/kv/shards/plans")],
    apply: () =>
      override(
        plans,
        "balanced",
        () => (current, groups) =>
          current.map((_, shard) => present(groups[shard % groups.length], "there are groups")),
      ),
  },
  {
    name: "tags-mixed",
    breaks: "a request may take keys of several tags",
    detectors: [testFile("core/kv/shards/shard")],
    apply: () =>
      override(
        location,
        "locateTogether",
        (locate) => (prefixes, intervals) => locate(prefixes, intervals.slice(0, 1)),
      ),
  },
];

/** The rules of docs/concepts/sharding.md. */
export const SHARD_MUTANTS: readonly Mutant[] = UNNUMBERED.map((mutant) => ({ ...mutant, invariants: [] }));
