import { GROUP_ZERO } from "../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MAX, HEARTBEAT_MS, MESSAGE_BYTES_MAX, TICK_MS } from "../base/limits.ts";
import type { Address } from "../base/seams.ts";
import { Ticker } from "../base/ticker.ts";
import type { PrincipalTable } from "../kv/access/principal.ts";
import type { ChangeRefusal } from "../paxos/membership/change-refusal.ts";
import type { Membership } from "../paxos/membership/membership.ts";
import type { Keyring } from "../transport/handshake/keyring.ts";
import type { LinkId, TransportService } from "../transport/service.ts";
import type { NodeStatus } from "../wire/status-messages.ts";
import { KnownPrincipals, PrincipalsCopy } from "./access/known-principals.ts";
import { LinkLifetimes } from "./access/link-lifetimes.ts";
import { LinkRights } from "./access/link-rights.ts";
import { NodeKeyring } from "./access/node-keyring.ts";
import { Refusals } from "./access/refusals.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { CommitQueue } from "./commit-queue.ts";
import { Consensus } from "./consensus.ts";
import { DatagramQueue, type Deferrable } from "./datagram-queue.ts";
import { Group } from "./group.ts";
import { Groups } from "./groups/groups.ts";
import { HomeRest } from "./groups/home-rest.ts";
import { Mover } from "./groups/mover.ts";
import { Health } from "./health/health.ts";
import { Status } from "./health/status.ts";
import { Inbox, type UrgentMessage } from "./inbox.ts";
import { LogWriter } from "./log-writer.ts";
import { Members } from "./members/members.ts";
import { ownMember, Roster } from "./members/roster.ts";
import type { NodeDeps, NodeOptions } from "./node-deps.ts";
import type { ReplyHead } from "./replies.ts";
import { Relay } from "./requests/relay.ts";
import { Router } from "./requests/router.ts";
import { State } from "./state/state.ts";
import { TurnSchedule } from "./turn-schedule.ts";

/** A tick that comes later than this first takes the datagrams that wait: they may prove that a peer is alive. */
const LATE_TICK_MS = 40;
/** An idle leader wakes for its heartbeats. The margin is for timers that fire early. */
const LEADER_REST_MS = HEARTBEAT_MS + TICK_MS / 2;
/** An idle follower ticks with each heartbeat, and wakes by itself only when one is overdue. */
const FOLLOWER_REST_MS = LEADER_REST_MS + 2 * TICK_MS;
const LINKS_MAX = 2048;
const LINK_IDLE_MS = 30_000;
/** How long a stopping node waits for its disk. */
const STOP_WRITES_MS_MAX = 2000;

/**
 * One member of a cluster: a socket, a disk and a loop. Every datagram, finished write and tick is an input; what must
 * follow is gathered, and leaves at the end of the turn.
 */
export class KvdNode {
  readonly #deps: NodeDeps;
  readonly #health: Health;
  readonly #principalsCopy: PrincipalsCopy;
  /** Undefined when links are plain. */
  readonly #lifetimes: LinkLifetimes | undefined;
  readonly #transport: TransportService;
  readonly #commits: CommitQueue;
  readonly #roster: Roster;
  readonly #members: Members;
  readonly #groups: Groups;
  readonly #inbox: Inbox;
  readonly #logWriter: LogWriter;
  readonly #mover: Mover;
  readonly #router: Router;
  readonly #status: Status;
  readonly #ticker: Ticker;
  readonly #turns: TurnSchedule;
  readonly #rest: HomeRest;
  /** What the datagram that is being received has held: its last prompt message, or "work" after any other payload. */
  #prompt: UrgentMessage | "work" | undefined;
  #isStopped = false;

