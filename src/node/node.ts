import { GROUP_ZERO } from "../base/ids.ts";
import {
  ELECTION_TIMEOUT_MS_MAX,
  ELECTION_TIMEOUT_MS_MIN,
  HEARTBEAT_MS,
  MESSAGE_BYTES_MAX,
  TICK_MS,
} from "../base/limits.ts";
import type { Address } from "../base/seams.ts";
import { Ticker } from "../base/ticker.ts";
import type { PrincipalTable } from "../kv/principal.ts";
import type { ChangeRefusal } from "../paxos/change-refusal.ts";
import type { LogTailBounds } from "../paxos/log-tail.ts";
import type { Membership } from "../paxos/membership.ts";
import type { Keyring } from "../transport/keyring.ts";
import type { LinkId, TransportService } from "../transport/service.ts";
import type { NodeStatus } from "../wire/client-messages.ts";
import { payloadKind } from "../wire/payload.ts";
import { decodePeer } from "../wire/peer-codec.ts";
import { decodeSnapshotMessage } from "../wire/snapshot-codec.ts";
import { KnownPrincipals, PrincipalsCopy } from "./access/known-principals.ts";
import { LinkRights } from "./access/link-rights.ts";
import { NodeKeyring } from "./access/node-keyring.ts";
import { Refusals } from "./access/refusals.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { type Commit, CommitQueue, logWrites } from "./commit-queue.ts";
import { Consensus } from "./consensus.ts";
import { Group } from "./group.ts";
import { Health } from "./health/health.ts";
import type { SpaceLimits } from "./health/space.ts";
import { Status } from "./health/status.ts";
import { Members } from "./members/members.ts";
import { type MovedMember, ownMember, Roster } from "./members/roster.ts";
import type { NodeDeps } from "./node-deps.ts";
import { Replies, type ReplyHead } from "./replies.ts";
import type { HistoryWindow } from "./requests/compaction.ts";
import { Router } from "./requests/router.ts";
import type { SnapshotPeriod } from "./state/snapshots/snapshot-maker.ts";
import { State } from "./state/state.ts";

/** A tick that comes later than this first takes the datagrams that wait: they may prove that a peer is alive. */
const LATE_TICK_MS = 40;
/** An idle leader wakes for its heartbeats. The margin is for timers that fire early. */
const LEADER_REST_MS = HEARTBEAT_MS + TICK_MS / 2;
/** An idle follower ticks with each heartbeat, and wakes by itself only when one is overdue. */
const FOLLOWER_REST_MS = LEADER_REST_MS + 2 * TICK_MS;
const LINKS_MAX = 2048;
const LINK_IDLE_MS = 30_000;
/** A quarter of the shortest election time-out: from here on a leader's own writes are slow. */
const SLOW_COMMIT_MS = ELECTION_TIMEOUT_MS_MIN / 4;
/** How long a stopping node waits for its disk. */
const STOP_WRITES_MS_MAX = 2000;

export interface NodeOptions {
  /** As `status` reports it. */
  readonly version: string;
  /** How much of the past is kept while this node leads. */
  readonly history: HistoryWindow;
  readonly space: SpaceLimits;
  /** How much of the log is kept for members that are behind. */
  readonly tail: LogTailBounds;
  readonly snapshotPeriod: SnapshotPeriod;
  /** Members that are elsewhere than the log says. */
  readonly moved?: readonly MovedMember[];
  /** The settings that should be the same at all members, as `status` reports them. */
  readonly settings?: ReadonlyMap<string, string>;
}

/**
 * One member of a cluster: a socket, a disk and a loop. Every datagram, finished write and tick is an input; what must
 * follow is gathered, and leaves at the end of the turn.
 */
export class KvdNode {
  readonly #deps: NodeDeps;
  readonly #health: Health;
  readonly #principalsCopy: PrincipalsCopy;
  readonly #transport: TransportService;
  readonly #commits: CommitQueue;
  readonly #roster: Roster;
  readonly #members: Members;
  readonly #group: Group;
  readonly #router: Router;
  readonly #status: Status;
  readonly #ticker: Ticker;
  /** The heartbeat or acknowledgement in the datagram that is being received. */
  #beat: "heartbeat" | "heartbeat-ack" | undefined;
  #isTurnScheduled = false;
  #isStopped = false;

