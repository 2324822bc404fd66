import { AssertionError } from "../../core/base/assert.ts";
import type { Bounds } from "../../core/base/bounds.ts";
import { copyBytes, EMPTY_BYTES } from "../../core/base/bytes.ts";
import { type NodeId, nodeId } from "../../core/base/ids.ts";
import type { Address, Crypto, Lookup, Network } from "../../core/base/seams.ts";
import { isLoopback } from "../../core/base/text/endpoint-text.ts";
import { LOG_TAIL } from "../../core/paxos/log/log-tail.ts";
import type { ChangeRefusal } from "../../core/paxos/membership/change-refusal.ts";
import type {
  MemberRole,
  Membership,
  Member as PaxosMember,
} from "../../core/paxos/membership/membership.ts";
import { memberOf } from "../../core/paxos/membership/membership-step.ts";
import { DATAGRAM_BYTES_SAFE } from "../../core/transport/packets/packet.ts";
import type { TransportFactory } from "../../core/transport/service.ts";
import type { AlarmKind } from "../../core/wire/alarm.ts";
import { MESSAGE_TYPE } from "../../core/wire/payload.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import type { NodeDeps } from "../../node/runtime/base/node-deps.ts";
import type { NodeKeys } from "../../node/runtime/base/node-keys.ts";
import type { NodeOptions } from "../../node/runtime/base/node-options.ts";
import type { NodeRecorder } from "../../node/runtime/base/node-recorder.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import { KvdNode } from "../../node/runtime/node.ts";
import { SNAPSHOT_PERIOD } from "../../node/runtime/snapshots/snapshot-maker.ts";
import type { Sizes } from "../../node/storage/sizes.ts";
import type { Identity, Storage } from "../../node/storage/storage.ts";
import { LAB_WINDOW } from "../oracles/compaction.ts";
import type { DiskRecord } from "../oracles/disk-record.ts";
import { hasCountedVotes } from "../oracles/protocol/counted-votes.ts";
import type { SlotOracle } from "../oracles/protocol/slot-oracle.ts";
import { Violation } from "../oracles/violation.ts";
import { type CrashPoint, KILLED, PASSED } from "./crash-points.ts";
import { HeardDisks } from "./heard-disks.ts";
import { Host, ProcessKilled } from "./host.ts";
import { MemberDisk } from "./member-disk.ts";
import { observeStorage } from "./observed-storage.ts";
import { isOfAcceptor, isOfRootGroup, payloadName } from "./payload-names.ts";
import { addressText, type WorldContext } from "./simulated-network.ts";
import type { Keeping } from "./swarm-plan.ts";
import { watchedTransport } from "./watched-transport.ts";

/** Members with higher ids have jumbo frames, so that larger clusters have links whose packets grow while messages wait. */
const JUMBO_ABOVE_ID = 3;
const JUMBO_BYTES = 8972;

/** Short enough that encrypted links are replaced during a run. */
const LINK_AGE_MS_MAX = 20_000;

export interface MemberOptions extends WorldContext {
  readonly crypto: Crypto;
  readonly oracle?: Pick<SlotOracle, "onLearned">;
  readonly openTransport: TransportFactory;
  /** Absent if links are unencrypted. */
  readonly keys?: NodeKeys | undefined;
  /** Whether an operator approves the new members if all that this one knows have been replaced. */
  readonly hasOperator?: boolean;
  /** 1 by default. */
  readonly clockRate?: number | undefined;
  readonly electionTimeoutMs?: number | undefined;
  /** The initial membership, if some members join later. Defaults to all members. */
  readonly genesis?: Membership;
  readonly onLog?: (event: string, fields: Readonly<Record<string, unknown>>) => void;
  /** Log retention and snapshot frequency. */
  readonly keeping?: Keeping;
  /** Overrides any of the node's options. */
  readonly nodeOptions?: Partial<NodeOptions>;
  /** Resolves the members' host names. */
  readonly lookup?: Lookup | undefined;
  readonly sizes?: Sizes;
  readonly bounds?: Bounds | undefined;
  /** Creates the node's end of the gateway stream, if any. */
  readonly openGateway?: (host: Host) => NodeDeps["gatewayStream"];
  /** Called when a process has opened its disk, and after each piece of a flush, which readers must not see yet. */
  readonly checkState?: () => void;
  /** Called when the process exits for any reason. */
  readonly onDown: (member: Member) => void;
  /** Called after each step. Neither this nor `onCrash` is called once the member's disk has been replaced. */
  readonly onStep?: (node: string, step: Step) => void;
  readonly openRecorder?: (identity: Identity) => NodeRecorder | undefined;
  /** Called when a process exits after opening its disk. */
  readonly onCrash?: (node: string, disk: DiskRecord) => void;
}

