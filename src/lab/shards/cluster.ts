import type { ClientSystem } from "../../client/calls/links.ts";
import { present } from "../../core/base/assert.ts";
import type { Bounds } from "../../core/base/bounds.ts";
import { type GroupId, ROOT_GROUP } from "../../core/base/ids.ts";
import type { MessageStream } from "../../core/base/seams.ts";
import type { ShardGroup } from "../../core/kv/shards/map.ts";
import type { MovePart } from "../../core/kv/shards/owned-shards.ts";
import type { Membership } from "../../core/paxos/membership/membership.ts";
import { memberOf } from "../../core/paxos/membership/membership-step.ts";
import type { TransportFactory } from "../../core/transport/service.ts";
import type { NodeKeys } from "../../node/runtime/base/node-keys.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import { fixedMembership } from "../../node/runtime/groups/groups.ts";
import { Deliveries } from "../oracles/deliveries.ts";
import { SlotOracle } from "../oracles/protocol/slot-oracle.ts";
import { demand } from "../oracles/violation.ts";
import { type SwarmWorldOptions, transportOf } from "../swarm/world.ts";
import { Trace } from "../trace.ts";
import { credentialsOf, FIRST_ADMIN, keysOfNodes } from "../world/encrypted-transport.ts";
import type { Host } from "../world/host.ts";
import { clientHost } from "../world/host.ts";
import { genesisOf, type Member, withJoiners } from "../world/member.ts";
import { Scheduler } from "../world/scheduler.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import { SimulatedNetwork } from "../world/simulated-network.ts";
import { drawBounds } from "../world/small-bounds.ts";
import { keepingOf, type SwarmPlan } from "../world/swarm-plan.ts";
import { wiredMembers } from "../world/wiring.ts";
import { GroupOracle } from "./group-oracle.ts";
import { Ledger } from "./ledger.ts";

/** The interval for comparing replicas and polling wait conditions. */
const POLL_MS = 100;
const CLIENT_PORT_FIRST = 10_000;

export interface ShardedClusterOptions extends Pick<SwarmWorldOptions, "crypto" | "settle" | "observer"> {
  readonly plan: SwarmPlan;
  readonly random: SeededRandom;
  /** Absent in a scripted test, which gets the production limits, and only the basic oracles: it may compact at will. */
  readonly seed?: number;
  /** Added to the wall clocks of the nodes. */
  readonly wallAheadMs?: number;
  /** Called when a group has been added to the map. */
  readonly onGroup?: (group: ShardGroup) => void;
  readonly openGateway?: (member: Member, host: Host) => MessageStream | undefined;
  readonly onDown?: (member: Member) => void;
  /** Called when a group completes a shard move step, after the iteration of the node that learned it. */
  readonly onPart?: (group: GroupId, part: MovePart) => void;
}

/** Real nodes in virtual time. An oracle checks each group's protocol, and a ledger checks all chosen values. */
export class ShardedCluster {
  readonly scheduler = new Scheduler();
  readonly trace: Trace;
  readonly network: SimulatedNetwork;
  readonly ledger: Ledger;
  readonly deliveries: Deliveries;
  /** The initial members, followed by the nodes that may join. */
  readonly members: readonly Member[];
  /** In the order of `members`; empty if links are unencrypted. */
  readonly keys: readonly NodeKeys[];
  readonly #options: ShardedClusterOptions;
  readonly #openClient: TransportFactory;
  /** Keyed by group and watermark. */
  readonly #stateHashes = new Map<string, number>();
  readonly bounds: Bounds | undefined;
  readonly #oracles = new Map<GroupId, GroupOracle>();
  #membership: Membership;
  #sockets = 0;