  /** Built from the bottom up: each part is given those that it uses. */
  constructor(options: NodeOptions, deps: NodeDeps) {
    const { storage, clock, crypto, log, keys, localPrincipal, principalsFile } = deps;
    const { identity } = storage;
    const { name } = ownMember(identity);
    this.#deps = deps;
    this.#ticker = new Ticker(deps, (lateMs) => this.#onTimer(lateMs));
    this.#turns = new TurnSchedule(deps.timers, () => this.#onTurnDue());
    const health = new Health(deps, options.space, options.settings);
    const { counters, measures } = health;

    const consensus = new Consensus(GROUP_ZERO, deps, options.tail);
    const roster = new Roster(identity, consensus.membership, options.moved);
    const state = new State(GROUP_ZERO, { storage, crypto, log: consensus }, consensus.view.chosen);
    const time = new ClusterClock(clock, state);
    const copy = new PrincipalsCopy({ principalsFile, clock, state });
    const principals = new KnownPrincipals({ founder: keys?.founder, state, time, copy });
    const keyring = openKeyring(deps, roster, principals);
    const transport = this.#openTransport(keyring);
    const commits = new CommitQueue(clock);
    const leader = roster.hintOf(consensus.view.leader);
    const head: ReplyHead = { applied: state.applied, revision: state.machine.revision, leader };
    const base = { node: deps, options, health, roster, commits, transport };
    this.#rest = new HomeRest(consensus.clock, roster, log);
    const core = { consensus, state, time, head, rest: this.#rest };
    const members = new Members({ ...base, ...core });
    const { peers, founding } = members;
    const refusals = new Refusals({ clock, counters, log });
    const replying = { name, transport, counters, measures, refusals, founding };
    const rights = new LinkRights({
      isEncrypted: keys !== undefined,
      transport,
      peers,
      principals,
      keyring,
      localPrincipal,
    });
    const shared = { ...base, members, rights, replying };
    const groups = new Groups(new Group(core, shared), time, shared);
    const status = new Status({ ...base, name, version: options.version, peers, founding, groups });
    const relay = new Relay(groups, shared);
    const router = new Router({
      ...deps,
      ...shared,
      identity,
      name,
      counters,
      peers,
      groups,
      relay,
      status,
      keyring,
    });
    this.#router = router;
    this.#inbox = new Inbox(groups, router, this.#rest, shared);
    this.#mover = new Mover(groups, router, shared);
    this.#logWriter = new LogWriter(groups, shared, () => this.#endTurnEarly());
    this.#health = health;
    this.#principalsCopy = copy;
    this.#lifetimes = keyring && new LinkLifetimes(keyring, transport, peers, options.linkAgeMsMax);
    this.#transport = transport;
    this.#commits = commits;
    this.#roster = roster;
    this.#members = members;
    this.#groups = groups;
    this.#status = status;
  }

  /** Starts listening and ticking. Chosen slots that the state lacks are applied meanwhile, in short turns. */
  start(): void {
    const queue = new DatagramQueue({
      timers: this.#deps.timers,
      kindOf: (datagram) => this.#kindOf(datagram),
      handle: (datagram, from) => this.#onDatagram(datagram, from),
      onDropped: (kind) => this.#health.counters.add(`dropped_${kind}_overload`),
    });
    this.#deps.network.onDatagram((datagram, from) => queue.take(datagram, from));
    this.#ticker.start();
    this.#turns.schedule();
  }

  /** Hands leadership over if it holds it, waits for what is being written, and closes everything. */
  async stop(): Promise<void> {
    const { clock, network, storage } = this.#deps;
    const led = this.#groups.all.filter(
      ({ isLeading, consensus }) => isLeading && consensus.membership.members.length > 1,
    );
    this.#wake();
    if (led.length > 0) {
      for (const { id } of led) this.#groups.wake(id)?.handOver();
      this.#turns.schedule();
      await this.#until(() => !led.some(({ isLeading }) => isLeading), 2 * ELECTION_TIMEOUT_MS_MAX);
    }
    this.#ticker.stop();
    this.#isStopped = true;
    this.#members.disks.save(clock.nowMs(), true);
    this.#logWriter.begin();
    const isQuiet = (): boolean => !this.#commits.isWriting && !this.#groups.isWriting;
    const isClosable = await this.#until(isQuiet, STOP_WRITES_MS_MAX);
    this.#members.peers.closeAll();
    this.#transport.flush(clock.nowMs());
    network.close();
    // A disk that still writes is left to the end of the process: recovery takes a commit whole or not at all.
    if (isClosable) await storage.close();
  }

  status(): NodeStatus {
    return this.#status.of(this.#groups.home);
  }