/** A member of the simulated cluster: a machine, a disk, and an unmodified node that can be restarted. */
export class Member {
  readonly name: string;
  readonly id: NodeId;
  /** It may change while the process is down. */
  address: Address;
  readonly host: Host;
  readonly storage: MemberDisk;
  readonly #options: MemberOptions;
  readonly #memberPorts: ReadonlySet<number>;
  #node: KvdNode | undefined;
  /** The remaining hit count of each armed crash point. The last hit kills the process. */
  readonly #armed = new Map<CrashPoint, number>();
  /** One-shot actions to run the next time a process passes a crash point. */
  readonly atNext = new Map<CrashPoint, () => void>();
  #isApplying = false;
  #isKeptDown = false;
  /** The reason why the member stopped permanently; undefined if it may restart. */
  #lostBecause: string | undefined;
  /** The promises and votes that the current process has received from other members. */
  heardDisks = new HeardDisks();
  /** When set, the member exchanges datagrams with this address only. */
  onlyPeer: Address | undefined;
  /** While set, faults do not kill the process. */
  isSpared = false;
  /** Whether it may run. True from the start for initial members, and for others once they are added. */
  isInvited: boolean;
  /** Whether it was removed from the cluster. Its process may then exit permanently. */
  isDismissed = false;
  /** While this is set, only the messages from this member's acceptor are dropped. */
  isAcceptorSilent = false;
  /** While this is set, the messages of this type that the member sends are dropped. */
  lostMessage: keyof typeof MESSAGE_TYPE | undefined;
  /** While this is set, the root group's protocol messages to this member are dropped. */
  isDeafToRoot = false;
  /** The number of encrypted client links that this member has closed. */
  closedClients = 0;
  readonly alarms = new Map<string, AlarmKind>();

