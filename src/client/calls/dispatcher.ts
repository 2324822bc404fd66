import { wasServed } from "../../core/admission/cost.ts";
import { assert, unreachable } from "../../core/base/assert.ts";
import type { Failure } from "../../core/base/errors.ts";
import { failure } from "../../core/base/errors.ts";
import type { Slot } from "../../core/base/ids.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { Pauses, pauseMsOf } from "../../core/base/pauses.ts";
import type { Address, Random } from "../../core/base/seams.ts";
import { SerialMap } from "../../core/base/serial-map.ts";
import { TickTimer } from "../../core/base/tick-timer.ts";
import { givenUp, SHARDED, timeUp, verdict } from "../../core/calls/call.ts";
import { ClusterTime } from "../../core/calls/cluster-time.ts";
import type { LinkId } from "../../core/transport/service.ts";
import { encodeRequest } from "../../core/wire/client-codec.ts";
import { routedPayload } from "../../core/wire/clients/shard-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { ClientOptions } from "../options.ts";
import { AttemptTimeouts } from "./attempt-timeouts.ts";
import { Backlog } from "./backlog.ts";
import type { Call, CallOptions } from "./call.ts";
import { backOffMs, endAttempt, newCall, PARKED, QUEUED, SETTLED } from "./call.ts";
import type { Calls } from "./calls.ts";
import type { KnownNode } from "./directory.ts";
import { Directory } from "./directory.ts";
import type { ClientSystem, LinksHandler } from "./links.ts";
import { Links } from "./links.ts";
import { MapFetcher } from "./map-fetcher.ts";
import { QuorumReads } from "./quorum-reads.ts";
import { MOVED_RETRY_MS } from "./sections.ts";
import { Shortcuts } from "./shortcuts.ts";
import { groupOfTarget } from "./target.ts";

const CLOSED = failure("unavailable", "not_applied", "the client is closed");

/** The limit on outstanding requests. Further ones are rejected before they use memory. */
export const OUTSTANDING_MAX = 65_536;
/** One timer checks the timeouts of all outstanding calls at this interval. */
const SWEEP_MS = 50;
/** Minimum check interval for calls to busy nodes. */
const BUSY_SWEEP_MS = 250;
/** The tick interval when only keep-alives are needed. */
const IDLE_SWEEP_MS = 2_000;
/** A client with no links needs no ticks. */
const UNLINKED_SWEEP_MS = 60_000;
/** Added to the back-off after `overloaded`, because a quick retry only adds to the load. */
const OVERLOADED_MS = { min: 250, max: 1_000 };
const REDIRECTS_MAX = 2;

/** Number of replica reads per sweep at which the client connects to every member. */
const SPREAD_READS_MIN = 4;

type Reach = Pick<ClientOptions, "onlyEndpoints" | "onlyUnsharded">;

/** Routes each call to a suitable node, and retries until it completes or times out. */
export class Dispatcher implements Calls, LinksHandler {
  readonly directory: Directory;
  readonly time = new ClusterTime();
  readonly restoreListeners = new Set<() => void>();
  readonly links: Links;
  readonly quorumReads: QuorumReads;
  readonly #system: ClientSystem;
  readonly #random: Random;
  readonly #timer: TickTimer;
  readonly #isOnlyUnsharded: boolean;
  /** By attempt id; an abandoned attempt stays until its call is settled. */
  readonly #attempts = new SerialMap<Call>();
  readonly #timeouts: AttemptTimeouts;
  readonly #shortcuts: Shortcuts;
  readonly #backlog: Backlog;
  readonly #maps = new MapFetcher(this, () => this.#onNewMap());
  #parked: Call[] = [];
  #backingOff: Call[] = [];
  #lastId = 0;
  #unsettled = 0;
  /** Whether the last tick deferred the sweep. It is never deferred twice, or a slow process would never time out. */
  readonly #pauses = new Pauses();
  #lastSweepMs: number;
  /** The earliest call deadline. */
  #giveUpMs = Number.POSITIVE_INFINITY;
  #isClosed = false;
  /** Replica reads since the last sweep. With enough of them, the client opens links to more members. */
  #replicaReads = 0;
  token = 0 as Slot;