  /** The groups at this node, home first: for the lab, which checks their insides. */
  get groups(): readonly Group[] {
    return this.#groups.all;
  }

  /** The status with latencies and figures. Its counts go on changing, so copy what you keep. */
  measuredStatus(): NodeStatus {
    return this.#status.measured(this.#groups.home);
  }

  /** Begins a one-step membership change at this leader. Returns the reason if it is refused. */
  changeMembership(next: (current: Membership) => Membership): ChangeRefusal | undefined {
    this.#wake();
    const membership = next(this.#roster.membership);
    const refusal = this.#groups.home.consensus.changeRefusal(membership);
    if (refusal === undefined) this.#change(membership);
    this.#turns.schedule();
    return refusal;
  }

  /** Who may use the cluster, with their secrets: for other parts of this process only. */
  principals(): PrincipalTable {
    const { state, time, queries } = this.#groups.home;
    const { principals } = state.machine;
    return { get: (id) => principals.get(id), timeMs: time.timeMs, ageMs: queries.ageMs };
  }

  /** Where the other members reach this node; undefined while it is not a member. */
  get knownAt(): Address | undefined {
    return this.#roster.hintOf(this.#deps.storage.identity.node);
  }

  #openTransport(keyring: Keyring | undefined): TransportService {
    const { network, openTransport, random, crypto, isSameHost, unfragmentedBytes } = this.#deps;
    const options = {
      receiveBufferBytes: network.receiveBufferBytes,
      linksMax: LINKS_MAX,
      messageBytesMax: MESSAGE_BYTES_MAX,
      isSameHost,
      unfragmentedBytes,
      idleTimeoutMs: LINK_IDLE_MS,
    };
    return openTransport(options, {
      random,
      crypto,
      transmit: (to, datagram) => network.send(to, datagram),
      keyring,
      handler: {
        admit: (hello, _from, remote) => this.#members.handshakes.admit(hello, remote),
        onUp: (link, body, _from, initiator) => {
          this.#wake();
          this.#lifetimes?.onUp(link, this.#deps.clock.nowMs());
          this.#members.handshakes.onUp(link, body, initiator);
        },
        onPayload: (link, payload) => this.#onPayload(link, payload),
        onSilence: (link, cause) => this.#members.handshakes.onSilence(link, cause),
        onDown: (link, reason, detail) => {
          this.#members.handshakes.onDown(link, reason, detail);
          for (const { queries } of this.#groups.all) queries.onLinkDown(link);
        },
      },
    });
  }

  #kindOf(datagram: Uint8Array): Deferrable | undefined {
    const link = this.#transport.peek(datagram);
    if (link === undefined || link === "hello") return link;
    return this.#members.peers.memberOf(link) === undefined ? "packet" : undefined;
  }