  /** Built from the bottom up: each part is given those that it uses. */
  constructor(options: NodeOptions, deps: NodeDeps) {
    const { storage, clock, crypto, log, keys, insider, principalsFile } = deps;
    const { identity } = storage;
    const { name } = ownMember(identity);
    this.#deps = deps;
    this.#ticker = new Ticker(deps, (lateMs) => this.#onTimer(lateMs));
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
    const shared = { node: deps, health, roster, consensus, state, time, commits };
    const members = new Members(GROUP_ZERO, { ...shared, transport, head });
    const { peers, founding, mail } = members;
    const refusals = new Refusals({ clock, counters, log });
    const replies = new Replies({ name, transport, counters, measures, refusals, founding }, head);
    const rights = new LinkRights({ isEncrypted: keys !== undefined, transport, peers, principals, insider });
    const { history, snapshotPeriod } = options;
    const group = new Group({ ...shared, history, snapshotPeriod, mail, replies, rights });
    const status = new Status({
      name,
      version: options.version,
      node: deps,
      health,
      transport,
      roster,
      peers,
      founding,
      group,
    });
    this.#router = new Router({
      identity,
      name,
      clock,
      counters,
      transport,
      roster,
      peers,
      rights,
      group,
      entries: storage.logReader(GROUP_ZERO),
      status,
      keyring,
      recorder: deps.recorder,
    });
    this.#health = health;
    this.#principalsCopy = copy;
    this.#transport = transport;
    this.#commits = commits;
    this.#roster = roster;
    this.#members = members;
    this.#group = group;
    this.#status = status;
  }

  /** Listens and takes part. What the log holds above the state is applied meanwhile, in short turns. */
  start(): void {
    this.#deps.network.onDatagram((datagram, from) => this.#onDatagram(datagram, from));
    this.#ticker.start();
    this.#scheduleTurn();
  }

  /** Hands leadership over if it holds it, waits for what is being written, and closes everything. */
  async stop(): Promise<void> {
    const { clock, network, storage } = this.#deps;
    if (this.#isLeading && this.#roster.members.length > 1) {
      this.#group.handOver();
      this.#scheduleTurn();
      await this.#until(() => !this.#isLeading, 2 * ELECTION_TIMEOUT_MS_MAX);
    }
    this.#ticker.stop();
    this.#isStopped = true;
    const isQuiet = (): boolean => !this.#commits.isWriting && !this.#group.state.isFlushing;
    const isClosable = await this.#until(isQuiet, STOP_WRITES_MS_MAX);
    this.#members.peers.closeAll();
    this.#transport.flush(clock.nowMs());
    network.close();
    // A disk that still writes is left to the end of the process: recovery takes a commit whole or not at all.
    if (isClosable) await storage.close();
  }

  status(): NodeStatus {
    return this.#status.now;
  }

  /** Has this leader change the members, by one step from the present ones. Returns why it cannot, if so. */
  changeMembership(next: (current: Membership) => Membership): ChangeRefusal | undefined {
    const membership = next(this.#roster.membership);
    const refusal = this.#group.consensus.changeRefusal(membership);
    if (refusal === undefined) this.#change(membership);
    this.#scheduleTurn();
    return refusal;
  }

  /** Who may use the cluster, with their secrets: for other parts of this process only. */
  principals(): PrincipalTable {
    const { state, time, queries } = this.#group;
    const { principals } = state.machine;
    return { get: (id) => principals.get(id), timeMs: time.timeMs, ageMs: queries.ageMs };
  }

  get #isLeading(): boolean {
    return this.#group.consensus.view.role === "leader";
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
        onUp: (link, body, _from, initiator) => this.#members.handshakes.onUp(link, body, initiator),
        onPayload: (link, payload) => this.#onPayload(link, payload),
        onDown: (link, reason, detail) => {
          this.#members.handshakes.onDown(link, reason, detail);
          this.#group.queries.onLinkDown(link);
        },
      },
    });
  }

  #onDatagram(datagram: Uint8Array, from: Address): void {
    if (this.#isStopped) return;
    const nowMs = this.#deps.clock.nowMs();
    this.#transport.receive(datagram, from, nowMs);
    const beat = this.#beat;
    this.#beat = undefined;
    if (beat === undefined) this.#ticker.wake();
    if (beat === "heartbeat" && !this.#isLeading) this.#ticker.follow(FOLLOWER_REST_MS);
    this.#scheduleTurn();
  }

  #onTimer(lateMs: number): void {
    if (lateMs > LATE_TICK_MS) this.#deps.timers.soon(() => this.#tick());
    else this.#tick();
  }

  #tick(): void {
    if (this.#isStopped) return;
    const { clock, storage } = this.#deps;
    const nowMs = clock.nowMs();
    const group = this.#group;
    if (this.#health.space.isDue)
      this.#health.space.look({ logBytes: storage.logBytes(), stateBytes: group.state.bytes });
    this.#transport.tick(nowMs);
    this.#members.peers.tick(nowMs);
    const hasBeaten = group.tick();
    this.#change(this.#members.founding.tick());
    this.#members.mail.withdraw(group.consensus.view);
    this.#router.tick();
    this.#change(this.#members.upkeep.tick());
    this.#principalsCopy.tick();
    this.#endTurn();
    // Resting only makes time-outs less exact. Elections, writes and transfers of snapshots need exact ones.
    if (!group.isIdle || this.#commits.isWriting) this.#ticker.wake();
    else if (hasBeaten || this.#roster.members.length === 1) this.#ticker.rest(LEADER_REST_MS);
  }

  /** Has the leader propose this membership, if there is one. */
  #change(membership: Membership | undefined): void {
    if (membership !== undefined) this.#group.step({ kind: "change", membership });
  }

  /** Ends the turn once the datagrams and finished writes that already wait are taken. */
  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    this.#deps.timers.soon(() => {
      this.#isTurnScheduled = false;
      if (!this.#isStopped) this.#endTurn();
    });
  }

  #endTurn(): void {
    // A follower's disk works on the new slots while this thread applies the chosen ones.
    if (!this.#isLeading) this.#beginCommit();
    const hasMore = this.#group.endTurn();
    this.#members.peers.followRoster();
    // Accepts leave before the own write begins. Messages that must not are held by the commit queue.
    this.#transport.flush(this.#deps.clock.nowMs());
    this.#beginCommit();
    if (hasMore) this.#scheduleTurn();
  }

  #beginCommit(): void {
    const commit = this.#commits.begin();
    if (commit === undefined) return;
    const { clock, storage } = this.#deps;
    const startMs = clock.nowMs();
    storage.writeLog(logWrites(commit), () => this.#onCommitted(commit, clock.nowMs() - startMs));
  }

  /** A commit is on disk: that is an input of each group that wrote, and what waited for it may follow. */
  #onCommitted(commit: Commit, elapsedMs: number): void {
    this.#health.measures.committed(elapsedMs);
    this.#health.counters.add("log_commits");
    this.#health.counters.add("log_commit_ms", elapsedMs);
    if (elapsedMs > SLOW_COMMIT_MS) this.#health.counters.add("log_commits_slow");
    this.#commits.end();
    for (const { writeSequence, writes } of commit.groups.values())
      this.#group.onDurable(writeSequence, writes);
    for (const peer of commit.peers) this.#members.disks.onRemembered(peer);
    for (const { envelopes } of commit.messages) this.#members.mail.send(envelopes);
    // Nothing leaves because a member was remembered: it has to say hello once more.
    if (commit.groups.size + commit.messages.length > 0) this.#scheduleTurn();
    this.#beginCommit();
  }

  #onPayload(link: LinkId, payload: Uint8Array): void {
    // Once the log names the disks of the members, nothing counts that another disk says.
    this.#members.peers.followRoster();
    const kind = payloadKind(payload);
    if (kind !== "peer") this.#ticker.wake();
    switch (kind) {
      case "peer":
        return this.#onPeerMessage(link, payload);
      case "snapshot":
        return this.#onSnapshotMessage(link, payload);
      case "request":
        return this.#router.onRequest(link, payload);
      case "reply":
        return this.#router.onReply(link, payload);
      default:
        this.#health.counters.add("payload_unknown");
    }
  }

  #onPeerMessage(link: LinkId, payload: Uint8Array): void {
    const from = this.#members.peers.memberOf(link);
    if (from === undefined) return this.#health.counters.add("peer_message_from_stranger");
    const decoded = decodePeer(payload);
    if (typeof decoded === "string" || decoded.group !== GROUP_ZERO) {
      return this.#health.counters.add("peer_message_malformed");
    }
    const { message, state, timeMs } = decoded;
    if (!this.#members.peers.hears(from, message))
      return this.#health.counters.add("peer_message_from_newcomer");
    const group = this.#group;
    if (message.kind === "heartbeat" || message.kind === "heartbeat-ack") this.#beat = message.kind;
    else this.#ticker.wake();
    // A leader of an earlier ballot may be ahead of its successor's time.
    if (message.kind === "heartbeat" && message.ballot >= group.consensus.view.promised)
      group.time.hear(timeMs, message.ballot);
    if (
      state !== undefined &&
      this.#members.agreement.onHeard(from, message.kind, state, this.#deps.clock.nowMs())
    )
      group.handOver();
    if (message.kind === "accept") {
      // An acceptor may always be silent. Promises and heartbeats need next to no room.
      if (this.#health.space.isExhausted) return this.#health.counters.add("accept_without_space");
      if (!this.#members.founding.allows(message.value))
        return this.#health.counters.add("accept_of_foreign_disks");
    }
    this.#members.disks.witness(from, message);
    group.step({ kind: "received", from, message });
  }

  #onSnapshotMessage(link: LinkId, payload: Uint8Array): void {
    const from = this.#members.peers.memberOf(link);
    if (from === undefined) return this.#health.counters.add("peer_message_from_stranger");
    const decoded = decodeSnapshotMessage(payload);
    if (typeof decoded === "string" || decoded.group !== GROUP_ZERO) {
      return this.#health.counters.add("peer_message_malformed");
    }
    this.#group.snapshots.onMessage(from, decoded.message, this.#deps.clock.nowMs());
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
  { keys, saveKeys, crypto, random, insider, storage }: NodeDeps,
  roster: Roster,
  principals: KnownPrincipals,
): NodeKeyring | undefined {
  if (keys === undefined) return undefined;
  const self = storage.identity.node;
  return new NodeKeyring({ keys, saveKeys, crypto, random, insider, self, roster, principals });
}
