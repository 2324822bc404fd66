// Collects the facts for the health verdict on demand. The node asks every member for a report, and each member first tests
// its own links: a link stays up for seconds after its path has failed, and followers send each other almost nothing. It also
// tests its disk with a write, because an idle node would not notice a frozen one. Members without a link to each other
// communicate through the others, so that both ends of a broken link reach the same verdict as everyone else.
//
// A check bypasses consensus, so it works without a quorum. It uses only what was observed after it began. Concurrent checks
// share their packets, so the traffic between members is bounded however many clients ask.

import { type NodeId, ROOT_GROUP, roundOf } from "../../../core/base/ids.ts";
import { FIRST_ID_LIMIT, TICK_MS } from "../../../core/base/limits.ts";
import type { Timer } from "../../../core/base/seams.ts";
import { oldSlotsBelow } from "../../../core/health/report.ts";
import { isInUse } from "../../../core/kv/shards/map.ts";
import { isWorse } from "../../../core/paxos/fitness.ts";
import type { LinkId, LinkStats } from "../../../core/transport/service.ts";
import type {
  ClusterFacts,
  HealthMessage,
  HealthReport,
  ReplicaReport,
} from "../../../core/wire/health-messages.ts";
import { encodeHealth } from "../../../core/wire/members/health-codec.ts";
import type { Group } from "../groups/group.ts";
import type { Groups } from "../groups/groups.ts";
import type { Bootstrapper } from "../members/bootstrapper.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { NodeBase } from "../replica/context.ts";

/** The shortest interval between two test packets on a link, and between two requests for a member's report. */
const SEND_MS = 100;
/** A link has this long to acknowledge a packet, plus two round trips. A report may take twice as long. */
const LINK_TIMEOUT_MS = 750;
/** The time for the test write, in link timeouts. It leaves time to deliver the report. */
const DISK_TIMEOUTS = 1.5;
const ROUND_TRIP_MS_MAX = 600;
/** Further checks for clients are refused. */
const CHECKS_MAX = 256;

interface Peer {
  readonly id: NodeId;
  readonly link: LinkId;
  readonly stats: LinkStats;
}

interface Check {
  readonly startMs: number;
  /** Excludes pauses of this process, during which acknowledgements wait unread. */
  waitedMs: number;
  /** Taken at the start, so that all members report the same instant however long their links take. */
  readonly own: HealthReport;
  /** The number of log commits at the start. */
  readonly commits: number;
  /** The first round whose reports are recent enough. Undefined if only this node's report is wanted. */
  readonly round: number | undefined;
  readonly reports: Map<NodeId, HealthReport>;
  readonly done: (own: HealthReport, others: readonly HealthReport[]) => void;
}

interface Context
  extends Pick<
    NodeBase,
    | "alarms"
    | "clock"
    | "commits"
    | "listeners"
    | "name"
    | "random"
    | "roster"
    | "self"
    | "timers"
    | "transport"
  > {
  readonly bootstrapper: Pick<Bootstrapper, "reason">;
  readonly disks: Pick<PeerDisks, "etcdUrlOf" | "hasServedNetwork" | "save">;
  readonly peers: Pick<PeerLinks, "linkTo">;
}

