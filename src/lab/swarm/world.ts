import { present } from "../../core/base/assert.ts";
import type { Bounds } from "../../core/base/bounds.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import type { TransportFactory } from "../../core/transport/service.ts";
import type { NodeRecorder } from "../../node/runtime/base/node-recorder.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import type { Identity } from "../../node/storage/storage.ts";
import { SimulatedGateway } from "../apis/simulated-gateway.ts";
import { ClusterOracle } from "../oracles/cluster-oracle.ts";
import { Deliveries } from "../oracles/deliveries.ts";
import { CallLog } from "../oracles/history/call-log.ts";
import { History } from "../oracles/history/history.ts";
import { SnapshotOracle } from "../oracles/history/snapshot-oracle.ts";
import { SlotOracle } from "../oracles/protocol/slot-oracle.ts";
import { Trace, type TraceObserver } from "../trace.ts";
import { Clients } from "../workload/clients.ts";
import { HOT_PREFIX } from "../workload/hot-keys.ts";
import { withSmallReserve } from "../world/disk-nemesis.ts";
import { keysOfNodes, openEncrypted, openEndpoint } from "../world/encrypted-transport.ts";
import { genesisOf, type Member, withJoiners } from "../world/member.ts";
import { Nemesis } from "../world/nemesis.ts";
import { amongOldMembers } from "../world/old-release.ts";
import { Scheduler, type SeededRun } from "../world/scheduler.ts";
import { SeededRandom } from "../world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "../world/simulated-network.ts";
import { boundsText, drawBounds } from "../world/small-bounds.ts";
import { drawPlan, type Fault, keepingOf, type SwarmPlan } from "../world/swarm-plan.ts";
import { wiredMembers } from "../world/wiring.ts";

/** How often the status of every member is checked. */
const INSPECT_EVERY_MS = 250;
/** The polling interval for wait conditions. */
const POLL_MS = 10;

/** The leader lease durations that an operator sets, and the maximum time between changes. */
const LEADER_LEASES_MS = [0, 150, 250, 250, 250, 300] as const;
const LEASE_STAYS_MS_MAX = 8000;
/** The maximum delay before the operator tries to finish an upgrade. */
const UNFINISHED_MS_MAX = 15_000;

/** How long clients are active between idle periods. */
const BUSY_MS = [5000, 20_000] as const;
/** The time allowed for in-flight requests to drain when an idle period starts. */
const LAST_ANSWERS_MS = 500;
/** An idle period ends after this time even if the cluster does not quiesce, as when a member is down. */
const SILENCE_MS_MAX = 10_000;
/** The maximum delay from quiescence to the fault, and from the fault to the end of the idle period. */
const QUIESCENT_MS_MAX = 2000;
/** The maximum delay from the end of an idle period to the next fault. */
const WAKING_MS_MAX = 500;

/** The transport factory for members and clients in this kind of world. */
export function transportOf(kind: SwarmPlan["transport"]): TransportFactory {
  return kind === "encrypted" ? openEncrypted : openEndpoint;
}

export interface SwarmWorldOptions<Plan = SwarmPlan> extends SeededRun {
  /** By default it is drawn from the seed. */
  readonly plan?: Plan;
  readonly faultsForMs: number;
  /** Fault types to omit from the seed's plan. */
  readonly without?: readonly Fault[];
  readonly observer?: WorldObserver;
}

export interface WorldObserver extends TraceObserver {
  readonly onStep: (atMs: number, node: string, step: Step) => void;
  /** Gives each process a recorder. `nowMs` reads virtual time. */
  readonly openRecorder?: (identity: Identity, nowMs: () => number) => NodeRecorder;
}

/** The cluster, clients, faults and oracles of one seed, wired together in virtual time. */
export class SwarmWorld {
  readonly #options: SwarmWorldOptions;
  readonly random: SeededRandom;
  readonly plan: SwarmPlan;
  readonly scheduler = new Scheduler();
  readonly trace: Trace;
  readonly #bounds: Bounds;
  readonly #network: SimulatedNetwork;
  readonly slots: SlotOracle;
  readonly cluster: ClusterOracle;
  readonly deliveries: Deliveries;
  readonly snapshots = new SnapshotOracle();
  readonly history: History;
  readonly calls = new CallLog();
  readonly members: readonly Member[];
  readonly #gateways: readonly SimulatedGateway[];
  readonly clients: Clients;
  readonly #nemesis: Nemesis;
  /** The virtual time at which the faults ended; 0 until then. */
  healedMs = 0;