  constructor(index: number, membership: Membership, clusterId: Uint8Array, options: MemberOptions) {
    const own = membership.members[index];
    if (own === undefined) throw new AssertionError(`no member ${index}`);
    this.name = own.name;
    this.id = own.id;
    this.address = own.address;
    this.#options = options;
    const genesis = options.genesis ?? membership;
    this.isInvited = memberOf(genesis, own.id) !== undefined;
    // A joining node knows only itself and the initial members. The other nodes connect to it.
    const joined = this.isInvited ? {} : { joined: { ...genesis, members: [...genesis.members, own] } };
    this.#memberPorts = new Set(membership.members.map(({ address }) => address.port));
    const drawn = options.random.bytes(16);
    const incarnation = own.incarnation.length === 0 ? drawn : own.incarnation;
    this.host = new Host({
      name: own.name,
      scheduler: options.scheduler,
      random: options.random.fork(),
      clockRate: options.clockRate ?? 1,
      onKilled: (how) => this.#afterDeath(how),
    });
    this.storage = new MemberDisk(
      { clusterId, node: own.id, incarnation, genesis, ...joined },
      { ...options, host: this.host, pass: (point) => this.#pass(point) },
    );
  }

  /** The member's durable state, available even while the process is down. */
  get disk(): DiskRecord {
    return this.storage.record;
  }

  get isUp(): boolean {
    return this.host.state !== "down";
  }

  /** Whether it has stopped permanently, because its disk is unrecoverable or its machine was removed. */
  get isLost(): boolean {
    return this.#lostBecause !== undefined;
  }

  /** Whether the member considers itself leader. False during shutdown, since it is no longer listening. */
  get isServing(): boolean {
    return !this.host.awaitsPromises && this.#node?.status().serving === true;
  }

  /** Whether the member has quiesced because the cluster is idle. */
  get isQuiescent(): boolean {
    return this.groups[0]?.consensus.clock.isPaused === true;
  }

  /** Undefined while the process is down or has not opened its disk yet. */
  get node(): KvdNode | undefined {
    return this.#node;
  }

  /** Undefined while the process is down or has not opened its disk yet. */
  status(): NodeStatus | undefined {
    return this.#node?.status();
  }

  /** The root group first; empty while the process is down. */
  get groups(): KvdNode["groups"] {
    return this.#node?.groups ?? [];
  }

  start(): void {
    if (this.isUp || this.isLost || !this.isInvited || this.#isKeptDown) return;
    this.host.start(() => {
      this.storage.open(
        (storage) => this.#boot(storage),
        (reason) => this.#endForGood(reason),
      );
    });
  }

  /** Kills the process between iterations, like `kill -9`. */
  kill(): void {
    if (!this.isUp || this.isSpared) return;
    this.host.kill();
    this.#afterDeath("killed");
  }

  /** Kills the process, and prevents restarts until `release`. */
  keepDown(): void {
    this.#isKeptDown = true;
    this.kill();
  }

  release(): void {
    this.#isKeptDown = false;
    this.start();
  }

  /** Simulates a power failure, even if the process is down. */
  cutPower(): void {
    if (this.isSpared) return;
    this.host.isOff = true;
    if (!this.isUp) return this.storage.cutPower();
    this.storage.next.add("power-cut");
    this.kill();
  }

  /** Kills this or a later process after `countdown` more hits of `point`. */
  arm(point: CrashPoint, countdown: number): void {
    this.#armed.set(point, countdown);
  }

  disarm(): void {
    this.#armed.clear();
    this.atNext.clear();
  }

  /** Starts a graceful shutdown, as SIGTERM does. Returns false if no process is listening. */
  stop(): boolean {
    const node = this.#node;
    if (node === undefined || this.isSpared) return false;
    if (this.host.state !== "running" || this.host.awaitsPromises) return false;
    const { life } = this.host;
    this.#options.trace.add(this.name, "stopping");
    this.host.iterate(() => {
      this.host.awaitsPromises = true;
      this.#options.scheduler.notePromises();
      const end = (how: string): void => {
        if (this.host.life !== life) return;
        this.host.kill();
        this.#afterDeath(how);
      };
      this.#pass("stop-begun");
      node.stop().then(
        () => end("stopped"),
        (error) => {
          if (error instanceof ProcessKilled) end(error.message);
          else if (this.host.life === life) this.#options.scheduler.fail(error);
        },
      );
    });
    return true;
  }

  /** Asks this node to change the membership. Returns the reason if it refuses. */
  changeMembership(next: (current: Membership) => Membership): ChangeRefusal | undefined {
    const node = this.#node;
    let refusal: ChangeRefusal | undefined = "not-serving";
    if (node === undefined || this.host.state !== "running" || this.host.awaitsPromises) return refusal;
    this.host.iterate(() => {
      refusal = node.changeMembership(next);
    });
    return refusal;
  }

  /** Removes the machine permanently. The cluster must not need it. */
  scrap(): void {
    this.#lostBecause = "scrapped";
    this.host.isOff = true;
    this.kill();
  }

  /** Does what the `unknown_peer` alarm asks of an operator, who knows the keys of all genuine nodes. */
  approvePeers(): void {
    for (const key of this.#options.keys?.memberKeys?.values() ?? [])
      this.groups[0]?.context.trust?.approve(key);
  }

  #boot(storage: Storage): void {
    const { random, crypto, trace, openTransport } = this.#options;
    trace.add(this.name, "started", `start ${storage.identity.startCount}`);
    const host = this.host;
    this.#observe(storage);
    if (!this.storage.isReplaced) this.#options.checkState?.();
    const node = new KvdNode(
      {
        version: "lab",
        history: LAB_WINDOW,
        electionTimeoutMs: this.#options.electionTimeoutMs,
        linkAgeMsMax: LINK_AGE_MS_MAX,
        space: { reserveBytes: undefined, quotaBytes: undefined },
        ...(this.#options.keeping ?? { tail: LOG_TAIL, snapshotPeriod: SNAPSHOT_PERIOD }),
        ...this.#options.nodeOptions,
      },
      {
        storage,
        network: this.#network(),
        openTransport: watchedTransport(trace.observed(this.name, openTransport), {
          onPayload: (payload) => trace.count(payloadName(payload) ?? "message:unknown"),
          onClose: (remote) => (this.closedClients += remote?.kind === "principal" ? 1 : 0),
          isSwallowed: (payload) => this.#loses(payload),
          isIgnored: (payload) => this.isDeafToRoot && isOfRootGroup(payload),
        }),
        clock: host,
        timers: host,
        random: random.fork(),
        crypto,
        log: (level, event, fields) => {
          trace.add(this.name, event, JSON.stringify(fields));
          if (event === "alarm") this.alarms.set(String(fields["text"]), fields["kind"] as AlarmKind);
          if (fields["kind"] === "unknown_peer" && this.#options.hasOperator)
            host.after(0, () => this.approvePeers());
          this.#options.onLog?.(event, fields);
          if (level === "error") throw new Violation("no error is logged", `${this.name}: ${event}`);
        },
        ...(this.#options.lookup && { lookup: this.#options.lookup }),
        keys: this.#options.keys,
        bounds: this.#options.bounds,
        gatewayStream: this.#options.openGateway?.(host),
        isSameHost: isLoopback,
        unfragmentedBytes: () => (this.id > JUMBO_ABOVE_ID ? JUMBO_BYTES : DATAGRAM_BYTES_SAFE),
        disk: () => this.storage.space(),
        processorMs: () => host.processor.usedMs,
        onStep: (step) => this.#onStep(step),
        recorder: this.#options.openRecorder?.(storage.identity),
        retire: (_why, reason) => this.#retire(reason),
        quarantine: (reason: string) => {
          throw new Violation("I18 all members compute the same state", `${this.name}: ${reason}`);
        },
      },
    );
    this.#pass("start-recovered");
    this.#node = node;
    node.start();
    this.#pass("start-listening");
  }

  #loses(payload: Uint8Array): boolean {
    if (this.isAcceptorSilent && isOfAcceptor(payload)) return true;
    return this.lostMessage !== undefined && payload[0] === MESSAGE_TYPE[this.lostMessage];
  }

  #network(): Network {
    const { host, address: local } = this;
    const isAllowed = (other: Address): boolean =>
      this.onlyPeer === undefined || addressText(other) === addressText(this.onlyPeer);
    return this.#options.network.open({ host, local, isAllowed, onSend: (to) => this.#onSend(to) });
  }

  #observe(storage: Storage): void {
    observeStorage(storage, {
      mayBeDamaged: () => this.storage.logDamage !== undefined,
      record: this.storage.isReplaced ? undefined : this.disk,
      pass: (point) => {
        this.#passApplied();
        this.#pass(point);
      },
      onLearned: (learning) => this.#options.oracle?.onLearned({ node: this.name, ...learning }),
    });
    const close = storage.close.bind(storage);
    storage.close = async () => {
      this.#pass("stop-closing");
      await close();
      this.#pass("stop-closed");
    };
  }

  #onStep(step: Step): void {
    if (hasCountedVotes(step)) this.#options.trace.count("situation:follower-counts-votes");
    this.#passApplied();
    // A member with a replaced disk must exit before any peer hears from it, so its steps are not checked.
    if (!this.storage.isReplaced) this.#options.onStep?.(this.name, step);
    this.heardDisks.hear(step);
    if (
      step.input.kind === "install" &&
      this.groups.some(({ id, queries }) => id === step.group && queries.watchCount > 0)
    )
      this.#options.trace.count("situation:install-under-watch");
    if (step.effects.chosen.length === 0) return;
    this.#pass("apply-before");
    this.#isApplying = true;
  }

  #onSend(to: Address): void {
    this.#passApplied();
    if (this.host.awaitsPromises) this.#pass("stop-sending");
    this.#pass(this.#memberPorts.has(to.port) ? "send-member" : "send-client");
  }

