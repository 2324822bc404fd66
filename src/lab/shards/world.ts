import { present } from "../../core/base/assert.ts";
import type { GroupId } from "../../core/base/ids.ts";
import type { Crypto } from "../../core/base/seams.ts";
import { textBytes } from "../../core/kv/key-text.ts";
import type { MovePart } from "../../core/kv/shards/owned-shards.ts";
import { PAGE_ROWS_MAX } from "../../core/kv/shards/page.ts";
import { groupWithoutMajority } from "../../core/kv/shards/placement.ts";
import { isInScope } from "../../core/kv/shards/shard.ts";
import { SimulatedGateway } from "../apis/simulated-gateway.ts";
import { History } from "../oracles/history/history.ts";
import type { SwarmWorldOptions } from "../swarm/world.ts";
import { withSmallReserve } from "../world/disk-nemesis.ts";
import type { Member } from "../world/member.ts";
import { Nemesis } from "../world/nemesis.ts";
import { SeededRandom } from "../world/seeded-random.ts";
import { CALM } from "../world/simulated-network.ts";
import { boundsText } from "../world/small-bounds.ts";
import { ShardAnswers } from "./answers.ts";
import { ShardedCluster } from "./cluster.ts";
import { checkHosts } from "./map-rules.ts";
import { drawShardPlan, FAMILIES, PREFIXES, ROOT_FAMILY, type ShardPlan } from "./plan.ts";
import { ShardProgram } from "./program.ts";
import { RandomOperator } from "./random-operator.ts";
import { RareEvents } from "./rare-events.ts";
import { RootOutage } from "./root-outage.ts";

/** The requests for moving keys that follow each step of a move. */
const BURST = 3;
/** How often the operator cancels a move right after one of its steps. */
const CANCEL_CHANCE = 0.04;
const WRITE_EVERY_MS = 200;
/** The revisions after a recovery or a restore follow the clock only from 2024 on, and simulated clocks begin earlier. */
const WALL_AHEAD_MS = 1e11;

/** A cluster, its clients, an operator who moves shards, and the faults of one seed. */
export class ShardWorld {
  readonly plan: ShardPlan;
  readonly cluster: ShardedCluster;
  readonly history: History;
  readonly programs: readonly ShardProgram[];
  /** In the order of the members; empty in a seed that has none. */
  readonly gateways: readonly SimulatedGateway[];
  readonly random: SeededRandom;
  readonly crypto: Crypto;
  /** Undefined in a seed that has none. */
  readonly rareEvents: RareEvents | undefined;
  readonly #nemesis: Nemesis;
  readonly #rootOutage: RootOutage;
  /** The virtual time at which the faults ended; 0 until then. */
  healedMs = 0;

