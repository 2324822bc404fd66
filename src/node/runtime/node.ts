import { BOUNDS } from "../../core/base/bounds.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { MESSAGE_BYTES_MAX, TICK_MS } from "../../core/base/limits.ts";
import type { PrincipalTable } from "../../core/kv/access/principal.ts";
import type { Principals } from "../../core/kv/access/principals.ts";
import { CLIENT_BYTES, type Operation } from "../../core/kv/command.ts";
import type { ChangeRefusal } from "../../core/paxos/membership/change-refusal.ts";
import type { Member, Membership } from "../../core/paxos/membership/membership.ts";
import type { Keyring } from "../../core/transport/handshake/keyring.ts";
import type { TransportService } from "../../core/transport/service.ts";
import { encodeCommand } from "../../core/wire/commands/command-codec.ts";
import type { ReplyBody } from "../../core/wire/reply-messages.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import { LinkLifetimes } from "./access/link-lifetimes.ts";
import { LinkRights } from "./access/link-rights.ts";
import { LinkSources } from "./access/link-sources.ts";
import { Refusals } from "./access/refusals.ts";
import { CommitQueue } from "./base/commit-queue.ts";
import type { NodeDeps } from "./base/node-deps.ts";
import type { NodeOptions } from "./base/node-options.ts";
import { ownMember, Roster } from "./base/roster.ts";
import { Group } from "./groups/group.ts";
import type { GroupHost } from "./groups/group-context.ts";
import { Groups } from "./groups/groups.ts";
import { Status } from "./health/status.ts";
import { KnownPrincipals, PrincipalsCopy } from "./keys/known-principals.ts";
import { NodeKeyring } from "./keys/node-keyring.ts";
import { Survey } from "./leading/survey.ts";
import { Loop } from "./loop/loop.ts";
import type { MemberRecords } from "./members/backup-principal.ts";
import { Members } from "./members/members.ts";
import { RootQuiescence } from "./members/root-quiescence.ts";
import { type AlarmScope, Alarms } from "./metrics/alarms.ts";
import { Counters } from "./metrics/counters.ts";
import { Load } from "./metrics/load.ts";
import { Measures } from "./metrics/measures.ts";
import { AuditNotes } from "./replica/audit-notes.ts";
import { ClusterClock } from "./replica/cluster-clock.ts";
import { Consensus } from "./replica/consensus.ts";
import { Relay } from "./requests/relay.ts";
import { Router } from "./requests/router.ts";
import { Space } from "./space/space.ts";
import { State } from "./state/state.ts";
import { MemoryLevels } from "./writes/memory-levels.ts";

/** Ten thousand clients, and some capacity for members and operators. */
const LINKS_MAX = 10_240;
const LINK_IDLE_MS = 30_000;
/** An unresponsive client is probably overloaded. Frequent probes or a reconnect would add to its load. */
const CLIENT_PROBE_MS_MAX = 2000;
/** How long a stopping node waits for its disk. */
const STOP_WRITES_MS_MAX = 2000;
/** The gateway extrapolates cluster time from its own clock, and samples round trips. So it gets a new view at least this often. */
const VIEW_AGE_MS_MAX = 15_000;

/** One member of a cluster. This class assembles the parts, and starts and stops them; `Loop` drives them. */
export class KvdNode {
  readonly #context: GroupHost;
  /** Undefined when links are unencrypted. */
  readonly #lifetimes: LinkLifetimes | undefined;
  readonly #members: Members;
  readonly #groups: Groups;
  readonly #status: Status;
  readonly #router: Router;
  readonly #loop: Loop;