  constructor(options: SwarmWorldOptions) {
    this.#options = options;
    this.random = new SeededRandom(options.seed);
    const plan =
      options.plan ??
      withSmallReserve(drawPlan(this.random.fork(), options.faultsForMs, options.without), options.seed);
    this.plan = plan;
    this.trace = new Trace(options.crypto, () => this.scheduler.nowMs, options.observer);
    this.#bounds = drawBounds(options.seed, this.trace);
    const deps = { scheduler: this.scheduler, random: this.random.fork(), trace: this.trace };
    this.#network = new SimulatedNetwork(deps, plan.weather);
    this.#network.joinsPackets = true;
    this.history = new History(() => this.scheduler.nowMs);
    this.slots = new SlotOracle(options.crypto, () => this.members.map(({ disk }) => disk));
    const genesis = genesisOf(plan.members, plan.isOneHost, plan.learners);
    const everybody = withJoiners(genesis, plan.joiners, plan.isOneHost);
    this.deliveries = new Deliveries({
      crypto: options.crypto,
      nowMs: () => this.scheduler.nowMs,
      members: everybody.members.map(({ address }) => address),
    });
    this.members = this.#makeMembers(everybody, genesis);
    this.cluster = this.#makeClusterOracle(genesis);
    this.#gateways = plan.hasGateways ? this.#makeGateways() : [];
    this.clients = this.#makeClients();
    this.#nemesis = new Nemesis({
      ...deps,
      crypto: options.crypto,
      random: this.random.fork(),
      network: this.#network,
      plan,
      members: this.members,
      clients: [...this.clients.programs, ...this.#gateways],
      handOver: (to) => this.clients.handOver(to),
      stand: (member) => this.clients.stand(member),
      burstAt: ({ address }) => this.clients.burstAt(address),
      readAt: ({ address }) => this.clients.readAt(address),
    });
  }

  /** The members that have joined and have not stopped permanently. */
  get remaining(): readonly Member[] {
    return this.members.filter(({ id, isLost, isDismissed }) => {
      return !isLost && !isDismissed && this.cluster.hasJoined(id);
    });
  }

  begin(): void {
    this.trace.add("lab", "limits", boundsText(this.#bounds));
    for (const member of this.members) {
      this.scheduler.after(this.random.below(300), () => member.start());
    }
    if (this.plan.faults.includes("drift")) this.trace.count("fault:drift");
    this.clients.start();
    this.#inspect();
    this.#nemesis.start();
    if (this.plan.hasLeases) this.#setLease();
    if (this.plan.hasSilences) this.#workUntilSilence();
    if (this.plan.upgradeAtMs > 0) this.scheduler.after(this.plan.upgradeAtMs, () => this.#upgrade());
  }

  /** Runs until `ms` have passed or `isDone` holds. Throws the first failure. */
  async runFor(ms: number, isDone = (): boolean => false): Promise<void> {
    const untilMs = this.scheduler.nowMs + ms;
    for (let atMs = this.scheduler.nowMs; atMs < untilMs && !isDone();) {
      atMs = Math.min(untilMs, atMs + POLL_MS);
      await this.scheduler.run(atMs, this.#options.settle);
    }
  }

  heal(): void {
    this.healedMs = this.scheduler.nowMs;
    this.trace.add("lab", "heal");
    this.#network.weather = CALM;
    this.#nemesis.heal();
    this.clients.isSilent = false;
  }

  /** Simulates NAT rebinding for all clients. */
  changePorts(): void {
    for (const program of this.clients.programs) this.#nemesis.changePorts(program);
  }

  #makeMembers(everybody: Membership, genesis: Membership): readonly Member[] {
    const { crypto } = this.#options;
    const { transport, upgradeAtMs } = this.plan;
    const open = transportOf(transport);
    const openTransport =
      upgradeAtMs > 0 ? amongOldMembers(open, () => this.scheduler.nowMs < upgradeAtMs) : open;
    const keys = transport === "encrypted" ? keysOfNodes(everybody.members.length, crypto) : [];
    const { scheduler, trace, random } = this;
    const world = { genesis, scheduler, network: this.#network, trace, crypto, random, oracle: this.slots };
    const wired = wiredMembers(everybody, world, (index) => {
      const { address } = present(everybody.members[index], `there is a member ${index}`);
      return {
        onLog: (event, fields) => this.cluster.answers.compactions.onLog(event, fields),
        openTransport: this.deliveries.tap(openTransport, address),
        keys: keys[index],
        hasOperator: true,
        clockRate: this.plan.clockRates[index],
        electionTimeoutMs: this.plan.electionTimeoutsMs[index],
        keeping: keepingOf(this.plan),
        openGateway: (host) => this.#gateways[index]?.onNodeStarted(host),
        onDown: (down) => {
          this.#gateways[index]?.onNodeDown();
          this.#nemesis.onDown(down);
        },
        sizes: this.plan.sizes,
        bounds: this.#bounds,
        checkState: () => this.cluster.checkState(index),
        onCrash: () => {
          this.cluster.onDeath(index);
          this.deliveries.onDeath(address);
        },
        openRecorder: (identity) =>
          this.#options.observer?.openRecorder?.(identity, () => this.scheduler.nowMs),
        onStep: (name, step) => {
          this.#options.observer?.onStep(this.scheduler.nowMs, name, step);
          this.cluster.onStep(index, step);
          if (step.effects.notices.some(({ kind }) => kind === "membership-settled")) this.#dismiss();
        },
      };
    });
    return Array.from(wired, (member) => {
      member.storage.pace = this.plan.pace;
      return member;
    });
  }

  /** The members learn each other's version when they reconnect. */
  #upgrade(): void {
    this.trace.add("lab", "upgrade");
    for (const member of this.members.filter(({ isUp }) => isUp)) {
      member.kill();
      member.start();
    }
    this.#finishUpgrade();
  }

  /** The leader rejects this while a member is down, so the operator retries. */
  #finishUpgrade(): void {
    this.#unlessHealed(this.random.between(1000, UNFINISHED_MS_MAX), () => {
      if (!this.clients.isSilent) this.clients.finishUpgrade();
      this.#finishUpgrade();
    });
  }

  /** Stops removed members. Half of their machines are soon decommissioned, as the cluster must not need them. */
  #dismiss(): void {
    for (const member of this.members) {
      if (member.isDismissed || !this.cluster.isRemoved(member.id)) continue;
      this.trace.add(member.name, "dismissed");
      this.trace.count("change:removed");
      member.isDismissed = true;
      if (this.random.isLucky(0.5)) this.scheduler.after(this.random.below(300), () => member.scrap());
    }
  }

  #makeClusterOracle(genesis: Membership): ClusterOracle {
    return new ClusterOracle({
      genesis,
      names: this.members.map(({ name }) => name),
      diskOf: (index) => present(this.members[index], `there is a member ${index}`).disk,
      stateOf: (index) => this.members[index]?.storage.readState(),
      wasDiskFull: () => this.members.some(({ storage }) => storage.wasFilled),
      clockRates: this.plan.clockRates,
      pageLeasesMax: this.#bounds.pageLeases.max,
      slotBytesMax: this.#bounds.slotBytes.max,
      trueMs: () => this.scheduler.nowMs,
      nowMs: () => this.scheduler.nowMs + leaptMs(this.members, this.plan.clockRates),
      clocks: () => new Map(this.members.map(({ name, host }) => [name, host.nowMs()])),
      onEnded: (ended) => {
        this.trace.count("operation:ended");
        const keys = ended.keys.filter((key) => key.startsWith(HOT_PREFIX));
        if (keys.length > 0) this.calls.onEnded({ ...ended, keys });
      },
    });
  }

  #makeGateways(): readonly SimulatedGateway[] {
    const shared = {
      scheduler: this.scheduler,
      crypto: this.#options.crypto,
      listener: this.cluster.answers,
      bounds: this.#bounds,
    };
    return this.members.map(
      ({ name, address }) =>
        new SimulatedGateway({ ...shared, name: `${name}g`, address, random: this.random.fork() }),
    );
  }

  #makeClients(): Clients {
    const { isOneHost, workload, transport, members, faults } = this.plan;
    return new Clients({
      hasFixedVoters: members >= 3 && !faults.includes("change-members"),
      scheduler: this.scheduler,
      network: this.#network,
      random: this.random.fork(),
      trace: this.trace,
      crypto: this.#options.crypto,
      openTransport: transportOf(transport),
      bounds: this.#bounds,
      hasPrincipals: transport === "encrypted",
      listener: this.cluster.answers,
      apiAnswers: this.cluster.apiAnswers,
      gateways: this.#gateways,
      history: this.history,
      snapshots: this.snapshots,
      calls: this.calls,
      watching: (prefix) => this.cluster.watching(prefix),
      workload,
      members: this.members.map(({ address }) => address),
      present: () => this.remaining.map(({ address }) => address),
      isOneHost,
    });
  }

  /** During the fault period, an operator toggles the leader lease and changes its duration. */
  #setLease(): void {
    this.#unlessHealed(this.random.between(1000, LEASE_STAYS_MS_MAX), () => {
      if (!this.clients.isSilent) this.clients.setLease(this.random.pick(LEADER_LEASES_MS));
      this.#setLease();
    });
  }

  #workUntilSilence(): void {
    this.#unlessHealed(this.random.between(...BUSY_MS), () => {
      this.#setSilent(true);
      this.#unlessHealed(LAST_ANSWERS_MS, () => {
        // A cluster does not quiesce while it has a watch, a lease, or history awaiting compaction.
        this.clients.interruptWatches();
        if (this.plan.hasLeases) this.clients.setLease(0);
        this.clients.compactAll();
        this.#awaitQuiescence(SILENCE_MS_MAX);
      });
    });
  }

  /** Waits until the cluster quiesces, and then injects a fault. */
  #awaitQuiescence(leftMs: number): void {
    if (leftMs <= 0) return this.#endSilence();
    if (!this.remaining.every(({ isQuiescent }) => isQuiescent))
      return this.#unlessHealed(INSPECT_EVERY_MS, () => this.#awaitQuiescence(leftMs - INSPECT_EVERY_MS));
    this.trace.count("situation:cluster-rests");
    this.#unlessHealed(this.random.below(QUIESCENT_MS_MAX), () => {
      if (this.random.isLucky(0.7)) this.#strike("situation:fault-while-resting");
      this.#unlessHealed(this.random.below(QUIESCENT_MS_MAX), () => {
        this.#endSilence();
        this.#unlessHealed(this.random.below(WAKING_MS_MAX), () =>
          this.#strike("situation:fault-after-resting"),
        );
      });
    });
  }

  #endSilence(): void {
    this.#setSilent(false);
    this.#workUntilSilence();
  }

  /** Regular incidents would prevent quiescence, so they are paused too. */
  #setSilent(isSilent: boolean): void {
    this.trace.add("lab", isSilent ? "silence" : "silence-ends");
    this.clients.isSilent = isSilent;
    this.#nemesis.isHeldBack = isSilent;
  }

  #strike(counted: string): void {
    if (this.#nemesis.strike(undefined)) this.trace.count(counted);
  }

  #unlessHealed(afterMs: number, action: () => void): void {
    this.scheduler.after(afterMs, () => {
      if (this.healedMs === 0) action();
    });
  }

  #inspect(): void {
    for (const member of this.members) {
      const status = member.status();
      if (status === undefined) continue;
      this.slots.onStatus(status);
      this.cluster.onStatus(status);
    }
    this.scheduler.after(INSPECT_EVERY_MS, () => this.#inspect());
  }
}

/** The maximum amount that any clock may be ahead, in virtual ms. A jump of the slowest clock is the worst case. */
export function leaptMs(members: readonly Member[], clockRates: readonly number[]): number {
  return members.reduce((sum, { host }) => sum + host.leaptMs, 0) / Math.min(...clockRates, 1);
}