  constructor(seeds: readonly Address[], system: ClientSystem, reach: Reach = {}) {
    this.directory = new Directory(seeds, reach.onlyEndpoints ?? false);
    this.#isOnlyUnsharded = reach.onlyUnsharded ?? false;
    this.#system = system;
    this.#random = system.random;
    this.links = new Links({ directory: this.directory, time: this.time, handler: this }, system);
    const { directory } = this;
    this.#timeouts = new AttemptTimeouts(directory, this.links);
    const host = { clock: system.clock, directory, start: (call: CallOptions) => this.start(call) };
    this.#shortcuts = new Shortcuts({ ...host, distanceMs: (node) => this.links.distanceMs(node) });
    this.quorumReads = new QuorumReads({ ...host, shortcuts: this.#shortcuts });
    this.#backlog = new Backlog(system.clock, {
      start: (call) => this.#dispatch(call, system.clock.nowMs()),
      refuse: (call, reason) => this.#onBacklogRefusal(call, reason),
    });
    this.#lastSweepMs = system.clock.nowMs();
    this.#timer = new TickTimer(system, (lateMs) => this.#tick(lateMs));
    this.planTick(Number.POSITIVE_INFINITY, this.#lastSweepMs);
  }

  get clusterId(): Uint8Array {
    return this.links.clusterId;
  }

  start(options: CallOptions): Call {
    const call = newCall(options);
    if (this.#isClosed || this.#unsettled >= OUTSTANDING_MAX) {
      call.phase = SETTLED;
      options.fail(
        this.#isClosed
          ? CLOSED
          : failure("overloaded", "not_applied", `${OUTSTANDING_MAX} requests are already outstanding`),
      );
      return call;
    }
    this.#unsettled += 1;
    this.#giveUpMs = Math.min(this.#giveUpMs, options.giveUpMs);
    if (options.target.kind === "replica") this.#replicaReads += 1;
    const nowMs = this.#system.clock.nowMs();
    this.#dispatch(call, nowMs);
    // Process pauses are detected only by a late tick, and one may begin before the flush.
    if (this.#unsettled === 1) this.#timer.tickBy(this.#tickDueMs(nowMs), nowMs);
    this.links.onRequest(options.changes);
    return call;
  }

  noteWait(sender: string, waitedMs: number): void {
    this.#backlog.noteWait(sender, waitedMs);
  }

  abandon(call: Call, reason: string): void {
    if (call.phase.kind === "settled") return;
    this.#cancel(call);
    this.#fail(call, givenUp(call, reason, call.phase.kind === "sent"));
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer.stop();
    for (const call of this.#unsettledCalls()) this.abandon(call, "the client was closed");
    this.links.close();
  }

  onReply(reply: Reply, node: KnownNode, bytes: number): void {
    if (reply.applied > this.token) this.token = reply.applied;
    if (reply.applied > 0) {
      node.applied = reply.applied;
      node.repliedAfterId = this.#lastId;
    }
    const call = this.#attempts.get(reply.id);
    const current = call?.phase.kind === "sent" && call.phase.id === reply.id ? call.phase : undefined;
    // Only the root group's replies carry a token. Other replies do not name their group, so it is taken from the call.
    if (reply.applied > 0) this.directory.learnLeader(ROOT_GROUP, reply, node);
    else if (call && current) this.directory.learnLeader(call.group, reply, node);
    if (call === undefined) return;
    if (current && wasServed(reply)) this.#backlog.leave(call, bytes);
    if (reply.body.kind !== "failure") {
      this.#finish(call);
      call.options.settle(reply);
    } else if (current) {
      this.#attempts.delete(reply.id);
      endAttempt(call);
      this.#onFailure(call, reply.body.failure, node);
    }
  }

  onFlush(): void {
    this.#backlog.run();
    this.quorumReads.ask();
  }

  planTick(dueMs: number, nowMs: number): number {
    return this.#timer.tickAt(Math.min(dueMs, this.#tickDueMs(nowMs)), nowMs);
  }

  onOpen(): void {
    this.#dispatchParked(this.#system.clock.nowMs());
  }

  /** A restored cluster renumbers its slots and groups and forgets earlier requests, so a retry could execute twice. */
  onRestored(): void {
    this.token = 0 as Slot;
    this.time.forget();
    this.directory.forgetCluster();
    for (const call of this.#unsettledCalls())
      if (call.options.changes && call.isDoubtful)
        this.abandon(call, "the cluster was restored during the request");
    for (const listener of this.restoreListeners) listener();
  }

  onLost(node: KnownNode): void {
    if (this.#isClosed) return;
    const nowMs = this.#system.clock.nowMs();
    const unanswered: Call[] = [];
    for (const [id, call] of this.#attempts.entries()) {
      if (call.phase.kind === "sent" && call.phase.id === id && call.phase.node === node)
        unanswered.push(call);
    }
    for (const call of unanswered) this.#tryElsewhere(call, node, nowMs);
    if (this.directory.isClosed) this.#refuseAll();
    else this.#dispatchParked(nowMs);
  }

  /** Fails all pending calls once every node has rejected this client. */
  #refuseAll(): void {
    const reason = failure(
      this.links.refusalCode,
      "not_applied",
      this.links.lastRefusal ?? "all nodes rejected this client",
    );
    for (const call of this.#unsettledCalls()) this.#fail(call, verdict(call, reason));
  }

  #dispatch(call: Call, nowMs: number): void {
    const { target, mayUseFollower } = call.options;
    if (target.kind !== "node") {
      const { ambiguity } = this.links;
      if (ambiguity !== undefined)
        return this.#fail(call, verdict(call, failure("foreign_cluster", "not_applied", ambiguity)));
      if (this.links.checkEndpoints(nowMs)) return this.#park(call);
    }
    call.group = groupOfTarget(target, this.directory.shards.map);
    const isFirstToLeader = mayUseFollower && target.kind === "leader" && call.avoid === undefined;
    const via = isFirstToLeader ? this.#shortcuts.take(call.group, nowMs) : undefined;
    if (via?.phase.kind === "up") return this.#send(call, via, via.phase.link, nowMs);
    const choice = call.options.waitMs
      ? this.directory.chooseForLongPoll(target, call.avoid, nowMs, call.group)
      : this.directory.choose(target, call.avoid, nowMs, call.group);
    switch (choice.kind) {
      case "send":
        this.#send(call, choice.node, choice.link, nowMs);
        return;
      case "open":
        this.#park(call);
        this.links.open(choice.node);
        return;
      case "wait":
        this.#park(call);
        return;
      default:
        unreachable(choice);
    }
  }

  #onBacklogRefusal(call: Call, refusal: Failure): void {
    this.#backlog.leave(call);
    this.#retryLater(call, refusal);
  }

  /** After `overloaded` a call keeps its ticket, or the whole backlog would follow it and be refused too. */
  #retryLater(call: Call, refusal: Failure): void {
    call.lastFailure = refusal;
    call.retries += 1;
    const nowMs = this.#system.clock.nowMs();
    // Give the node's queue time to drain, or the retry would wait just as long and fail again.
    const waitedMs = nowMs - (call.ticket?.sinceMs ?? nowMs);
    const untilMs =
      nowMs +
      Math.min(OVERLOADED_MS.max, OVERLOADED_MS.min + waitedMs) +
      backOffMs(call.retries, this.#random);
    call.phase = { kind: "backing-off", untilMs };
    this.#backingOff.push(call);
  }

  /** Cancels a long poll or queued request on a node. */
  #cancel({ phase, options, group, ticket }: Call): void {
    if (phase.kind !== "sent" || !(options.waitMs || ticket) || this.#isClosed) return;
    const { id, node } = phase;
    if (node.phase.kind !== "up") return;
    this.links.send(
      node,
      node.phase.link,
      encodeRequest({ kind: "cancel", id, group }),
      this.#system.clock.nowMs(),
    );
  }

  #park(call: Call): void {
    this.#backlog.leave(call);
    call.phase = PARKED;
    this.#parked.push(call);
  }

  #dispatchParked(nowMs: number): void {
    if (this.#parked.length === 0) return;
    const parked = this.#parked;
    this.#parked = [];
    for (const call of parked) if (call.phase.kind === "parked") this.#dispatch(call, nowMs);
  }

  #send(call: Call, node: KnownNode, link: LinkId, nowMs: number): void {
    if (nowMs < node.fullUntilMs) {
      this.#backOff(call, node.fullUntilMs);
      return;
    }
    const id = this.#lastId + 1;
    const remainingMs = Math.max(1, Math.ceil(call.options.giveUpMs - nowMs));
    const { group, options } = call;
    const { target, waitMs = 0, reader } = options;
    const { scope } = target;
    const request = options.request(id, remainingMs);
    const begins = this.#backlog.enter(call, request, nowMs);
    if (begins === "later") {
      call.phase = QUEUED;
      return;
    }
    if (begins !== "now") return this.#onBacklogRefusal(call, begins);
    this.#lastId = id;
    const payload = routedPayload(encodeRequest(request), { group, scope, reader });
    if (!this.links.send(node, link, payload, nowMs)) {
      this.#backOff(call, node.fullUntilMs);
      return;
    }
    // Start the silence timer now, because no immediate response was expected before this request.
    if (node.outstanding === node.longPolls) node.quietSinceMs = nowMs;
    node.outstanding += 1;
    if (waitMs > 0) node.longPolls += 1;
    const timeoutMs = waitMs + this.#timeouts.of(call, node);
    call.phase = { kind: "sent", id, node, atMs: nowMs, timeoutMs, token: this.token };
    this.#attempts.set(id, call);
  }

  #backOff(call: Call, untilMs: number): void {
    this.#backlog.leave(call);
    call.phase = { kind: "backing-off", untilMs };
    this.#backingOff.push(call);
  }

