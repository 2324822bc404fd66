import { assert } from "../../../core/base/assert.ts";
import { TICK_MS } from "../../../core/base/limits.ts";
import type { Address, Clock, Timers } from "../../../core/base/seams.ts";
import { TickTimer } from "../../../core/base/tick-timer.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import { unwrapHello } from "../../../core/transport/handshake/relayed-hello.ts";
import { principalOfHello } from "../../../core/transport/handshake/sealed-handshake.ts";
import { PACKET_OFFSET, PACKET_TYPE } from "../../../core/transport/packets/packet.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import { isCall } from "../../../core/wire/port-codec.ts";
import type { LinkLifetimes } from "../access/link-lifetimes.ts";
import type { LinkRights } from "../access/link-rights.ts";
import type { Groups } from "../groups/groups.ts";
import type { HealthChecks } from "../health/health-checks.ts";
import type { PrincipalsCopy } from "../keys/known-principals.ts";
import type { NodeKeyring } from "../keys/node-keyring.ts";
import type { Survey } from "../leading/survey.ts";
import type { Members } from "../members/members.ts";
import type { RootQuiescence } from "../members/root-quiescence.ts";
import { QUIESCENT_HEARTBEAT_MS } from "../members/root-quiescence.ts";
import { Mover } from "../moves/mover.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { NodeBase } from "../replica/context.ts";
import type { Router } from "../requests/router.ts";
import type { Space } from "../space/space.ts";
import { DatagramQueue, type Deferrable } from "./datagram-queue.ts";
import { Demultiplexer } from "./demultiplexer.ts";
import { LogWriter } from "./log-writer.ts";

/** Node's timers can fire early by up to this much. */
const EARLY_MS = 1;
/** One pass of the event loop reads at most 32 datagrams. After this many with requests, more are probably waiting. */
export const BURST_DATAGRAMS = 8;
/** An iteration ends after this many passes at the latest, so that it gathers requests for only a few milliseconds. */
export const PASSES_MAX = 8;

/**
 * While packets wait, receiving goes first for this long in each iteration. A request should wait in the queue, where it
 * is acknowledged. Its client would send an unread one again, and soon take the node for dead.
 */
export const DRAIN_MS = 4 * TICK_MS;

/** The sender that the overload alarm reports for handshakes. */
const NEW_CLIENTS = "(new clients)";

/** The components that the loop drives. */
interface LoopParts {
  readonly groups: Groups;
  readonly router: Router;
  readonly members: Members;
  readonly health: HealthChecks;
  readonly principalsCopy: PrincipalsCopy;
  /** Undefined when links are unencrypted. */
  readonly lifetimes: LinkLifetimes | undefined;
}

interface Context
  extends Pick<
    NodeBase,
    | "alarms"
    | "clock"
    | "commits"
    | "counters"
    | "crypto"
    | "gatewayStream"
    | "log"
    | "measures"
    | "network"
    | "onNews"
    | "random"
    | "roster"
    | "storage"
    | "timers"
    | "transport"
  > {
  readonly auditNotes: AuditNotes;
  readonly keyring: NodeKeyring | undefined;
  readonly quiescence: RootQuiescence;
  readonly rights: LinkRights;
  readonly space: Space;
  readonly survey: Survey;
}

/**
 * Decides when a node does its work. Datagrams, finished commits and ticks are inputs. An iteration gathers the work that they
 * cause; at its end the node applies, proposes, sends, and begins the next commit. An input wakes the parts that it
 * affects, and only those run (`Group.endIteration`). Maintenance, such as compaction, runs at ticks.
 *
 * | after                                      | the iteration ends                                             |
 * |--------------------------------------------|----------------------------------------------------------------|
 * | a tick                                     | at once                                                        |
 * | a commit, or a datagram of quick payloads  | at once, unless its end is scheduled, writes wait for a batch, |
 * |                                            | or another group is awake; then as in the next row             |
 * | any other datagram, or work that was left  | after this pass of the event loop, or up to `PASSES_MAX`       |
 * |                                            | passes while many clients send                                 |
 *
 * While packets of clients wait, a scheduled iteration continues for up to `DRAIN_MS`, and a tick does not end it.
 * A follower that begins a commit at a scheduled end leaves the rest until that commit is done; see `#onIterationDue`.
 *
 * The node has one timer, and each iteration brings it forward to the earliest deadline. A part that waits for an event
 * needs none, because the event brings an iteration. The next heartbeat is always a deadline, and a tick asks every part.
 * So slow timeouts need no deadline, and a forgotten one makes its work late by a heartbeat, but cannot stall it.
 */