  #passApplied(): void {
    if (!this.#isApplying) return;
    this.#isApplying = false;
    this.#pass("apply-after");
  }

  #pass(point: CrashPoint): void {
    if (!this.isUp) throw new ProcessKilled("ended before");
    this.#options.trace.count(PASSED[point]);
    if (point === "piece-committed" && !this.storage.isReplaced) this.#options.checkState?.();
    this.atNext.get(point)?.();
    this.atNext.delete(point);
    const countdown = this.isSpared ? undefined : this.#armed.get(point);
    if (countdown === undefined) return;
    this.#armed.set(point, countdown - 1);
    if (countdown > 1) return;
    this.#armed.delete(point);
    this.#options.trace.add(this.name, KILLED[point]);
    this.#options.trace.count("fault:crash-point");
    throw new ProcessKilled(`killed at ${point}`);
  }

  /**
   * Stops the member permanently. This is expected if it was removed or its disk was replaced on purpose; otherwise
   * it has lost data.
   */
  #retire(reason: string): never {
    if (!this.storage.isReplaced && !this.isDismissed)
      throw new Violation("nobody retires", `${this.name}: ${reason}`);
    return this.#endForGood(reason);
  }

  #endForGood(reason: string): never {
    this.#lostBecause = reason;
    this.#options.trace.add(this.name, "retired", reason);
    throw new ProcessKilled("retired");
  }

  #afterDeath(how: string): void {
    this.#options.trace.add(this.name, "down", how);
    const wasOpen = this.storage.crash();
    this.#node = undefined;
    this.#isApplying = false;
    this.heardDisks = new HeardDisks();
    if (wasOpen && !this.storage.isReplaced) this.#options.onCrash?.(this.name, this.disk);
    this.#options.onDown(this);
  }
}

/** The initial members n1, n2, ..., on one host or on separate hosts. */
export function genesisOf(count: number, isOneHost: boolean, learners = 0): Membership {
  const members = Array.from({ length: count }, (_, index) =>
    nodeAt(index, isOneHost, index < count - learners ? "voter" : "learner"),
  );
  return { epoch: 1, members, nextNodeId: members.length + 1 };
}

/** The same membership, plus nodes that may join later. */
export function withJoiners(genesis: Membership, joiners: number, isOneHost: boolean): Membership {
  const { members } = genesis;
  const more = Array.from({ length: joiners }, (_, index) =>
    nodeAt(members.length + index, isOneHost, "learner"),
  );
  return { ...genesis, members: [...members, ...more] };
}

function nodeAt(index: number, isOneHost: boolean, role: MemberRole): PaxosMember {
  const address = { host: isOneHost ? "127.0.0.1" : `10.0.0.${index + 1}`, port: 7400 + index };
  return { id: nodeId(index + 1), name: `n${index + 1}`, address, role, incarnation: copyBytes(EMPTY_BYTES) };
}