  /** The attempt on `node` received no response, so its outcome is unknown. */
  #tryElsewhere(call: Call, node: KnownNode, nowMs: number): void {
    if (call.phase.kind !== "sent") return;
    call.abandoned = [...call.abandoned, call.phase.id];
    endAttempt(call);
    call.isDoubtful = true;
    call.retries += 1;
    call.avoid = node;
    this.#shortcuts.onFailure(node);
    this.#dispatch(call, nowMs);
  }

  #onFailure(call: Call, refusal: Failure, node: KnownNode): void {
    if (refusal.outcome === "unknown") call.isDoubtful = true;
    const isMoved = refusal.code === "moved";
    // Without a shard map, this client sends all requests to the root group, which rejects keys it does not own.
    if (this.#isOnlyUnsharded && (isMoved || refusal.code === "cross_shard"))
      return this.#fail(call, verdict(call, failure("bad_request", refusal.outcome, SHARDED)));
    const nowMs = this.#system.clock.nowMs();
    if (call.options.renewAfter?.(refusal)) return this.#dispatch(call, nowMs);
    if (isMoved) this.#maps.fetch(nowMs);
    if (
      !refusal.retryable ||
      (isMoved && typeof call.options.target.group !== "function") ||
      // A full store will not recover before the timeout. Retry only writes whose outcome is unknown.
      (refusal.code === "no_space" && !(call.options.changes && call.isDoubtful))
    ) {
      this.#fail(call, verdict(call, refusal));
      return;
    }
    call.lastFailure = refusal;
    call.avoid = node;
    if (refusal.code === "overloaded") return this.#retryLater(call, refusal);
    if (isMoved) return this.#backOff(call, nowMs + MOVED_RETRY_MS);
    this.#shortcuts.onFailure(node);
    // If no node reaches the group, the map may have changed, so fetch it again.
    if (call.group !== ROOT_GROUP && call.retries > 0) this.#maps.fetch(nowMs);
    const leader = this.directory.leaderOf(call.group);
    if (
      refusal.code === "not_leader" &&
      leader !== undefined &&
      leader !== node &&
      call.redirects < REDIRECTS_MAX
    ) {
      call.redirects += 1;
      this.#dispatch(call, nowMs);
      return;
    }
    // The leader may not be at the address that the members list for it. Any other known address may be its real one.
    if (refusal.code === "not_leader" && leader !== undefined && leader.phase.kind !== "up")
      this.#openAll(nowMs);
    call.redirects = 0;
    call.retries += 1;
    this.#backOff(call, nowMs + backOffMs(call.retries, this.#random));
  }

  #openAll(nowMs: number): void {
    for (const node of this.directory.nodes())
      if (node.phase.kind === "closed" && node.phase.notBeforeMs <= nowMs) this.links.open(node);
  }

  #onNewMap(): void {
    for (const call of this.#backingOff)
      if (call.phase.kind === "backing-off" && call.lastFailure?.code === "moved")
        call.phase = { kind: "backing-off", untilMs: 0 };
    this.#wakeBackedOff(this.#system.clock.nowMs());
  }

  #finish(call: Call): void {
    assert(call.phase.kind !== "settled", "a call ends once");
    if (call.phase.kind === "sent") {
      this.#attempts.delete(call.phase.id);
      endAttempt(call);
    }
    for (const id of call.abandoned) this.#attempts.delete(id);
    this.#backlog.leave(call);
    call.phase = SETTLED;
    this.#unsettled -= 1;
  }

  #fail(call: Call, final: Failure): void {
    // An earlier call's failure handler may already have ended this call.
    if (call.phase.kind === "settled") return;
    this.#finish(call);
    call.options.fail(final);
  }

  #timeOut(call: Call): void {
    const problem = this.#system.network.stream?.problem;
    const reason = problem
      ? `: ${problem}`
      : this.directory.silenceReason(call.options.target, this.links.lastRefusal);
    this.#fail(call, timeUp(call, reason, call.phase.kind === "sent"));
  }

  #tick(lateMs: number): void {
    const nowMs = this.#system.clock.nowMs();
    const pauseMs = pauseMsOf(lateMs);
    // Process pending datagrams before timing out any call.
    if (this.#pauses.skips(lateMs)) this.#lastSweepMs = nowMs;
    if (pauseMs > 0) this.#forgive(pauseMs, nowMs);
    this.#wakeBackedOff(nowMs);
    this.#backlog.tick(nowMs, (sender) => this.links.reportOverload(sender, nowMs));
    this.quorumReads.tick(nowMs);
    if (nowMs - this.#lastSweepMs >= SWEEP_MS) {
      this.#lastSweepMs = nowMs;
      this.#sweep(nowMs);
    }
    this.links.tick(nowMs);
  }

  /** When the next tick is due. */
  #tickDueMs(nowMs: number): number {
    if (this.#backingOff.length > 0 || this.#backlog.calls.size > 0 || this.quorumReads.isWaiting)
      return nowMs;
    const sweptMs = this.#lastSweepMs;
    if (this.#unsettled === 0) return sweptMs + (this.links.count > 0 ? IDLE_SWEEP_MS : UNLINKED_SWEEP_MS);
    const mayWait = this.#parked.length === 0 || this.links.isQueueing;
    const probeDueMs = mayWait ? this.links.probeDueMs(nowMs) : undefined;
    if (probeDueMs === undefined) return sweptMs + SWEEP_MS;
    const waitUntilMs = Math.max(sweptMs + BUSY_SWEEP_MS, Math.min(sweptMs + IDLE_SWEEP_MS, probeDueMs));
    return Math.max(sweptMs + SWEEP_MS, Math.min(this.#giveUpMs, waitUntilMs));
  }

  /** Discounts a pause of this process from node timeouts. Retries and new links would only worsen an overload. */
  #forgive(pauseMs: number, nowMs: number): void {
    this.links.forgiveSilence(pauseMs, nowMs);
    for (const call of this.#unsettledCalls()) {
      const { phase } = call;
      if (phase.kind === "sent") call.phase = { ...phase, atMs: Math.min(nowMs, phase.atMs + pauseMs) };
    }
  }

  #wakeBackedOff(nowMs: number): void {
    if (this.#backingOff.length === 0) return;
    const waiting = this.#backingOff;
    this.#backingOff = [];
    for (const call of waiting) {
      if (call.phase.kind !== "backing-off") continue;
      // An attempt after the timeout would only make the outcome unknown.
      if (nowMs >= call.options.giveUpMs) this.#timeOut(call);
      else if (call.phase.untilMs > nowMs) this.#backingOff.push(call);
      else this.#dispatch(call, nowMs);
    }
  }

  #sweep(nowMs: number): void {
    this.#giveUpMs = Number.POSITIVE_INFINITY;
    for (const call of this.#unsettledCalls()) {
      this.#giveUpMs = Math.min(this.#giveUpMs, call.options.giveUpMs);
      if (nowMs >= call.options.giveUpMs) this.#timeOut(call);
      else if (call.phase.kind === "sent" && this.#timeouts.isLost(call, call.phase, nowMs))
        this.#tryElsewhere(call, call.phase.node, nowMs);
    }
    this.links.watchSilence(nowMs);
    this.#dispatchParked(nowMs);
    this.#spread(nowMs);
  }

  /** Opens an additional link to balance replica reads. */
  #spread(nowMs: number): void {
    if (this.#replicaReads < SPREAD_READS_MIN) return;
    this.#replicaReads = 0;
    const node = this.directory.nextToOpen(nowMs);
    if (node !== undefined) this.links.open(node);
  }

  #unsettledCalls(): readonly Call[] {
    const calls = [...this.#backlog.calls];
    for (const [id, call] of this.#attempts.entries()) {
      if (call.phase.kind === "sent" && call.phase.id === id) calls.push(call);
    }
    for (const call of this.#parked) if (call.phase.kind === "parked") calls.push(call);
    for (const call of this.#backingOff) if (call.phase.kind === "backing-off") calls.push(call);
    return calls;
  }
}
