import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { GROUPS_MAX } from "../../../core/base/limits.ts";
import { decodeShape, encodeShape } from "../../../core/base/shape.ts";
import { HOLD_MS } from "../../../core/kv/backup-holds.ts";
import type { Operation } from "../../../core/kv/command.ts";
import type { ShardMap } from "../../../core/kv/shards/map.ts";
import { groupOf, isInUse, isLost, misplacedCount } from "../../../core/kv/shards/map.ts";
import type { MapChange } from "../../../core/kv/shards/map-change.ts";
import { mapOperation, supportedChanges } from "../../../core/kv/shards/map-change.ts";
import type { Errand } from "../../../core/kv/shards/move-progress.ts";
import { MoveProgress, stageOf } from "../../../core/kv/shards/move-progress.ts";
import { MOVE_STEP } from "../../../core/kv/shards/move-step.ts";
import { MOVE_PART } from "../../../core/kv/shards/owned-shards.ts";
import { COPY_PAGE } from "../../../core/kv/shards/page.ts";
import { placementPlan } from "../../../core/kv/shards/placement.ts";
import type { ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import { LINEARIZABLE } from "../../../core/wire/request-messages.ts";
import type { NodeContext } from "../node-context.ts";
import type { Router } from "../requests/router.ts";
import { OwnRequests } from "../requests/writes/encoded-command.ts";
import type { Groups } from "./groups.ts";

/** The initial request timeout. It is short because clients may wait for the move, and doubles for slow paths. */
const ATTEMPT_MS = 600;
const ATTEMPT_MS_MAX = 20_000;
const RETRY_MS = 20;
/** How often an idle mover checks for work. */
const LOOK_MS = 1_000;
/** A retired, empty group is retained this long, so that watches can read its final changes. */
const RETIRED_MS = 30_000;
/** The group is retained up to this long if a live backup has not saved these changes yet. */
const RETIRED_MS_MAX = HOLD_MS / 2;
/** Placement waits for the membership to be stable this long, because replacing a member takes two changes. */
const STEADY_MS = 10_000;
/** It waits this long for a joining member. One that never starts must not block the repair of groups. */
const JOINING_MS = 300_000;
/** An alarm is raised if a move gets no response for this long. */
const STUCK_MS = 30_000;

/**
 * Runs on the root group's leader and moves shards to their targets in the map, one move and one request at a time. No
 * further throttling is needed, since each page waits for a commit alongside client writes.
 */
export class Mover {
  readonly #context: NodeContext;
  readonly #groups: Groups;
  readonly #router: Router;
  readonly #commands: OwnRequests;
  /** When each retired group was first seen empty, and the map epoch at that time. */
  readonly #emptySince = new Map<GroupId, { readonly sinceMs: number; readonly epoch: number }>();
  #progress: MoveProgress | undefined;
  #awaited: Errand | undefined;
  #attemptMs = ATTEMPT_MS;
  /** No request is sent before this time, unless the pending reply arrives. */
  #nextMs = 0;
  #answeredMs = 0;
  /** The map's epoch at the last check, and whether there was nothing to do. */
  #epoch = 0;
  #isIdle = false;
  #steady = { changes: -1, sinceMs: 0 };

  constructor(context: NodeContext, groups: Groups, router: Router) {
    this.#groups = groups;
    this.#router = router;
    this.#context = context;
    this.#commands = new OwnRequests(context.random);
  }

  /** Call at the end of each iteration. Returns true if it issued a request, which requires another iteration. */
  run(): boolean {
    const { map, home } = this.#groups;
    if (map.groups.length === 0) return false;
    const nowMs = this.#context.clock.nowMs();
    // Stop waiting for an unresponsive group once the map has been repaired.
    const isOutdated = this.#awaited?.kind !== "change-map" && map.epoch !== this.#epoch;
    if (nowMs < this.#nextMs && !isOutdated) return false;
    this.#epoch = map.epoch;
    if (this.#awaited !== undefined) this.#progress?.onFailure(this.#awaited);
    const errand = home.time.isLeading ? this.#nextErrand(map, nowMs) : undefined;
    if (errand === undefined || this.#isIdle) this.#noteAnswer(nowMs);
    this.#isIdle = errand === undefined;
    this.#attemptMs =
      this.#awaited === undefined ? this.#attemptMs : Math.min(2 * this.#attemptMs, ATTEMPT_MS_MAX);
    this.#awaited = errand;
    if (errand === undefined) {
      this.#progress = undefined;
      // A follower checks often during a move, because it may have to take over.
      this.#nextMs = nowMs + (map.move === undefined ? LOOK_MS : RETRY_MS);
      return false;
    }
    this.#nextMs = nowMs + this.#attemptMs;
    if (errand.kind !== "change-map" && nowMs - this.#answeredMs > STUCK_MS)
      this.#context.alarms.raise(
        "move_stuck",
        `a shard move is waiting for group ${errand.group}, which needs a majority of its members and free disk space: kvadm doctor explains how to recover`,
      );
    this.#router.ask(this.#requestOf(errand, map), (body) => this.#onAnswer(errand, body));
    return true;
  }

  #nextErrand(map: ShardMap, nowMs: number): Errand | undefined {
    const { move } = map;
    if (move !== undefined) {
      if (this.#progress?.move.epoch !== move.epoch) this.#progress = new MoveProgress(move);
      const isServed = (id: GroupId): boolean => isLost(map, id) && !this.#groups.isGraceOver(id);
      if (isServed(move.from) || isServed(move.to)) return undefined;
      return this.#progress.next(stageOf(map, move));
    }
    const changes = this.#drops(map, nowMs);
    if (map.prefixes.some((prefix) => misplacedCount(prefix) > 0)) changes.push({ kind: "begin-move" });
    else changes.push(...this.#placement(map, nowMs));
    return changes.length === 0 ? undefined : { kind: "change-map", changes };
  }

  #drops(map: ShardMap, nowMs: number): MapChange[] {
    // After a canceled move, a retired group keeps its shards.
    for (const id of this.#emptySince.keys())
      if (groupOf(map, id)?.isRetired !== true || isInUse(map, id)) this.#emptySince.delete(id);
    for (const { id, isRetired } of map.groups)
      if (isRetired && !this.#emptySince.has(id) && !isInUse(map, id))
        this.#emptySince.set(id, { sinceMs: nowMs, epoch: map.epoch });
    return [...this.#emptySince]
      .filter(([id, { sinceMs, epoch }]) => isLost(map, id) || nowMs - sinceMs >= this.#stayMs(id, epoch))
      .map(([id]) => ({ kind: "drop-group", id }));
  }

  /** How long to keep a group that has been empty since this epoch. Without a quorum it is of no use to a backup. */
  #stayMs(id: GroupId, epoch: number): number {
    const { map, home, answering } = this.#groups;
    const members = groupOf(map, id)?.members ?? [];
    const hasMajority = 2 * members.filter((member) => answering.includes(member)).length > members.length;
    const { machine } = home.state;
    const isNeeded = [...machine.sideLog.holds.live(machine).values()].some(
      ({ mapEpoch }) => mapEpoch < epoch,
    );
    return isNeeded && hasMajority ? RETIRED_MS_MAX : RETIRED_MS;
  }

  #placement(map: ShardMap, nowMs: number): readonly MapChange[] {
    const { changes, members } = this.#context.roster;
    if (changes !== this.#steady.changes) this.#steady = { changes, sinceMs: nowMs };
    const joining = members.filter(({ role }) => role === "joining").map(({ id }) => id);
    const isSteady = nowMs - this.#steady.sinceMs >= (joining.length === 0 ? STEADY_MS : JOINING_MS);
    if (!isSteady || map.groups.length >= GROUPS_MAX) return [];
    const available = this.#groups.answering.filter((id) => !joining.includes(id));
    const learners = members.filter(({ role }) => role === "learner").map(({ id }) => id);
    const plan = placementPlan(map, { members: members.map(({ id }) => id), available, learners });
    return supportedChanges(plan, this.#groups.home.state.machine.clusterVersion);
  }

  #requestOf(errand: Errand, { epoch }: ShardMap): Request {
    const asked = { id: 0, timeoutMs: this.#attemptMs };
    if (errand.kind === "read-page")
      return { ...errand, ...asked, kind: "copy-page", consistency: LINEARIZABLE };
    const [group, operation]: [GroupId, Operation] =
      errand.kind === "step"
        ? [errand.group, { kind: "move-step", step: encodeShape(MOVE_STEP, errand.step) }]
        : [ROOT_GROUP, mapOperation(epoch, errand.changes)];
    const command = this.#commands.make(operation, this.#groups.home.time.timeMs).bytes;
    return { ...asked, kind: "mutate", group, command, forwarded: false };
  }

  #onAnswer(errand: Errand, body: ReplyBody): void {
    if (errand !== this.#awaited) return;
    const nowMs = this.#context.clock.nowMs();
    // A request that timed out stays in `#awaited`, so that the next one gets a longer timeout.
    if (body.kind === "failure" && nowMs >= this.#nextMs) return;
    this.#awaited = undefined;
    const isUseful = this.#learn(errand, body);
    this.#nextMs = isUseful ? 0 : nowMs + RETRY_MS;
    if (isUseful) this.#noteAnswer(nowMs);
  }

  /** Returns false if the reply does not advance the move. */
  #learn(errand: Errand, body: ReplyBody): boolean {
    if (body.kind === "failure") this.#progress?.onFailure(errand);
    if (body.kind === "shards") {
      const page = decodeShape(COPY_PAGE, body.content);
      if (typeof page !== "string") this.#progress?.onPage(page);
      return typeof page !== "string";
    }
    if (body.kind !== "result") return false;
    if (errand.kind !== "step" || body.result.kind !== "move-step") return true;
    const part = decodeShape(MOVE_PART, body.result.part ?? EMPTY_BYTES);
    return typeof part !== "string" && this.#progress?.onPart(errand.group, part) === true;
  }

  #noteAnswer(nowMs: number): void {
    this.#answeredMs = nowMs;
    this.#attemptMs = Math.max(ATTEMPT_MS, 0.9 * this.#attemptMs);
    this.#context.alarms.clear("move_stuck");
  }
}