  #onDatagram(datagram: Uint8Array, from: Address): void {
    if (this.#isStopped) return;
    const nowMs = this.#deps.clock.nowMs();
    this.#transport.receive(datagram, from, nowMs);
    if (this.#inbox.endDatagram()) this.#turns.onRequests();
    const prompt = this.#prompt;
    this.#prompt = undefined;
    if (prompt === undefined) this.#ticker.wake();
    if (prompt === undefined || prompt === "work") return this.#turns.schedule();
    // Clients wait for these messages, and for the replies that they allow. Gathering would only delay them.
    if (!this.#turns.isScheduled) this.#transport.flush(nowMs);
    const { leftMs } = this.#rest;
    if (prompt === "heartbeat" && !this.#groups.home.isLeading)
      this.#ticker.follow(leftMs + FOLLOWER_REST_MS);
    if (prompt === "heartbeat-ack" && leftMs > 0) this.#ticker.rest(leftMs + LEADER_REST_MS);
    this.#endTurnEarly();
  }

  #onPayload(link: LinkId, payload: Uint8Array): void {
    const prompt = this.#inbox.take(link, payload);
    if (prompt === undefined || prompt === "accepted") this.#wake();
    if (this.#prompt !== "work") this.#prompt = prompt ?? "work";
  }

  /** Ends a rest, also at the other members, so that they can replace a leader that has died meanwhile. */
  #wake(): void {
    this.#ticker.wake();
    if (this.#rest.end()) this.#groups.home.peerSender.sendWake();
  }

  #onTimer(lateMs: number): void {
    if (lateMs > LATE_TICK_MS) this.#deps.timers.soon(() => this.#tick());
    else this.#tick();
  }

  #tick(): void {
    if (this.#isStopped) return;
    const { clock, storage } = this.#deps;
    const nowMs = clock.nowMs();
    const group = this.#groups.home;
    if (this.#health.space.isDue)
      this.#health.space.look({ logBytes: storage.logBytes(), stateBytes: this.#groups.stateBytes });
    this.#transport.tick(nowMs);
    this.#lifetimes?.tick(nowMs);
    this.#members.peers.tick(nowMs);
    this.#members.vouching.tick(nowMs);
    this.#members.disks.save(nowMs);
    group.peerSender.withdraw(group.consensus.view);
    const hasBeaten = group.tick();
    this.#change(this.#members.founding.tick());
    // This must follow `withdraw`, which would otherwise drop the held Accepts because their slots are chosen.
    group.peerSender.spare.release();
    this.#groups.tick(nowMs);
    this.#router.tick();
    this.#change(this.#members.upkeep.tick());
    this.#principalsCopy.tick();
    this.#endTurn();
    this.#planTick(hasBeaten);
  }

  /** Fewer ticks only make time-outs less exact. Elections, writes and transfers of snapshots need exact ones. */
  #planTick(hasBeaten: boolean): void {
    const { home, mayRest, isAwake } = this.#groups;
    if (mayRest) this.#rest.onQuiet();
    else if (this.#rest.end()) {
      home.peerSender.sendWake();
      this.#ticker.wake();
    }
    const { leftMs } = this.#rest;
    if (!home.isIdle || isAwake || this.#commits.isWriting) this.#ticker.wake();
    else if (hasBeaten || leftMs > 0 || this.#roster.members.length === 1)
      this.#ticker.rest(leftMs + (home.isLeading ? LEADER_REST_MS : FOLLOWER_REST_MS));
  }

  /** Has the leader propose this membership, if there is one. */
  #change(membership: Membership | undefined): void {
    if (membership !== undefined) this.#groups.home.step({ kind: "change", membership });
  }

  #onTurnDue(): void {
    if (this.#isStopped) return;
    const { home, isAwake } = this.#groups;
    const hasBegun = !home.isLeading && !isAwake && this.#logWriter.begin();
    // Applying would hold up the answer to the leader. The end of the commit brings the next turn.
    if (hasBegun && !home.queries.isWaiting) this.#transport.flush(this.#deps.clock.nowMs());
    else this.#endTurn();
  }

  /** Spares the event loop a pass, unless requests are gathering, which more datagrams could join. */
  #endTurnEarly(): void {
    if (this.#turns.isScheduled || this.#isStopped) return;
    if (this.#groups.home.writes.isGathering || this.#groups.isAwake) this.#turns.schedule();
    else this.#endTurn();
  }

  #endTurn(): void {
    const hasMore = this.#groups.endTurn();
    const hasAsked = this.#mover.run();
    this.#members.peers.followRoster();
    // Accepts leave before this node's write begins. The commit queue holds the messages that must wait for it.
    this.#transport.flush(this.#deps.clock.nowMs());
    this.#logWriter.begin();
    if (hasMore || hasAsked) this.#turns.schedule();
  }

  /** Whether the condition holds before the time is up. */
  #until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { clock, timers } = this.#deps;
    const endMs = clock.nowMs() + timeoutMs;
    return new Promise((resolve) => {
      const poll = timers.every(TICK_MS, () => {
        const holds = condition();
        if (!holds && clock.nowMs() < endMs) return;
        poll.cancel();
        resolve(holds);
      });
    });
  }
}

/** Undefined when links are plain. */
function openKeyring(
  { keys, saveKeys, crypto, random, localPrincipal, storage }: NodeDeps,
  roster: Roster,
  principals: KnownPrincipals,
): NodeKeyring | undefined {
  if (keys === undefined) return undefined;
  const { node: self, clusterId } = storage.identity;
  return new NodeKeyring({
    keys,
    saveKeys,
    crypto,
    random,
    localPrincipal,
    self,
    clusterId,
    roster,
    principals,
  });
}