  constructor(options: ShardedClusterOptions) {
    const { plan, random, crypto, observer, onDown = () => undefined } = options;
    const { scheduler } = this;
    const trace = new Trace(crypto, () => scheduler.nowMs, observer);
    const network = new SimulatedNetwork({ scheduler, trace, random: random.fork() }, plan.weather);
    network.joinsPackets = true;
    const openTransport = transportOf(plan.transport);
    const genesis = genesisOf(plan.members, plan.isOneHost, plan.learners);
    const everybody = withJoiners(genesis, plan.joiners, plan.isOneHost);
    const world = { genesis, scheduler, network, trace, crypto, onDown, keeping: keepingOf(plan) };
    this.#options = options;
    this.trace = trace;
    this.bounds = options.seed === undefined ? undefined : drawBounds(options.seed, trace);
    this.network = network;
    this.#openClient = openTransport;
    this.#membership = genesis;
    this.ledger = new Ledger({
      author: plan.transport === "encrypted" ? { kind: "principal", id: FIRST_ADMIN } : undefined,
      crypto,
      count: (name) => trace.count(name),
      onPart: (group, part) => this.#onPart(group, part),
    });
    this.keys = plan.transport === "encrypted" ? keysOfNodes(everybody.members.length, crypto) : [];
    const addresses = everybody.members.map(({ address }) => address);
    this.deliveries = new Deliveries({ crypto, nowMs: () => scheduler.nowMs, members: addresses });
    const slots = options.seed !== undefined && {
      oracle: new SlotOracle(crypto, () => this.members.map(({ disk }) => disk)),
    };
    const wired = wiredMembers(everybody, { ...world, random, ...slots }, (index, member) => ({
      keys: this.keys[index],
      hasOperator: true,
      openGateway: (host) => options.openGateway?.(member(), host),
      clockRate: plan.clockRates[index],
      electionTimeoutMs: plan.electionTimeoutsMs[index],
      sizes: plan.sizes,
      bounds: this.bounds,
      onStep: (_name, step) => this.#onStep(member(), step),
      onCrash: () => {
        for (const oracle of this.#oracles.values()) oracle.onDeath(index);
        this.deliveries.onDeath(member().address);
      },
      onLog: (event, fields) => {
        for (const { compactions } of this.#oracles.values()) compactions.onLog(event, fields);
      },
      openTransport:
        options.seed === undefined
          ? openTransport
          : this.deliveries.tap(openTransport, present(addresses[index], "the member exists")),
    }));
    this.members = Array.from(wired, (member) => {
      member.storage.pace = plan.pace;
      member.host.jumpWallClock(options.wallAheadMs ?? 0);
      scheduler.after(random.below(300), () => member.start());
      return member;
    });
    this.#watch(ROOT_GROUP, genesis);
  }

  /** The newest membership that any node has. */
  get membership(): Membership {
    return this.#membership;
  }

  /** The nodes of that membership. */
  get present(): readonly Member[] {
    return this.members.filter(({ id }) => memberOf(this.#membership, id) !== undefined);
  }

  oracleOf(group: GroupId): GroupOracle {
    return present(this.#oracles.get(group), "a group begins in the map");
  }

  /** A client machine. */
  newHost(name: string): Host {
    return clientHost(name, this.scheduler, this.#options.random.fork());
  }

  /** The dependencies of a client on this machine, with its own socket. */
  seams(host: Host): ClientSystem {
    const { plan, random, crypto } = this.#options;
    const local = {
      host: plan.isOneHost ? "127.0.0.1" : "10.0.1.1",
      port: CLIENT_PORT_FIRST + this.#sockets++,
    };
    const openTransport = this.trace.observed(host.name, this.#openClient);
    return {
      network: this.network.open({ host, local }),
      openTransport,
      credentials: plan.transport === "encrypted" ? credentialsOf(FIRST_ADMIN, crypto) : undefined,
      clock: host,
      timers: host,
      random: random.fork(),
      crypto,
      bounds: this.bounds,
    };
  }

  /** Runs until `ms` have passed or `isDone` holds. Throws the first failure. */
  async runFor(ms: number, isDone = (): boolean => false): Promise<void> {
    const { scheduler } = this;
    for (let leftMs = ms; leftMs > 0 && !isDone(); leftMs -= POLL_MS) {
      await scheduler.run(scheduler.nowMs + Math.min(leftMs, POLL_MS), this.#options.settle);
      for (const member of this.members) this.#compareStates(member);
    }
  }

  #compareStates({ name, groups }: Member): void {
    for (const { id, state } of groups) {
      const hash = state.isLost ? undefined : state.hashes.at(state.applied)?.hash;
      if (hash === undefined) continue;
      const place = `group ${id} at slot ${state.applied}`;
      const first = this.#stateHashes.getOrInsertComputed(place, () => hash);
      demand(first === hash, "I18 equal slots, equal states", () => `${name} differs in ${place}`);
    }
  }

  #watch(group: GroupId, genesis: Membership): void {
    const { members, ledger, scheduler } = this;
    const { clockRates } = this.#options.plan;
    const trueMs = (): number => scheduler.nowMs;
    this.#oracles.set(
      group,
      new GroupOracle({
        group,
        genesis,
        members,
        ledger,
        clockRates,
        trueMs,
        isSeed: this.#options.seed !== undefined,
      }),
    );
  }

  #onStep(member: Member, step: Step): void {
    this.#options.observer?.onStep(this.scheduler.nowMs, member.name, step);
    this.oracleOf(step.group).onStep(member, step);
    if (step.effects.chosen.length > 0)
      for (const group of this.ledger.map.groups.filter(({ id }) => !this.#oracles.has(id))) {
        this.#watch(group.id, fixedMembership(group.members));
        this.#options.onGroup?.(group);
      }
    if (step.group !== ROOT_GROUP || step.view.epoch <= this.#membership.epoch) return;
    const before = this.present;
    this.#membership = member.groups[0]?.consensus.membership ?? this.#membership;
    for (const left of before.filter((one) => !this.present.includes(one))) {
      this.trace.add(left.name, "dismissed");
      this.trace.count("fault:change-members");
      left.isDismissed = true;
    }
    for (const joined of this.present.filter((one) => !before.includes(one))) {
      this.trace.add(joined.name, "joins");
      this.trace.count("fault:change-members");
      joined.isInvited = true;
      this.scheduler.after(0, () => joined.start());
    }
  }

  #onPart(group: GroupId, part: MovePart): void {
    const { epoch, from, to } = part.move;
    this.trace.add("lab", `move:${part.kind}`, `in group ${group}: move ${epoch} from ${from} to ${to}`);
    this.scheduler.after(0, () => this.#options.onPart?.(group, part));
  }
}