  constructor(options: SwarmWorldOptions<ShardPlan>) {
    const random = new SeededRandom(options.seed);
    const plan =
      options.plan ??
      withSmallReserve(drawShardPlan(random.fork(), options.faultsForMs, options.without), options.seed);
    const cluster = new ShardedCluster({
      ...options,
      plan,
      random: random.fork(),
      wallAheadMs: WALL_AHEAD_MS,
      onGroup: (group) => checkHosts(group, this.cluster.membership),
      openGateway: ({ id }, host) => this.gateways[id - 1]?.onNodeStarted(host),
      onDown: (member) => {
        this.gateways[member.id - 1]?.onNodeDown();
        this.#nemesis.onDown(member);
      },
      onPart: (group, part) => this.#onPart(group, part),
    });
    const { scheduler, network, trace, members } = cluster;
    const history = new History(() => scheduler.nowMs);
    this.random = random;
    this.crypto = options.crypto;
    this.plan = plan;
    this.rareEvents = plan.rareEvents.length > 0 ? new RareEvents(cluster, random.fork()) : undefined;
    this.cluster = cluster;
    this.history = history;
    this.gateways = plan.hasGateways ? members.map((member) => this.#newGateway(member)) : [];
    this.programs = Array.from({ length: plan.workload.clients }, (_, index) => {
      return new ShardProgram(`c${index + 1}`, {
        cluster,
        history,
        random: random.fork(),
        gateways: this.gateways,
        hasFaults: plan.faults.length > 0,
        pace: plan.pace,
        backupId: plan.hasBackup && index === 0 ? 1 : undefined,
        isWatching: index < plan.workload.watchers,
      });
    });
    this.#nemesis = new Nemesis({
      scheduler,
      network,
      trace,
      members,
      crypto: options.crypto,
      random: random.fork(),
      // The operator changes the members, because only a request is checked against the groups.
      plan: { ...plan, faults: plan.faults.filter((fault) => fault !== "change-members") },
      clients: [...this.programs, ...this.gateways],
      handOver: (to) => this.#someProgram.attempt(({ operator }) => operator.handOver(to)),
      stand: ({ address }) => this.#someProgram.attempt(({ operator }) => operator.stand(address)),
    });
    this.#rootOutage = new RootOutage(cluster, random.fork(), (group, { address }) =>
      this.#someProgram.attempt(({ shards }) => shards.operator(group).stand(address)),
    );
  }

  begin(): void {
    const { plan, cluster } = this;
    cluster.trace.add("lab", "limits", boundsText(present(cluster.bounds, "a seed draws limits")));
    const orders = new RandomOperator(cluster, plan, this.random.fork());
    for (const program of this.programs) program.start();
    if (plan.faults.includes("drift")) cluster.trace.count("fault:drift");
    if (plan.hasBallast) {
      const entries = Array.from(
        { length: PAGE_ROWS_MAX },
        (_, index) => [`a/{ballast}${index}`, ""] as const,
      );
      this.#someProgram.attempt((client) => client.putAll(entries));
    }
    this.#nemesis.start();
    if (plan.hasRootOutage) this.#rootOutage.start();
    this.rareEvents?.run(plan.rareEvents).catch(cluster.scheduler.fail);
    this.#repeat(plan.orderEveryMs, () => this.#someProgram.attempt((client) => orders.give(client)));
    this.#repeat(1000 / plan.workload.ratePerSecond, () => {
      if (cluster.scheduler.nowMs % (plan.busyMs + plan.quietMs) < plan.busyMs)
        this.#someProgram.request(this.random.pick(FAMILIES));
    });
  }

  /** Stops the faults, the operator and the workload. */
  heal(): void {
    this.healedMs = this.cluster.scheduler.nowMs;
    this.cluster.trace.add("lab", "heal");
    this.cluster.network.weather = CALM;
    this.#rootOutage.stop();
    this.#nemesis.heal();
  }

  /** Keeps writing to the root group's keys, or to another group's if every group has a quorum of running nodes. */
  async writeWhile(work: Promise<void>): Promise<void> {
    const { scheduler, ledger, members } = this.cluster;
    const sharded = this.random.pick(FAMILIES.filter((family) => family.startsWith(PREFIXES[0])));
    const write = (): void => {
      const up = members.filter(({ isUp }) => isUp).map(({ id }) => id);
      const isBlocked =
        groupWithoutMajority(ledger.map, up) || ledger.map.groups.some(({ isLost }) => isLost);
      const program = this.#someProgram;
      program.attempt((client) =>
        program.requests.make(client, "register", isBlocked ? ROOT_FAMILY : sharded),
      );
      timer = scheduler.after(WRITE_EVERY_MS, write);
    };
    let timer = scheduler.after(0, write);
    await work;
    timer.cancel();
  }

  get #someProgram(): ShardProgram {
    return this.random.pick(this.programs);
  }

  #newGateway({ name, address }: Member): SimulatedGateway {
    const { cluster, crypto, random } = this;
    const seams = {
      scheduler: cluster.scheduler,
      bounds: present(cluster.bounds, "a seed draws limits"),
      crypto,
      random: random.fork(),
    };
    return new SimulatedGateway({ ...seams, name: `${name}g`, address, listener: new ShardAnswers(cluster) });
  }

  #repeat(meanMs: number, action: () => void): void {
    this.cluster.scheduler.after(2 * meanMs * this.random.fraction(), () => {
      if (this.healedMs > 0) return;
      action();
      this.#repeat(meanMs, action);
    });
  }

  /** Targets the move with requests, cancellations and faults. */
  #onPart(group: GroupId, { move }: MovePart): void {
    if (this.healedMs > 0) return;
    const random = this.random;
    const moving = FAMILIES.filter((family) => isInScope(textBytes(family), move));
    for (let count = 0; count < BURST && moving.length > 0; count++)
      this.#someProgram.request(random.pick(moving));
    if (random.isLucky(CANCEL_CHANCE))
      this.#someProgram.attempt(({ shards }) => shards.change(() => [{ kind: "cancel-moves" }]));
    if (!random.isLucky(this.plan.strikeChance)) return;
    const leader = this.cluster.members.find(({ groups }) =>
      groups.some(({ id, isLeading }) => id === group && isLeading),
    );
    this.#nemesis.strike(leader);
  }
}
