import { assert } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { failure } from "../../../core/base/errors.ts";
import { type GroupId, NOBODY, type NodeId, ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { HEARTBEAT_MS, PAST_MOVES_MAX, ROOT_AGE_MS_MAX, ROOT_STAMP_MS } from "../../../core/base/limits.ts";
import { encodeShape } from "../../../core/base/shape.ts";
import { revisionAfterLoss } from "../../../core/kv/operations/advance-revision.ts";
import { groupOf, type ShardGroup, type ShardMap } from "../../../core/kv/shards/map.ts";
import { leftoverOf } from "../../../core/kv/shards/move-progress.ts";
import { MOVE_STEP } from "../../../core/kv/shards/move-step.ts";
import { movedAway } from "../../../core/kv/shards/owned-shards.ts";
import type { CopyCursor, CopyPage } from "../../../core/kv/shards/page.ts";
import { emptyLastPage, PageMaker } from "../../../core/kv/shards/page-maker.ts";
import { preferredLeaders } from "../../../core/kv/shards/placement.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import { LINEARIZABLE } from "../../../core/wire/request-messages.ts";
import type { GroupStatus } from "../../../core/wire/status-messages.ts";
import { OWN_LINK } from "../access/link-rights.ts";
import { QUIESCENT_HEARTBEAT_MS } from "../members/root-quiescence.ts";
import type { ClusterClock } from "../replica/cluster-clock.ts";
import { examineDisks, examineFiles } from "../space/disk-condition.ts";
import { OwnRequests } from "../writes/encoded-command.ts";
import { Defragmenter } from "./defragmenter.ts";
import type { Group } from "./group.ts";
import type { GroupHost } from "./group-context.ts";
import { HostedGroup } from "./hosted-group.ts";
import { RootTimeBound } from "./root-time-bound.ts";

/** All groups other than the root group tick together, once for each heartbeat, so that their heartbeats share packets. */
const GROUP_TICK_MS = HEARTBEAT_MS + 2;
/** The retry delay after a resource limit prevented adding a group. */
const ADD_PAUSE_MS = 5_000;

/** A node that has not learned of a group's loss serves it until its copy of the root group is too old. This adds a margin. */
const GRACE_PERIOD_MS = ROOT_AGE_MS_MAX + 2_000;

const DISK_TICK_MS = 250;
const FILES_CHECK_MS = 3_000;
/** If the root group's timestamp is overdue by this long, the node polls the root group at this interval. */
const CONFIRM_MS = 2_000;

export const ROOT_GROUP_UNAVAILABLE = failure(
  "no_leader",
  "not_applied",
  "this node has not heard from the root group recently, so it serves no shards; try another node, or see kvadm status",
);

/** The groups hosted on this node: the root group, and those that the shard map assigns to it. */
export class Groups {
  readonly home: Group;
  readonly defragmenter: Defragmenter;
  readonly timeBound: RootTimeBound;
  readonly #time: ClusterClock;
  readonly #context: GroupHost;
  readonly #chosenAtStart: Slot;
  readonly #commands: OwnRequests;
  readonly #hosted = new Map<GroupId, HostedGroup>();
  /** The groups that got an input in this iteration. */
  readonly #touched = new Set<HostedGroup>();
  /** The groups that are awake or recently were. */
  readonly #awake = new Set<HostedGroup>();
  /** A group removed from the map, and the root group's watermark after the removal. */
  #leaving: { readonly group: Group; readonly below: Slot } | undefined;
  #isRegrouping = false;
  #addsFromMs = Number.NEGATIVE_INFINITY;
  /** The map's groups as of the last time that this node had no group left to add or remove. */
  #followed: ShardMap["groups"] | undefined;
  /** The inputs of the last leader balancing. */
  #spread: { readonly groups: ShardMap["groups"]; readonly alive: string } | undefined;
  /** The cluster time at which this node first saw each lost group of the map as lost. */
  #lostSinceMs: ReadonlyMap<GroupId, number> = new Map();
  readonly #followedRoot: { atMs: number };
  #confirmedMs = Number.NEGATIVE_INFINITY;
  #tickedMs = Number.NEGATIVE_INFINITY;
  #diskTickedMs = Number.NEGATIVE_INFINITY;
  /** No quiescent group has work due before this cluster time. */
  #quiescentUntilMs = 0;
  #filesCheckedMs = Number.NEGATIVE_INFINITY;
  /** The survey round on which that time is based. New measurements may allow a transfer for balance. */
  #surveyRound = 0;

  constructor(context: GroupHost, home: Group, time: ClusterClock) {
    this.home = home;
    this.defragmenter = new Defragmenter(context, this);
    this.#time = time;
    this.timeBound = new RootTimeBound(time, home, context.clock);
    this.#context = context;
    this.#commands = new OwnRequests(context.random);
    this.#followedRoot = { atMs: context.clock.nowMs() };
    this.#chosenAtStart = home.consensus.view.chosen;
    for (const id of context.storage.groups) this.#open(id);
    context.space.watch(() =>
      this.all.map(({ id, state, pendingBytes, snapshots, reclaimer, consensus, writes }) => ({
        ...state.space,
        group: id,
        deletingBytes: writes.order.deletes.unflushedBytes,
        flushed: state.durable,
        proposedBytes: pendingBytes,
        admittedBytes: writes.pendingBytes,
        snapshotBytes: snapshots.unwrittenBytes,
        isQuorumFull: consensus.quorumSpace === "critical" || writes.room.isShort,
        reclaimer,
      })),
    );
  }

  /** As of the last slot of the root group that this node has applied. */
  get map(): ShardMap {
    return this.home.state.machine.ownedShards.map;
  }

  /** The root group comes first. */
  get all(): readonly Group[] {
    return [this.home, ...[...this.#hosted.values()].map(({ group }) => group)];
  }

  /** Whether a group other than the root group needs ticks. */
  get isAwake(): boolean {
    return this.#awake.size > 0;
  }

  /** When the groups need a tick. Regrouping and defragmentation advance one step per tick. */
  dueMs(nowMs: number): number {
    if (this.map.groups !== this.#followed || this.defragmenter.isBusy) return nowMs;
    const homeMs = nowMs + this.home.dueInMs;
    return this.isAwake ? Math.min(homeMs, this.#tickedMs + GROUP_TICK_MS) : homeMs;
  }

  /** Whether no group needs anything before the next quiescent heartbeat. A leader's lease needs a running clock. */
  get mayQuiesce(): boolean {
    const { isSettled, queries, snapshots, state } = this.home;
    if (!isSettled || queries.isWaiting || snapshots.isWriting || this.isAwake) return false;
    if (this.defragmenter.isBusy) return false;
    const dueMs =
      this.#hosted.size > 0 ? Math.min(state.machine.dueMs, this.#quiescentUntilMs) : state.machine.dueMs;
    return state.machine.leaderLeaseMs === 0 && dueMs - this.#time.timeMs > 2 * QUIESCENT_HEARTBEAT_MS;
  }

  /** Whether a state is being written, created or deleted. */
  get isWriting(): boolean {
    return this.#isRegrouping || [...this.all, this.#leaving?.group].some((group) => group?.state.isFlushing);
  }

  /** Whether this node knows the root group's principals and time well enough to serve shards. */
  get isCurrent(): boolean {
    return this.#time.isCurrent || (this.home.queries.ageMs ?? ROOT_AGE_MS_MAX) < ROOT_AGE_MS_MAX;
  }

  /** This node, and the members that have a link to it. */
  get alive(): readonly NodeId[] {
    return [this.#context.self, ...this.home.peerSender.linked];
  }

  /** This node, and the members that have answered recent heartbeats. Meaningful only at the root group's leader. */
  get answering(): readonly NodeId[] {
    return [this.#context.self, ...this.home.answering];
  }

  get stateBytes(): number {
    return this.all.reduce((bytes, { state }) => bytes + state.bytes, 0);
  }

  get statuses(): readonly GroupStatus[] {
    return [{ group: this.home, isQuiescent: false }, ...this.#hosted.values()].map(statusOf);
  }

  /** Returns a non-root group that is about to receive input, or undefined if it is not hosted here. */
  touch(id: GroupId): HostedGroup | undefined {
    const hosted = this.#hosted.get(id);
    if (hosted === undefined) return undefined;
    this.#touched.add(hosted);
    this.#awake.add(hosted);
    return hosted;
  }

  /** Returns a group, root or not, that is about to receive input. */
  get(id: GroupId): Group | undefined {
    return id === ROOT_GROUP ? this.home : this.touch(id)?.group;
  }

  /** Like `get`, but wakes the group first. */
  wake(id: GroupId): Group | undefined {
    if (id === ROOT_GROUP) return this.home;
    const hosted = this.touch(id);
    hosted?.wake();
    return hosted?.group;
  }

  /** Whether every node has stopped serving this lost group, including any that is cut off from the root group. */
  isGraceOver(id: GroupId): boolean {
    const { timeMs } = this.#time;
    return timeMs - (this.#lostSinceMs.get(id) ?? timeMs) >= GRACE_PERIOD_MS;
  }

  /** A page for the move out of a lost group, if this node is its survivor, or if no member survived. Undefined until it may be read. */
  salvage({ id, members }: ShardGroup, epoch: number, cursor: CopyCursor): CopyPage | undefined {
    const { move } = this.map;
    if (move?.epoch !== epoch || move.from !== id || !this.isGraceOver(id)) return undefined;
    if (members.length === 0) return emptyLastPage(cursor, this.#revisionAfterLoss(id, undefined));
    const { state, consensus } = this.touch(id)?.group ?? {};
    if (state === undefined || state.refusal !== undefined || state.applied !== consensus?.view.chosen)
      return undefined;
    return new PageMaker(state, this.#context.bounds).salvage(
      move,
      cursor,
      this.#revisionAfterLoss(id, state.machine.revision),
    );
  }

  /** A group's revision jumps only when it adopts shards, which have the revisions of the root group or of an earlier move. */
  #revisionAfterLoss(id: GroupId, survived: number | undefined): number {
    const { past } = this.map;
    const { revision, wallMs } = this.home.state.machine;
    // The moves out of lost groups each skip ahead. Counting them would add up to more than a later restore skips.
    const adopted = past.filter(({ to }) => to === id).map(({ adoptedAt }) => adoptedAt);
    const isRecorded = survived !== undefined || past.length < PAST_MOVES_MAX || adopted.length > 0;
    const known = Math.max(revision, survived ?? 0, ...adopted);
    return revisionAfterLoss(Math.max(wallMs, this.#time.timeMs), isRecorded ? known : undefined);
  }

  /** Checks that the node's files are in place, unless the last check is younger than this. */
  watchFiles(ageMsMax: number): void {
    const nowMs = this.#context.clock.nowMs();
    if (nowMs - this.#filesCheckedMs < ageMsMax || !this.home.mayUseFiles) return;
    this.#filesCheckedMs = nowMs;
    examineFiles(this.#context);
  }

  /** Checks the disks when due. Returns true if their condition changed and the other members must be notified. */
  watchDisks(): boolean {
    if (!this.#context.space.isDue) return false;
    this.watchFiles(FILES_CHECK_MS);
    const { all } = this;
    const disk = examineDisks(
      this.#context,
      all.map(({ state }) => state),
    );
    const outdated = all.filter(
      (group) => group.disk.fitness !== disk.fitness || group.disk.storesEntries !== disk.storesEntries,
    );
    for (const { id } of outdated) this.wake(id)?.onDisk(disk);
    return outdated.length > 0;
  }

  /** Ticks the groups other than the root group. */
  tick(nowMs: number): void {
    if (this.map.groups !== this.#followed) this.#noteLosses();
    if (this.home.mayUseFiles) {
      if (nowMs - this.#diskTickedMs >= DISK_TICK_MS) this.#lookAfterDisk(nowMs);
      this.defragmenter.tick(nowMs);
      if (this.map.groups !== this.#followed) this.#followMap();
    }
    if (this.map.groups.length > 0) this.#confirmHome(nowMs);
    // If only a read proves that the copy is current, no node has a newer stamp.
    if (
      this.#hosted.size === 0 ||
      (this.isCurrent && this.#time.isLogged && this.timeBound.lagMs !== undefined)
    )
      this.#followedRoot.atMs = nowMs;
    if (this.#hosted.size === 0 || nowMs - this.#tickedMs < GROUP_TICK_MS) return;
    this.#tickedMs = nowMs;
    this.#spreadLeaders();
    this.#followRights();
    for (const hosted of this.#awake) {
      this.#discardLeftover(hosted);
      if (!hosted.isQuiescent) hosted.tick(nowMs);
      this.#touched.add(hosted);
      if (!hosted.isQuiescent) continue;
      this.#awake.delete(hosted);
      this.#quiescentUntilMs = 0;
    }
    if (this.#time.timeMs >= this.#quiescentUntilMs || this.#surveyRound !== this.#context.survey.round)
      this.#lookAfterQuiescent();
  }

  /** Ends the iteration of each group that got an input. True when there is more to do at once. */
  endIteration(): boolean {
    const hasMore = this.home.endIteration();
    // At startup all groups replay their logs. A full iteration for each would make the node unresponsive.
    const { size } = this.#touched;
    for (const hosted of this.#touched) if (!hosted.group.endIteration(size)) this.#touched.delete(hosted);
    return hasMore || this.#touched.size > 0 || this.home.queries.needsIndex;
  }

  /** At a group's leader, deletes the next page of the rows that a canceled move has left there. */
  #discardLeftover(hosted: HostedGroup): void {
    const { state, time, writes } = hosted.group;
    const move = time.canStamp ? leftoverOf(state.machine.ownedShards, this.map) : undefined;
    if (move === undefined) return;
    hosted.wake();
    const step = encodeShape(MOVE_STEP, { kind: "cancel", move });
    writes.admit({ link: OWN_LINK, id: 0 }, this.#commands.make({ kind: "move-step", step }, time.timeMs));
  }

  #lookAfterQuiescent(): void {
    const { timeMs } = this.#time;
    this.#surveyRound = this.#context.survey.round;
    this.#quiescentUntilMs = Number.POSITIVE_INFINITY;
    for (const hosted of this.#hosted.values()) {
      if (hosted.isQuiescent)
        this.#quiescentUntilMs = Math.min(this.#quiescentUntilMs, hosted.lookAfter(timeMs));
      if (!hosted.isQuiescent) this.#awake.add(hosted);
    }
  }

  /**
   * Recomputes the preferred leaders. Wakes the groups when a member has come or gone, because they may lack a leader,
   * or the member may lack their last slots.
   */
  #spreadLeaders(): void {
    const { map, alive } = this;
    const before = this.#spread;
    const { preferred: names } = this.home.state.machine.leaderPolicy;
    const favourites = alive.filter((id) => names.includes(this.#context.roster.nameOf(id)));
    const now = { groups: map.groups, alive: `${alive} ${favourites}` };
    if (before?.groups === now.groups && before.alive === now.alive) return;
    this.#spread = now;
    const leaders = preferredLeaders(map, favourites.length > 0 ? favourites : alive);
    for (const [id, hosted] of this.#hosted) {
      const preferred = leaders.get(id) ?? NOBODY;
      if (preferred !== hosted.preferredLeader || before?.alive !== now.alive) this.wake(id);
      hosted.preferredLeader = preferred;
    }
  }

  /**
   * Exhausted disks store no stamps. A read proves just as well that the copy of the root group is current, so shards
   * stay readable. A group's new leader needs such a read, too.
   */
  #confirmHome(nowMs: number): void {
    const { state, queries } = this.home;
    const isStampLate = this.#time.timeMs - state.machine.timeMs > ROOT_STAMP_MS + CONFIRM_MS;
    const isRepeatDue = nowMs - this.#confirmedMs >= CONFIRM_MS;
    const isAwaited = ({ time: { unconfirmedSinceMs } }: HostedGroup): boolean =>
      unconfirmedSinceMs !== undefined && (isRepeatDue || unconfirmedSinceMs >= this.#confirmedMs);
    if (!(isStampLate && isRepeatDue) && ![...this.#awake].some(isAwaited)) return;
    this.#confirmedMs = nowMs;
    queries.read(
      { link: OWN_LINK, id: 0 },
      { kind: "floor", id: 0, timeoutMs: CONFIRM_MS, consistency: LINEARIZABLE },
    );
  }

  /** Requests that wait at other groups depend on the root group's principals, too. */
  #followRights(): void {
    const { isCurrent } = this;
    for (const { group } of this.#hosted.values())
      if (isCurrent) group.queries.refuseForbidden();
      else group.queries.refuseAll(ROOT_GROUP_UNAVAILABLE);
  }

  #noteLosses(): void {
    const timeMs = Math.max(this.#time.timeMs, this.home.state.machine.timeMs);
    const lost = this.map.groups.filter(({ isLost }) => isLost);
    this.#lostSinceMs = new Map(lost.map(({ id }) => [id, this.#lostSinceMs.get(id) ?? timeMs]));
  }

  /** Adds or removes one group. */
  #followMap(): void {
    const { map, home } = this;
    const { self } = this.#context;
    // During log replay, an older map would recreate a deleted group without its promises.
    if (this.#isRegrouping || home.state.isLost || home.state.applied < this.#chosenAtStart) return;
    const missing = map.groups.find(
      ({ id, members, isLost }) => !isLost && members.includes(self) && !this.#hosted.has(id),
    );
    if (missing !== undefined && this.#context.clock.nowMs() >= this.#addsFromMs) return this.#add(missing);
    if (this.#leaving !== undefined) return this.#remove(this.#leaving.group, this.#leaving.below);
    const dropped = this.#hosted
      .values()
      .find(({ group: { id } }) => id < map.nextGroup && groupOf(map, id) === undefined);
    if (dropped !== undefined) return this.#close(dropped);
    if (missing !== undefined) return;
    this.#followed = map.groups;
    this.#context.alarms.clear("at_limit", "new group");
  }

  #add({ id, members }: ShardGroup): void {
    this.#isRegrouping = true;
    this.#context.storage.addGroup(id, fixedMembership(members), (limit) => {
      this.#isRegrouping = false;
      if (limit !== undefined) {
        this.#addsFromMs = this.#context.clock.nowMs() + ADD_PAUSE_MS;
        return this.#context.alarms.raise("at_limit", `group ${id} has to wait: ${limit}`, "new group");
      }
      this.#context.log("info", "group_added", { group: id });
      this.#open(id);
    });
  }

  #open(id: GroupId): void {
    assert(!this.#hosted.has(id) && id !== this.#leaving?.group.id, "a group has one replica at a node");
    this.#hosted.set(
      id,
      new HostedGroup(this.#context, id, {
        time: this.#time,
        reads: this.home.queries,
        bound: this.timeBound,
        followed: this.#followedRoot,
      }),
    );
    this.#spread &&= { ...this.#spread, groups: [] };
    this.touch(id);
  }

  #close(hosted: HostedGroup): void {
    const { group } = hosted;
    group.writes.stopLeading();
    group.queries.refuseAll(movedAway(group.state.machine.ownedShards));
    this.#hosted.delete(group.id);
    this.#touched.delete(hosted);
    this.#awake.delete(hosted);
    this.#leaving = { group, below: this.home.state.applied };
  }

  /** Deletes a group once a restart can no longer restore a map that contains it. */
  #remove({ id, state }: Group, below: Slot): void {
    const { storage, commits, alarms, log } = this.#context;
    if (this.home.state.learnedDurable < below || state.isFlushing || commits.holds(id)) return;
    this.#leaving = undefined;
    this.#isRegrouping = true;
    storage.removeGroup(id, () => {
      this.#isRegrouping = false;
      alarms.clearGroup(id);
      log("info", "group_removed", { group: id });
    });
  }

  /** Scrubs the states, including those of quiescent groups, and drops a log tail that would block writes. */
  #lookAfterDisk(nowMs: number): void {
    const { space } = this.#context;
    this.#diskTickedMs = nowMs;
    for (const group of this.all) {
      group.state.scrub?.tick(nowMs);
      group.snapshots.dropUnused();
      if (space.callsFor("truncate-log", group.id)) group.step({ kind: "shorten-log", keep: 0 });
    }
  }
}

/** Links, names and disks are managed by the root group, so only the ids matter. Epoch 2 needs no bootstrap. */
export function fixedMembership(ids: readonly NodeId[]): Membership {
  const members = ids.map(
    (id): Member => ({
      id,
      name: `n${id}`,
      address: { host: "", port: 0 },
      role: "voter",
      incarnation: EMPTY_BYTES,
    }),
  );
  return { epoch: 2, members, nextNodeId: Math.max(...ids) + 1 };
}

function statusOf({ group, isQuiescent }: Pick<HostedGroup, "group" | "isQuiescent">): GroupStatus {
  const { id, requests, state, consensus, replies } = group;
  const { keyCount, ownedShards } = state.machine;
  return {
    id,
    leader: replies.head.leader?.name ?? "",
    resting: isQuiescent,
    chosen: consensus.view.chosen,
    applied: state.applied,
    keys: keyCount,
    stateBytes: state.bytes,
    requests,
    copiedKeys: ownedShards.part?.kind === "copying" ? ownedShards.part.cursor.keys : 0,
  };
}