/** Runs the health checks that clients and other members have requested. */
export class HealthChecks {
  readonly #context: Context;
  readonly #groups: Groups;
  readonly #scheduleIteration: () => void;
  readonly #checks = new Set<Check>();
  /** Runs only while there are checks. */
  #timer: Timer | undefined;
  /** Starts at random, because another member may relay a report that an earlier process asked for. */
  #round: number;
  #tickedMs = 0;
  #sentMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, groups: Groups, scheduleIteration: () => void) {
    this.#context = context;
    this.#groups = groups;
    this.#round = context.random.below(FIRST_ID_LIMIT);
    this.#scheduleIteration = scheduleIteration;
  }

  /** Calls back within about four seconds, or at once without facts if too many checks are pending. */
  collect(done: (facts: ClusterFacts | undefined) => void): void {
    if (this.#checks.size >= CHECKS_MAX) return done(undefined);
    this.#begin(this.#round + 1, (own, others) => done({ ...this.#layout(), reports: [own, ...others] }));
  }

  onMessage(from: NodeId, link: LinkId, { target, ...message }: HealthMessage): void {
    const { transport, roster, peers } = this.#context;
    const { round, report, origin = from } = message;
    if (target !== undefined) {
      const onward = peers.linkTo(target);
      if (onward !== undefined) transport.sendMessage(onward, encodeHealth({ ...message, origin: from }));
    } else if (report !== undefined) {
      for (const check of this.#checks)
        if (check.round !== undefined && check.round <= round && round <= this.#round)
          check.reports.set(origin, { ...report, name: roster.nameOf(origin) });
      this.#tickSoon();
    } else if (this.#checks.size < 2 * CHECKS_MAX) {
      const reply = origin === from ? { round } : { round, target: origin };
      this.#begin(undefined, (own) => transport.sendMessage(link, encodeHealth({ ...reply, report: own })));
    }
  }

  /** Abandons any pending checks. */
  stop(): void {
    this.#checks.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #begin(round: number | undefined, done: Check["done"]): void {
    const { clock, timers, commits } = this.#context;
    this.#checks.add({
      startMs: clock.nowMs(),
      waitedMs: 0,
      own: this.#ownReport(),
      commits: commits.completed,
      round,
      reports: new Map(),
      done,
    });
    if (this.#timer === undefined) this.#tickSoon();
    this.#timer ??= timers.every(TICK_MS, () => this.#tick());
  }

  /** A check takes several steps, and each would otherwise wait for the timer. */
  #tickSoon(): void {
    this.#context.timers.soon(() => this.#timer && this.#tick());
  }

  #tick(): void {
    const [nowMs, peers] = [this.#context.clock.nowMs(), this.#peers()];
    for (const check of this.#checks) this.#advance(check, peers, nowMs);
    this.#tickedMs = nowMs;
    if (this.#checks.size === 0) this.stop();
    else if (nowMs >= this.#sentMs + (this.#hasNewCheck() ? TICK_MS : SEND_MS)) {
      this.#sentMs = nowMs;
      this.#send(peers);
    }
    this.#scheduleIteration();
  }

  /** Its first packets do not wait out the pause between repeats. */
  #hasNewCheck(): boolean {
    return this.#checks.values().some(({ startMs }) => startMs >= this.#sentMs);
  }

  #advance(check: Check, peers: readonly Peer[], nowMs: number): void {
    const { startMs, reports } = check;
    const reached = peers.filter(({ stats }) => stats.verifiedMs >= startMs).map(({ id }) => id);
    const roundTripMs = Math.min(ROUND_TRIP_MS_MAX, Math.max(0, ...peers.map(({ stats }) => stats.rttMs)));
    check.waitedMs += Math.min(SEND_MS, nowMs - Math.max(startMs, this.#tickedMs));
    const timeouts = check.waitedMs / (LINK_TIMEOUT_MS + 2 * roundTripMs);
    const owesReport = (id: NodeId): boolean => check.round !== undefined && !reports.has(id);
    if (peers.some(({ id }) => (reached.includes(id) ? owesReport(id) && timeouts < 2 : timeouts < 1)))
      return;
    if (timeouts < 2 && this.#awaitsForwarded(check)) return;
    const isDiskInDoubt = peers.length > 0 && this.#awaitsDisk(check);
    if (isDiskInDoubt && timeouts < DISK_TIMEOUTS) return;
    this.#checks.delete(check);
    const reaches = reached.map((id) => this.#context.roster.nameOf(id));
    // One slow write does not prove an outage. Without replicas, the member counts as running but not reliable.
    const replicas = isDiskInDoubt ? [] : check.own.replicas;
    check.done({ ...check.own, reaches, replicas }, [...reports.values()]);
  }

  #awaitsForwarded({ reports }: Check): boolean {
    const running = [...reports.values()].flatMap(({ reaches }) => reaches);
    return this.#unlinked().some(
      (id) => !reports.has(id) && running.includes(this.#context.roster.nameOf(id)),
    );
  }

  #awaitsDisk({ own, commits }: Check): boolean {
    return !isWorse(own.disk, "full") && commits === this.#context.commits.completed;
  }

  /** Test packets are full-sized, because a path that carries only small packets cannot replicate values. */
  #send(peers: readonly Peer[]): void {
    const { transport, commits, disks, clock } = this.#context;
    const checks = [...this.#checks];
    if (!commits.isWriting && checks.some((check) => this.#awaitsDisk(check)))
      disks.save(clock.nowMs(), true);
    const questions = checks.some(({ round = 0 }) => round > this.#round) ? this.#nextRound() : [];
    for (const { link, stats } of peers) {
      if (checks.some(({ startMs }) => stats.verifiedMs < startMs)) transport.measure(link, 1);
      for (const question of questions) transport.sendMessage(link, encodeHealth(question));
    }
  }

  #nextRound(): readonly HealthMessage[] {
    const round = ++this.#round;
    return [{ round }, ...this.#unlinked().map((target) => ({ round, target }))];
  }

  #unlinked(): readonly NodeId[] {
    const { roster, peers, self } = this.#context;
    return roster.members.map(({ id }) => id).filter((id) => id !== self && peers.linkTo(id) === undefined);
  }

  #peers(): readonly Peer[] {
    const { roster, peers, transport } = this.#context;
    return roster.members.flatMap(({ id }) => {
      const link = peers.linkTo(id);
      const stats = link === undefined ? undefined : transport.stats(link);
      return link === undefined || stats === undefined ? [] : [{ id, link, stats }];
    });
  }

  #layout(): Omit<ClusterFacts, "reports"> {
    const { roster } = this.#context;
    const { map, home } = this.#groups;
    const sharded = map.groups
      .filter(({ id, members }) => isInUse(map, id) && members.length > 0)
      .map(({ id, members }) => ({ id, voters: members.map((member) => roster.nameOf(member)) }));
    return {
      members: roster.members.map(({ name }) => name),
      groups: [{ id: ROOT_GROUP, voters: home.voters }, ...sharded],
    };
  }

  #ownReport(): HealthReport {
    const { name, alarms, bootstrapper, listeners, roster, disks } = this.#context;
    this.#groups.watchFiles(0);
    const isPublic = listeners?.()?.some(({ api, scope }) => api === "etcd" && scope === "network");
    return {
      name,
      reaches: [],
      disk: this.#groups.home.disk.fitness,
      alarms: alarms.shown,
      awaitsBootstrap: bootstrapper.reason !== undefined,
      replicas: this.#groups.all.map(replicaReport),
      listeners: listeners?.(),
      etcdMembers: roster.members
        .filter(({ id }) => disks.etcdUrlOf(id) !== undefined && (!isPublic || disks.hasServedNetwork(id)))
        .map((one) => one.name),
    };
  }
}

function replicaReport({
  id,
  consensus: { view, quorumSpace },
  state,
  replies,
  isLeading,
  isLeftBehind,
}: Group): ReplicaReport {
  return {
    group: id,
    leader: isLeading && !view.serving ? "" : (replies.head.leader?.name ?? ""),
    round: roundOf(view.ballot),
    chosen: view.chosen,
    oldBelow: oldSlotsBelow({ stateDurable: state.durable, firstKept: view.firstKept }),
    isBehind: isLeftBehind || state.isLost || view.needed !== undefined,
    isDamaged: view.damaged > 0,
    isChangingMembers: view.settled < view.epoch,
    isQuorumFull: quorumSpace !== "enough",
  };
}