  /** Builds from the bottom up: the root group's log and state, the links, the members, the groups, and last the loop. */
  constructor(options: NodeOptions, deps: NodeDeps) {
    const { storage, clock, crypto, log, keys, bounds = BOUNDS } = deps;
    const { identity } = storage;
    const health = openHealth(options, deps);
    const consensus = new Consensus(ROOT_GROUP, deps, options);
    const roster = new Roster(identity, consensus.membership, options.moved);
    const state = new State(ROOT_GROUP, { storage, crypto, bounds, log: consensus }, consensus.view.chosen);
    const time = new ClusterClock(clock, state);
    const leader = roster.hintOf(consensus.view.leader);
    const home = {
      consensus,
      state,
      time,
      head: { applied: state.applied, revision: state.machine.revision, leader },
    };

    const principalsCopy = new PrincipalsCopy(deps.principalsFile, clock, state);
    const principals = new KnownPrincipals(keys?.founder, home, principalsCopy, clock);
    const keyring = keys && new NodeKeyring(keys, deps, roster, principals);
    const transport = this.#openTransport(deps, keyring, options.electionTimeoutMs);
    const base = {
      ...deps,
      ...health,
      options,
      bounds,
      identity,
      self: identity.node,
      name: ownMember(identity).name,
      roster,
      transport,
      keyring,
      commits: new CommitQueue(clock),
      auditNotes: new AuditNotes({ ...deps, ...health }, home),
      homeState: state,
      quiescence: new RootQuiescence(consensus.clock, roster, log),
    };
    const members = new Members(base, home);
    const { peers, trust, disks, vouching, bootstrapper } = members;
    const rights = new LinkRights(base, peers, principals, keyring);
    const sources = new LinkSources({ ...base, rights });
    const survey = new Survey({ ...base, peers });
    const context: GroupHost = {
      ...base,
      peers,
      trust,
      disks,
      vouching,
      bootstrapper,
      rights,
      sources,
      survey,
    };

    const groups = new Groups(context, new Group(context, home), time);
    this.#context = context;
    this.#members = members;
    this.#groups = groups;
    this.#status = new Status(context, groups, members.alarms, () => this.#loop.scheduleIteration());
    const router = new Router(context, groups, new Relay(context, groups), this.#status);
    this.#router = router;
    this.#lifetimes = keyring && new LinkLifetimes(keyring, transport, peers, options.linkAgeMsMax);
    this.#loop = new Loop(context, {
      groups,
      router,
      members,
      health: this.#status.health,
      principalsCopy,
      lifetimes: this.#lifetimes,
    });
  }

  /** Starts listening and ticking. Chosen slots that the state lacks are applied meanwhile, in short iterations. */
  start(): void {
    this.#loop.start();
  }

  /** Transfers leadership if this node is the leader, waits for pending writes, and closes everything. */
  async stop(): Promise<void> {
    const { clock, network, storage, commits, transport } = this.#context;
    const led = this.#groups.all.filter(
      ({ isLeading, consensus }) => isLeading && consensus.membership.members.length > 1,
    );
    this.#loop.wake();
    if (led.length > 0) {
      const lengthsMs = led.map(({ id }) => this.#groups.wake(id)?.placement.handOver() ?? 0);
      this.#loop.scheduleIteration();
      await this.#until(() => !led.some(({ isLeading }) => isLeading), Math.max(...lengthsMs));
    }
    this.#loop.stop();
    this.#status.health.stop();
    const isQuiet = (): boolean => !commits.isWriting && !this.#groups.isWriting;
    const isClosable = await this.#until(isQuiet, STOP_WRITES_MS_MAX);
    this.#members.peers.closeAll();
    transport.flush(clock.nowMs());
    this.#context.gatewayStream?.flush();
    network.close();
    // Writes still in progress are abandoned at exit. That is safe because commits are atomic.
    if (isClosable) await storage.close();
  }

  status(): NodeStatus {
    return this.#status.of(this.#groups.home);
  }

  /** This node's groups, root group first. Exposed for the simulator's checks. */
  get groups(): readonly Group[] {
    return this.#groups.all;
  }

  /** The status with latencies and metrics. Its counters are live, so copy them to keep a snapshot. */
  measuredStatus(): NodeStatus {
    return this.#status.measured(this.#groups.home);
  }

  /** Begins a one-step membership change at this leader. Returns the reason if it is refused. */
  changeMembership(next: (current: Membership) => Membership): ChangeRefusal | undefined {
    this.#loop.wake();
    const membership = next(this.#context.roster.membership);
    const refusal = this.#groups.home.consensus.changeRefusal(membership);
    if (refusal === undefined) this.#loop.change(membership);
    this.#loop.scheduleIteration();
    return refusal;
  }

  /** Executes an internal operation with full access, without retrying. */
  execute(operation: Operation, timeoutMs: number): Promise<ReplyBody> {
    const client = this.#context.random.bytes(CLIENT_BYTES);
    const deadlineMs = Math.ceil(this.#groups.home.time.timeMs) + timeoutMs;
    const command = encodeCommand({ client, sequence: 1, acknowledged: 0, deadlineMs }, operation);
    return new Promise((resolve) => {
      this.#loop.wake();
      this.#router.ask({ kind: "mutate", id: 0, timeoutMs, command, forwarded: false }, resolve);
      this.#loop.scheduleIteration();
    });
  }

  /** The principals, including their secrets. For use within this process only. */
  principals(): PrincipalTable {
    const { state, time, queries } = this.#groups.home;
    const { principals } = state.machine;
    return { get: (id) => principals.resolved(id), timeMs: time.timeMs, ageMs: queries.ageMs };
  }

  /** The same array until the members change. Undefined while the disk is stalled, because the daemon saves it. */
  get membersToSave(): readonly Member[] | undefined {
    return this.#groups.home.mayUseFiles ? this.#context.roster.members : undefined;
  }

  /** What this node knows about current and former members. */
  get memberRecords(): MemberRecords {
    return this.#context;
  }

  /** For problems that only the daemon or its gateway can detect. */
  get alarms(): AlarmScope {
    return this.#context.alarms;
  }

  /** Node state that the gateway caches. It is sent again only when it changes. */
  news(): readonly unknown[] {
    const { roster, keyring, alarms } = this.#context;
    const { consensus, state, time } = this.#groups.home;
    const { ballot, role, leader, serving } = consensus.view;
    const { principals, clusterVersion } = state.machine;
    const period = Math.floor(time.offeredMs / VIEW_AGE_MS_MAX);
    const ofCluster = [
      roster.membership,
      clusterVersion,
      principals,
      principals.changes,
      keyring?.clusterKeys,
    ];
    return [
      ballot,
      role,
      leader,
      serving,
      period,
      alarms.shown,
      this.#isFull(),
      this.#isLeftBehind(),
      ...ofCluster,
    ];
  }

  /** Extra status for the etcd listener. `isFull` means that writes would be rejected for lack of space. */
  forEtcdApi(): {
    readonly members: readonly (Member & {
      readonly doorUrl: string | undefined;
      readonly ip: string | undefined;
    })[];
    readonly principals: Pick<Principals, "rows" | "changes">;
    readonly clusterKeys: readonly Uint8Array[] | undefined;
    readonly isFull: boolean;
    readonly isLeftBehind: boolean;
  } {
    const { roster } = this.#context;
    const { disks, peers } = this.#members;
    return {
      members: roster.members.map((one) => ({
        ...one,
        doorUrl: disks.etcdUrlOf(one.id),
        ip: peers.ipOf(one),
      })),
      principals: this.#groups.home.state.machine.principals,
      clusterKeys: this.#context.keyring?.clusterKeys,
      isLeftBehind: this.#isLeftBehind(),
      isFull: this.#isFull(),
    };
  }

  #isLeftBehind(): boolean {
    return this.#groups.all.some((group) => group.isLeftBehind);
  }

  #isFull(): boolean {
    return this.#context.space.refusal(ROOT_GROUP)?.code === "no_space";
  }

  #openTransport(
    deps: NodeDeps,
    keyring: Keyring | undefined,
    silenceMsMin: number | undefined,
  ): TransportService {
    const { network, random, crypto, isSameHost, unfragmentedBytes } = deps;
    const options = {
      receiveBufferBytes: network.receiveBufferBytes,
      linksMax: LINKS_MAX,
      messageBytesMax: MESSAGE_BYTES_MAX,
      isSameHost,
      unfragmentedBytes,
      idleTimeoutMs: LINK_IDLE_MS,
      silenceMsMin,
      unreservedProbeMsMax: CLIENT_PROBE_MS_MAX,
    };
    return deps.openTransport(options, {
      random,
      crypto,
      transmit: (to, datagram) => network.send(to, datagram),
      transmitJoined: network.sendJoined,
      connectTo: network.connectTo?.bind(network),
      keyring,
      handler: {
        judge: (hello, from, remote) => this.#members.handshakes.judge(hello, from, remote),
        onUp: (link, body, from, initiator) => {
          this.#context.sources.onUp(link, from);
          this.#loop.wake();
          this.#lifetimes?.onUp(link, this.#context.clock.nowMs());
          this.#members.handshakes.onUp(link, body, from, initiator);
        },
        onPayload: (link, payload) => this.#loop.onPayload(link, payload),
        onRefused: (link) => this.#loop.onRefused(link),
        onNudge: () => this.#loop.wake(),
        onSilence: (link, cause) => {
          this.#members.alarms.silent.onExplained(link);
          this.#members.handshakes.onSilence(link, cause);
        },
        onDown: (link, reason, detail) => {
          this.#context.sources.onDown(link);
          this.#members.alarms.silent.onDown(link, reason);
          this.#members.handshakes.onDown(link, reason, detail);
          this.#loop.onLinkDown(link);
        },
      },
    });
  }

  /** Whether the condition holds before the timeout. */
  #until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { clock, timers } = this.#context;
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

function openHealth(
  options: NodeOptions,
  deps: NodeDeps,
): Pick<
  GroupHost,
  "counters" | "alarms" | "space" | "measures" | "load" | "refusals" | `${"result" | "expiry"}Levels`
> {
  const { clock, log, disk, storage } = deps;
  const counters = new Counters();
  const alarms = new Alarms(ownMember(storage.identity).name, log);
  const space = new Space(options.space, clock, alarms, disk);
  const measures = new Measures(deps, options.settings ?? new Map());
  return {
    counters,
    alarms,
    space,
    measures,
    load: new Load(clock.nowMs()),
    resultLevels: new MemoryLevels(),
    expiryLevels: new MemoryLevels(),
    refusals: new Refusals(clock, counters, log),
  };
}