export class Loop {
  readonly #context: Context;
  readonly #parts: LoopParts;
  readonly #groups: Groups;
  readonly #timer: TickTimer;
  readonly #datagrams: DatagramQueue;
  readonly #iterations: IterationSchedule;
  readonly #demultiplexer: Demultiplexer;
  readonly #mover: Mover;
  readonly #logWriter: LogWriter;
  /** Whether the datagram that is being received has held only quick payloads; undefined before its first payload. */
  #isQuick: boolean | undefined;
  #isStopped = false;
  #tickDueMs = Number.POSITIVE_INFINITY;

  constructor(context: Context, parts: LoopParts) {
    const { groups, router, members } = parts;
    this.#context = context;
    this.#parts = parts;
    this.#groups = groups;
    this.#timer = new TickTimer(context, () => this.#tick());
    this.#datagrams = new DatagramQueue(context, {
      kindOf: (datagram) => this.#kindOf(datagram),
      handle: (datagram, from) => this.#onDatagram(datagram, from),
      screen: (hello, from, isCrowded) => this.#screen(hello, from, isCrowded),
      principalOf: (datagram, from) => this.#principalOf(datagram) ?? from.host,
      onWait: (datagram, principal, waitMs) => this.#onWait(datagram, principal, waitMs),
      onDropped: (kind) => context.counters.add(`dropped_${kind}_overload`),
    });
    this.#iterations = new IterationSchedule(context, this.#datagrams, () => this.#onIterationDue());
    this.#demultiplexer = new Demultiplexer(context, parts);
    this.#mover = new Mover(context, groups, router);
    this.#logWriter = new LogWriter(context, groups, members.disks, () => this.#answerFirst());
  }

  start(): void {
    const { network, gatewayStream } = this.#context;
    network.onDatagram((datagram, from) => this.#take(datagram, from));
    gatewayStream?.onMessage((message) => this.#onGatewayMessage(message));
    gatewayStream?.onDrain?.(() => this.#parts.router.admission.awaitsGateway && this.#iterations.schedule());
    this.#iterations.schedule();
  }

  /** Stops handling datagrams and ticks, and starts persisting what this node has seen of the other members' disks. */
  stop(): void {
    this.#timer.stop();
    this.#isStopped = true;
    this.#parts.members.disks.save(this.#context.clock.nowMs(), true);
    this.#logWriter.begin();
  }

  /** Call after giving a group an input from outside the loop. */
  scheduleIteration(): void {
    this.#iterations.schedule();
  }

  #take(datagram: Uint8Array, from: Address): void {
    if (datagram[PACKET_OFFSET.type] !== PACKET_TYPE.relayedHello)
      return this.#datagrams.take(datagram, from);
    const { keyring, crypto, counters } = this.#context;
    const unwrapped = unwrapHello(datagram, from, keyring?.clusterKeys, crypto);
    if (unwrapped === undefined) counters.add("hello_from_stranger");
    else this.#datagrams.take(...unwrapped);
  }

  #kindOf(datagram: Uint8Array): Deferrable | undefined {
    const link = this.#context.transport.peek(datagram);
    if (link === undefined || link === "hello") return link;
    return this.#parts.members.peers.memberOf(link) === undefined ? "packet" : undefined;
  }

  #principalOf(datagram: Uint8Array): string | undefined {
    const link = this.#context.transport.peek(datagram);
    if (link === undefined) return undefined;
    return link === "hello" ? principalOfHello(datagram) : this.#context.rights.of(link)?.id;
  }

  #screen(hello: Uint8Array, from: Address, isCrowded: boolean): boolean {
    // Cookies and hints are sent at the end of an iteration.
    this.#iterations.schedule();
    return this.#context.transport.screen(hello, from, this.#context.clock.nowMs(), isCrowded);
  }

  #onWait(datagram: Uint8Array, principal: string, waitMs: number): void {
    const { admission, waitNotices } = this.#parts.router;
    const link = this.#context.transport.peek(datagram);
    // The principal that a hello names is not authenticated yet, so the alarm must not blame it.
    admission.noteWait(link === "hello" ? NEW_CLIENTS : principal, waitMs);
    if (typeof link === "number") waitNotices.onWait(link, waitMs);
  }

  #onDatagram(datagram: Uint8Array, from: Address): void {
    if (this.#isStopped) return;
    this.#context.transport.receive(datagram, from, this.#context.clock.nowMs());
    if (this.#demultiplexer.endDatagram()) this.#iterations.onRequests();
    const isQuick = this.#isQuick;
    this.#isQuick = undefined;
    // The iteration may now continue for DRAIN_MS, and ticks must acknowledge the packets meanwhile.
    if (this.#datagrams.isBehind) this.#planTick();
    if (isQuick && !this.#iterations.isScheduled) this.#answerFirst();
    else this.#iterations.schedule();
  }

  #onGatewayMessage(message: Uint8Array): void {
    if (this.#isStopped) return;
    const { router } = this.#parts;
    this.wake();
    if (isCall(message)) router.onCall(message);
    else this.onLinkDown(router.gateway.reset(message.length > 0));
    this.#iterations.onRequests();
    this.#iterations.schedule();
  }

  onPayload(link: LinkId, payload: Uint8Array): void {
    const haste = this.#demultiplexer.take(link, payload);
    if (haste !== "heartbeat") this.wake();
    this.#isQuick = haste !== undefined && this.#isQuick !== false;
  }

  /** Drops the pending requests of a closed link. */
  onLinkDown(link: LinkId): void {
    this.#parts.router.admission.onLinkDown(link);
    this.#parts.router.waitNotices.onLinkDown(link);
    for (const { queries } of this.#groups.all) queries.onLinkDown(link);
  }

  /** Call when the peer's port refuses a packet. Notifies the groups led by that member. */
  onRefused(link: LinkId): void {
    const member = this.#parts.members.peers.memberOf(link);
    if (member === undefined || this.#isStopped) return;
    for (const { id, consensus } of this.#groups.all) {
      if (consensus.view.leader !== member) continue;
      this.wake();
      this.#groups.wake(id)?.step({ kind: "refused", member });
      this.#iterations.schedule();
    }
  }

  /** Ends quiescence, also at the other members, so that they can replace a leader that has died meanwhile. */
  wake(): void {
    if (this.#context.quiescence.end()) this.#groups.home.peerSender.sendWake();
  }

  #tick(): void {
    const { clock, transport, quiescence } = this.#context;
    const { members, router, lifetimes, principalsCopy } = this.#parts;
    const group = this.#groups.home;
    const nowMs = clock.nowMs();
    assert(!this.#isStopped, "a stopped node has no timer");
    transport.tick(nowMs);
    // Applying may take longer than TICK_MS, and should then continue without a gap.
    if (group.state.isBehind) this.#timer.tickBy(nowMs, nowMs);
    if (this.#groups.watchDisks()) this.wake();
    lifetimes?.tick(nowMs);
    members.peers.tick(nowMs);
    members.trust?.tick(nowMs);
    members.handshakes.followRoster();
    this.#context.keyring?.followRoster();
    members.vouching.tick(nowMs);
    members.alarms.tick(nowMs);
    this.#context.survey.tick(nowMs, nowMs - this.#tickDueMs);
    members.disks.save(nowMs);
    group.tick();
    this.change(members.bootstrapper.tick());
    this.#groups.tick(nowMs);
    router.tick();
    this.#context.auditNotes.send(router);
    if (this.#groups.map.groups.length > 0) this.#groups.timeBound.renew(router);
    this.change(members.upkeep.tick());
    if (group.mayUseFiles) principalsCopy.tick();
    if (this.#iterations.isDraining) this.#send();
    else this.#endIteration();
    this.#context.onNews?.();
    if (this.#groups.mayQuiesce) quiescence.onQuiet();
    else if (quiescence.end()) {
      group.peerSender.sendWake();
      this.#send();
    }
  }

  #planTick(): void {
    const { clock, transport } = this.#context;
    const nowMs = clock.nowMs();
    if (!this.#timer.isNear(nowMs)) {
      const { gateway } = this.#parts.router;
      const dueMs = Math.min(this.#groups.dueMs(nowMs), gateway.dueMs, transport.tickDueMs()) + EARLY_MS;
      assert(
        dueMs < nowMs + 2 * QUIESCENT_HEARTBEAT_MS,
        "a node always has a heartbeat to send or to expect",
      );
      this.#timer.tickBy(dueMs, nowMs);
    }
    this.#tickDueMs = this.#timer.dueMs;
    transport.expectTick(this.#tickDueMs);
  }

  /** Asks the leader to propose this membership, if there is one. */
  change(membership: Membership | undefined): void {
    if (membership !== undefined) this.#groups.home.step({ kind: "change", membership });
  }

  #onIterationDue(): void {
    if (this.#isStopped) return;
    const { home, isAwake } = this.#groups;
    const hasBegun = !home.isLeading && !isAwake && this.#logWriter.begin();
    // Applying would delay the reply to the leader. The commit's completion triggers the next iteration.
    if (hasBegun && !home.queries.isWaiting) this.#send();
    else this.#endIteration();
  }

  /**
   * Sends the answers that an input has allowed, before the node spends time on commits, slots and watches. Then ends the
   * iteration without another pass of the event loop, unless requests are gathering, which more datagrams could join.
   */
  #answerFirst(): void {
    const { gatewayStream, transport, clock } = this.#context;
    gatewayStream?.flush();
    transport.flush(clock.nowMs());
    this.#logWriter.begin();
    if (this.#iterations.isScheduled || this.#isStopped) return;
    if (this.#groups.home.writes.isGathering || this.#groups.isAwake) this.#iterations.schedule();
    else this.#endIteration();
  }

  #endIteration(): void {
    const { router } = this.#parts;
    const { auditNotes } = this.#context;
    auditNotes.run(router);
    router.run();
    const hasMore = this.#groups.endIteration();
    const hasAsked = this.#mover.run();
    this.#parts.members.followRoster();
    this.#send();
    this.#iterations.onEnded();
    if (hasMore || hasAsked || router.isReady || auditNotes.isReady) this.#iterations.schedule();
  }

  /** Accepts are sent before the local write starts. The commit queue holds messages that depend on it. */
  #send(): void {
    this.#context.transport.flush(this.#context.clock.nowMs());
    this.#context.gatewayStream?.flush();
    this.#logWriter.begin();
    this.#planTick();
  }
}

interface IterationSystem {
  readonly timers: Pick<Timers, "soon">;
  readonly clock: Pick<Clock, "nowMs">;
}

/**
 * Ends an iteration once the datagrams that already wait are taken. Requests of different clients share no datagram, so
 * without further passes a burst of them would be cut into small batches, each with a commit and a round of messages.
 */
export class IterationSchedule {
  readonly #system: IterationSystem;
  readonly #datagrams: Pick<DatagramQueue, "isBehind">;
  readonly #onDue: () => void;
  /** The passes of the scheduled iteration, the current one included; 0 when none is scheduled. */
  #passes = 0;
  #requests = 0;
  #endedMs = Number.NEGATIVE_INFINITY;

  constructor(system: IterationSystem, datagrams: Pick<DatagramQueue, "isBehind">, onDue: () => void) {
    this.#system = system;
    this.#datagrams = datagrams;
    this.#onDue = onDue;
  }

  get isScheduled(): boolean {
    return this.#passes > 0;
  }

  /** Whether the scheduled iteration is extended to drain queued packets. */
  get isDraining(): boolean {
    if (!this.isScheduled || !this.#datagrams.isBehind) return false;
    return this.#system.clock.nowMs() - this.#endedMs < DRAIN_MS;
  }

  /** Call when an iteration has done all its work. One that was due may have left some to the next tick. */
  onEnded(): void {
    this.#endedMs = this.#system.clock.nowMs();
  }

  /** Call for each datagram that held a request. */
  onRequests(): void {
    this.#requests++;
  }

  schedule(): void {
    if (this.#passes === 0) this.#nextPass();
  }

  #nextPass(): void {
    this.#passes++;
    this.#system.timers.soon(this.#onPassEnded);
  }

  readonly #onPassEnded = (): void => {
    assert(this.isScheduled, "one pass is awaited at a time, for a scheduled iteration");
    const isBurst = this.#requests >= BURST_DATAGRAMS;
    this.#requests = 0;
    if ((isBurst && this.#passes < PASSES_MAX) || this.isDraining) return this.#nextPass();
    this.#passes = 0;
    this.#onDue();
  };
}
