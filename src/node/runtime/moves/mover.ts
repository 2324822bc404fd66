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
import { changedMap, mapOperation, supportedChanges } from "../../../core/kv/shards/map-change.ts";
import type { Errand as MoveErrand } from "../../../core/kv/shards/move-progress.ts";
import { MoveProgress, stageOf } from "../../../core/kv/shards/move-progress.ts";
import { MOVE_STEP } from "../../../core/kv/shards/move-step.ts";
import { MOVE_PART } from "../../../core/kv/shards/owned-shards.ts";
import { COPY_PAGE } from "../../../core/kv/shards/page.ts";
import { hasMajority, holdRelease, placementPlan } from "../../../core/kv/shards/placement.ts";
import type { ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { Request } from "../../../core/wire/request-messages.ts";
import { LINEARIZABLE } from "../../../core/wire/request-messages.ts";
import type { Groups } from "../groups/groups.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Router } from "../requests/router.ts";
import { OwnRequests } from "../writes/encoded-command.ts";
import { type Measure, MoveRoom, measureRequest } from "./move-room.ts";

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
/** An alarm is raised if a move gets no response for this long. A move that has had no space for as long is canceled. */
const STUCK_MS = 30_000;

type Errand = MoveErrand | Measure;

const BEGIN: MapChange = { kind: "begin-move" };

type Context = Pick<NodeBase, "alarms" | "clock" | "log" | "random" | "roster">;

/**
 * Runs on the root group's leader and moves shards to their targets in the map, one move and one request at a time. No
 * further throttling is needed, since each page waits for a commit alongside client writes.
 */
export class Mover {
  readonly #context: Context;
  readonly #groups: Groups;
  readonly #router: Router;
  readonly #commands: OwnRequests;
  readonly #room: MoveRoom;
  /** Since when a move has waited for disk space. */
  #shortSinceMs: number | undefined;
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

  constructor(context: Context, groups: Groups, router: Router) {
    this.#groups = groups;
    this.#router = router;
    this.#context = context;
    this.#room = new MoveRoom(groups);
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
    if (this.#awaited?.kind === "step") this.#progress?.onFailure(this.#awaited);
    const next = home.time.isLeading ? this.#nextErrand(map, nowMs) : undefined;
    const errand = typeof next === "string" ? undefined : next;
    if (errand?.kind !== "measure") this.#noteShortage(typeof next === "string" ? next : undefined, nowMs);
    if (errand === undefined || this.#isIdle) this.#noteAnswer(nowMs);
    this.#isIdle = errand === undefined;
    this.#attemptMs =
      this.#awaited === undefined ? this.#attemptMs : Math.min(2 * this.#attemptMs, ATTEMPT_MS_MAX);
    this.#awaited = errand;
    if (errand === undefined) {
      if (next === undefined) this.#progress = undefined;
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

  /** A string says why a move has to wait for disk space. */
  #nextErrand(map: ShardMap, nowMs: number): Errand | string | undefined {
    const { move } = map;
    if (move !== undefined) {
      if (this.#progress?.move.epoch !== move.epoch) this.#progress = new MoveProgress(move);
      const isServed = (id: GroupId): boolean => isLost(map, id) && !this.#groups.isGraceOver(id);
      if (isServed(move.from) || isServed(move.to)) return undefined;
      const errand = this.#progress.next(stageOf(map, move));
      const isInBulk =
        errand.kind === "read-page" && errand.cursor.pages > 0 && errand.cursor.nextKey !== undefined;
      const shortage = isInBulk && !isLost(map, move.from) ? this.#room.shortage(map, move) : undefined;
      if (shortage === undefined) return errand;
      // The source group cannot compact during a move, so it must not wait forever.
      if (nowMs - (this.#shortSinceMs ?? nowMs) < STUCK_MS) return shortage;
      this.#context.log("warning", "move_canceled", { because: shortage });
      return { kind: "change-map", changes: [{ kind: "cancel-moves" }] };
    }
    const release = holdRelease(
      map,
      this.#context.roster.members.map(({ id }) => id),
    );
    if (release.length > 0) return { kind: "change-map", changes: release };
    const drops = this.#drops(map, nowMs);
    const isPlanned = map.prefixes.some((prefix) => misplacedCount(prefix) > 0);
    const changes = isPlanned ? [BEGIN] : this.#placement(map, nowMs);
    const obstacle = changes.length === 0 ? undefined : this.#obstacle(map, isPlanned ? [] : changes, nowMs);
    const all = obstacle === undefined ? [...drops, ...changes] : drops;
    return all.length === 0 ? obstacle : { kind: "change-map", changes: all };
  }

  /** What keeps the first move after this plan from beginning. The keys of a lost group are unavailable until they have moved. */
  #obstacle(before: ShardMap, plan: readonly MapChange[], nowMs: number): Errand | string | undefined {
    const map = changedMap(before, [...plan, BEGIN]);
    if (typeof map === "string" || map.move === undefined || isLost(map, map.move.from)) return undefined;
    const source = groupOf(map, map.move.from);
    // Such shards cannot be measured. The move begins, so that operators see what it waits for.
    if (source !== undefined && !hasMajority(source.members, this.#groups.answering)) return undefined;
    return this.#room.check(map, map.move, nowMs);
  }

  #noteShortage(text: string | undefined, nowMs: number): void {
    const { alarms } = this.#context;
    this.#shortSinceMs = text === undefined ? undefined : (this.#shortSinceMs ?? nowMs);
    if (text === undefined) alarms.clear("move_stuck", "space");
    else alarms.raise("move_stuck", `${text}: free some, or run kvadm shard cancel`, "space");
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
    const { machine } = home.state;
    const isNeeded = [...machine.sideLog.holds.live(machine).values()].some(
      ({ mapEpoch }) => mapEpoch < epoch,
    );
    return isNeeded && hasMajority(members, answering) ? RETIRED_MS_MAX : RETIRED_MS;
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
    if (errand.kind === "measure") return { ...asked, ...measureRequest(errand) };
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
    if (body.kind === "failure" && errand.kind === "step") this.#progress?.onFailure(errand);
    if (body.kind === "shards") {
      const page = decodeShape(COPY_PAGE, body.content);
      if (typeof page !== "string") this.#progress?.onPage(page);
      return typeof page !== "string";
    }
    if (body.kind === "range" && body.usage !== undefined) {
      this.#room.onMeasured(body.usage);
      return true;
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
